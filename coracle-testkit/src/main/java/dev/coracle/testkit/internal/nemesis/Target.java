package dev.coracle.testkit.internal.nemesis;

import dev.coracle.testkit.internal.cluster.RaftGroup;

/** A Raft group into which faults can be injected, together with clients that send requests during some faults. */
public record Target(RaftGroup<?, ?> group, ExtraClients clients, AvailabilityCheck.Writer writer) {}
