package dev.coracle.testkit.internal.nemesis;

import dev.coracle.testkit.internal.cluster.RaftGroupTracker;

/** A Raft group into which faults can be injected, together with clients that send requests during some faults. */
public record FaultInjectionTarget(
        RaftGroupTracker<?, ?> group, ExtraRequestSender clients, AvailabilityCheck.Writer writer) {}
