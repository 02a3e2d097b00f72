package dev.coracle.internal.member;

import dev.coracle.MemberReport;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.checkpoint.OtherMembers;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.status.ReportCollector;
import dev.coracle.internal.version.GroupVersions;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Answers the questions of a machine on disk from the members' versions, and from reports that are assembled after it. */
final class DiskPeers implements OtherMembers {
    /** Longer than the pause between two rounds of asking for versions. */
    private static final int WAIT_ELECTION_TIMEOUTS = 4;

    private final NodeSlot node;
    private final GroupVersions versions;
    private final Supplier<ReportCollector> reports;
    private final Timing timing;

    /** Whether {@link #awaitsMajority} has found a leader and no majority, and since when. */
    private boolean waiting;

    private long waitingSinceNanos;

    DiskPeers(NodeSlot node, GroupVersions versions, Supplier<ReportCollector> reports, Timing timing) {
        this.node = node;
        this.versions = versions;
        this.reports = reports;
        this.timing = timing;
    }

    /** If there is a leader, a majority runs. */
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
                        Replies.of(
                                all -> {
                                    if (hasMajorityWithoutThis(all)) {
                                        action.run();
                                    }
                                },
                                failure -> {}));
    }

    /** Counts the other voters that keep up with another leader and warn of nothing. */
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
