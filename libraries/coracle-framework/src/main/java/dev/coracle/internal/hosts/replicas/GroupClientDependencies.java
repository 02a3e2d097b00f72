package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.version.CommandVersionGate;

/**
 * The components with which a host sends requests to one group as a client.
 *
 * @param nonce a random number that becomes part of the client's session IDs. It need not be unique, because each
 *     session ID also contains a log index.
 */
public record GroupClientDependencies(PendingRequestTracker requests, CommandVersionGate gate, long nonce) {}
