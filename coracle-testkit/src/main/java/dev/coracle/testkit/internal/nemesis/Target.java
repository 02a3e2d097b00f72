package dev.coracle.testkit.internal.nemesis;

import dev.coracle.testkit.internal.cluster.RaftGroup;

/** A Raft group that faults can target, together with the clients that some faults use to send requests. */
public record Target(RaftGroup<?, ?> group, ExtraClients clients, AvailabilityCheck.Writer writer) {}
