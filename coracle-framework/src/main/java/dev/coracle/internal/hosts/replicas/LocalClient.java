package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.request.PendingRequestTracker;
import dev.coracle.internal.version.VersionGate;

/**
 * The components of a host's own client for one group.
 *
 * @param nonce a random number for session IDs; within a group, the log index makes them unique
 */
public record LocalClient(PendingRequestTracker requests, VersionGate gate, long nonce) {}
