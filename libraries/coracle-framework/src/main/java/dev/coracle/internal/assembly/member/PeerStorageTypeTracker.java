package dev.coracle.internal.assembly.member;

import dev.coracle.MemberReport;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.management.status.MemberReportCollector;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.version.MemberVersionProvider;
import dev.coracle.internal.state.checkpoint.PeerDiskStateMachineLookup;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Tells a disk-based state machine whether the other members keep their state on disk or on the heap, and whether they
 * are healthy. The answers come from the versions and status that those members report.
 */
final class PeerStorageTypeTracker implements PeerDiskStateMachineLookup {
    /**
     * The number of election timeouts to wait for a majority of the voters to report their versions. The wait is longer
     * than the interval at which versions are requested, so it includes at least one request.
     */
    private static final int WAIT_ELECTION_TIMEOUTS = 4;

    private final DeferredRaftNodeReference node;
    private final MemberVersionProvider versions;
    private final Supplier<MemberReportCollector> reports;
    private final MemberTiming timing;

    /**
     * Whether {@link #awaitsMajority} is currently waiting for more voters to report their versions. If so,
     * {@link #waitingSinceNanos} is the time at which the wait began.
     */
    private boolean waiting;

    private long waitingSinceNanos;

    PeerStorageTypeTracker(
            DeferredRaftNodeReference node,
            MemberVersionProvider versions,
            Supplier<MemberReportCollector> reports,
            MemberTiming timing) {
        this.node = node;
        this.versions = versions;
        this.reports = reports;
        this.timing = timing;
    }

    /**
     * {@inheritDoc}
     *
     * <p>Returns false while there is no leader. A majority of the voters may be down in that case, so their reports
     * might never arrive.
     */
    @Override
    public boolean awaitsMajority() {
        if (!waiting) {
            waitingSinceNanos = timing.nanoTime();
        }
        waiting = node.leader() != RawNode.NONE && !isMajorityKnown();
        return waiting && timing.nanoTime() - waitingSinceNanos < WAIT_ELECTION_TIMEOUTS * timing.electionNanos();
    }

    @Override
    public boolean isMajorityKnown() {
        return versions.isMajorityKnown();
    }

    @Override
    public OptionalLong anyOnHeap() {
        return versions.anyOnHeap();
    }

    @Override
    public void ifMajorityWithoutThis(Runnable action) {
        reports.get()
                .collect(
                        timing.nanoTime() + timing.electionNanos(),
                        ReplyCallbackFactory.of(
                                all -> {
                                    if (hasMajorityWithoutThis(all)) {
                                        action.run();
                                    }
                                },
                                failure -> {}));
    }

    /**
     * Returns whether the healthy voters other than this member form a majority. A voter is healthy if it is ready,
     * reports no warnings, and knows the same leader as this member. Returns false if this member is the leader.
     */
    private boolean hasMajorityWithoutThis(List<MemberReport> all) {
        RaftNode running = node.get();
        if (running == null) {
            return false;
        }
        NodeView view = running.view();
        ConfState configuration = view.configuration();
        long healthy = all.stream()
                .filter(report -> report.member().id() != node.id()
                        && configuration.voters().contains(report.member().id())
                        && report.isAnswered()
                        && report.leader() == view.leader()
                        && report.unreadyReason().isEmpty()
                        && report.warnings().isEmpty())
                .count();
        return view.leader() != node.id()
                && !configuration.isJoint()
                && healthy > configuration.voters().size() / 2;
    }
}
