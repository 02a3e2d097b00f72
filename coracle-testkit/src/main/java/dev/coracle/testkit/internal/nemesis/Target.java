package dev.coracle.testkit.internal.nemesis;

import dev.coracle.testkit.internal.cluster.RaftGroup;

/** A group at which faults can be aimed, with the clients that some faults need. */
public record Target(RaftGroup<?, ?> group, ExtraClients clients, AvailabilityCheck.Writer writer) {}
