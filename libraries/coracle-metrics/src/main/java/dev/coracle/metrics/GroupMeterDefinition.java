package dev.coracle.metrics;

import dev.coracle.RaftStatus;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The definition of a per-group meter. A standalone member reports the meter for its single group, and a host reports
 * one aggregated value for each group type.
 */
record GroupMeterDefinition(Kind kind, String name, String description, ToDoubleFunction<RaftStatus> value) {
    /** The kind of a meter, which determines how the values of several groups are combined. */
    enum Kind {
        /** A counter that restarts at 0 whenever the replica starts. */
        EVENTS,
        /**
         * A meter whose value is a log index. It may temporarily decrease while a restarted replica replays its log.
         */
        INDEX,
        /** A gauge for which a host reports the sum over its groups. */
        AMOUNT,
        /** A gauge for which a host reports the maximum over its groups. */
        AGE
    }

    static final List<GroupMeterDefinition> ALL = List.of(
            new GroupMeterDefinition(
                    Kind.EVENTS,
                    "etcd.server.leader.changes.seen",
                    "New leaders that this member has seen. Frequent changes mean that the network, a disk or a pause of the JVM"
                            + " is slower than an election timeout.",
                    last -> last.activity().leaderChanges()),
            new GroupMeterDefinition(
                    Kind.EVENTS,
                    "coracle.elections",
                    "Elections that this member has started. Repeated elections mean that it cannot hear the leader.",
                    last -> last.activity().elections()),
            new GroupMeterDefinition(
                    Kind.INDEX,
                    "etcd.server.proposals.committed",
                    "The highest index that this member knows to be committed. Its rate is the load of the cluster.",
                    RaftStatus::commit),
            new GroupMeterDefinition(
                    Kind.INDEX,
                    "etcd.server.proposals.applied",
                    "The highest index that the state machine has applied. If this index stays behind the commits, the state"
                            + " machine is too slow.",
                    RaftStatus::applied),
            new GroupMeterDefinition(
                    Kind.AMOUNT,
                    "coracle.lag.entries",
                    "Committed entries that this member has not applied, according to the leader's last report."
                            + " Stale reads miss them.",
                    MemberStatusCache::lag),
            new GroupMeterDefinition(
                    Kind.AMOUNT,
                    "coracle.log.entries",
                    "Entries since the newest snapshot, which a restart has to apply.",
                    now -> now.lastIndex() - now.snapshotIndex()),
            new GroupMeterDefinition(
                    Kind.AMOUNT,
                    "etcd.server.proposals.pending",
                    "Commands in the leader's log that are not committed. Commands pile up when the other members or the disks"
                            + " are slower than the clients.",
                    now -> now.activity().pendingProposals()),
            new GroupMeterDefinition(
                    Kind.AGE,
                    "coracle.oldest.unapplied.age.seconds",
                    "How long the oldest committed entry has been waiting to be applied. It grows while the state machine hangs.",
                    now -> now.activity().vitals().unappliedAge().toMillis() / 1e3));

    boolean isCounter() {
        return kind == Kind.EVENTS || kind == Kind.INDEX;
    }
}
