package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import dev.coracle.StopReason;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * An adapter that lets the monitoring code treat a standalone member and a host alike. A host is presented as a member
 * of the internal Raft group that all hosts form.
 */
record MonitoredMemberOrHost(
        LongSupplier id,
        Supplier<String> clusterName,
        Supplier<List<Member>> members,
        Supplier<CompletableFuture<RaftStatus>> status,
        Supplier<CompletableFuture<List<MemberReport>>> reports,
        Supplier<CompletableFuture<StopReason>> stopped,
        Supplier<Optional<Instant>> certificateExpiry,
        Supplier<Optional<Instant>> lastBackup,
        IntSupplier applicationVersion) {
    static MonitoredMemberOrHost of(Raft<?, ?, ?> raft) {
        return new MonitoredMemberOrHost(
                raft::id,
                raft::clusterName,
                raft::members,
                raft::statusAsync,
                raft::reports,
                raft::stopped,
                raft::certificateExpiry,
                raft::lastBackup,
                raft::applicationVersion);
    }

    static MonitoredMemberOrHost of(RaftHost host) {
        return new MonitoredMemberOrHost(
                host::id,
                host::clusterName,
                host::members,
                host::memberStatus,
                host::reports,
                host::stopped,
                host::certificateExpiry,
                host::lastBackup,
                host::applicationVersion);
    }

    boolean hasStopped() {
        return stopped.get().isDone();
    }
}
