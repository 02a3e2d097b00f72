package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.request.PendingRequestTracker;
import dev.coracle.internal.version.CommandVersionGate;

/**
 * The components with which a host sends requests to one group as a client.
 *
 * @param nonce a random number that becomes part of the client's session IDs. It need not be unique, because each
 *     session ID also contains a log index.
 */
public record GroupClientDependencies(PendingRequestTracker requests, CommandVersionGate gate, long nonce) {}
