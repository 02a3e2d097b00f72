package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.version.VersionGate;

/**
 * The parts of a host's own client for one group.
 *
 * @param nonce for the ids of sessions, which the log index distinguishes within one group
 */
public record LocalClient(PendingRequests requests, VersionGate gate, long nonce) {}
