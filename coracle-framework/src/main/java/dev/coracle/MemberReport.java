package dev.coracle;

import dev.coracle.internal.settings.Version;
import dev.coracle.internal.status.ClusterProblems;
import dev.coracle.internal.status.StatusCall;
import dev.coracle.node.Vitals;
import java.time.Duration;
import java.util.List;

/**
 * What a member says of itself to {@link ClusterClient#status}. Later versions may add components: use the accessors.
 *
 * @param member which member it is
 * @param silence why there is no answer, or empty; the other components are 0 and empty without an answer
 * @param version of the framework that the member runs, or empty if it does not know
 * @param term its term
 * @param leader the id of the member that leads as far as this one knows, or 0
 * @param leaderFor for how long it has known that
 * @param commit the highest index known to be committed
 * @param applied the highest index that its state machine has applied
 * @param lastIndex the last entry that is durable there
 * @param snapshotIndex the index of its newest snapshot, or 0
 * @param usableBytes how much room its disk has, or -1 if that is not known
 * @param warnings what an operator should look at, a sentence each
 * @param unreadyReason why it is not {@linkplain RaftStatus#isReady ready}; empty if it is, or if its version does not say
 * @param vitals early signs of trouble; {@link Vitals#UNKNOWN} if its version reports none
 * @param level 1 and 2 for the first two releases of Coracle, and for all later ones 3, or 4 if the member is {@link #onDisk};
 *     0 if it is unknown. {@link #formatLevel} tells the later releases apart
 * @param applicationVersion its {@link RaftBuilder#applicationVersion}
 * @param transfers the snapshots that it is sending; empty if its version does not say
 * @param formatLevel which formats its Coracle can read, whatever its machine: 1, 2 and 3 for the first three releases, and 5
 *     for the next; 0 if it is unknown
 * @param heap that of its process; {@link Heap#UNKNOWN} if its version does not say
 * @param sessionBytes the results that it keeps on the heap for client sessions; 0 if its version does not say
 * @param usage its state's size against the limits; empty if its state machine or its version does not say
 * @param groups a host's replicas in numbers; otherwise {@link GroupCounts#UNKNOWN}. A host's term, leader and indexes above are
 *     those of its list of groups, and say nothing about the groups themselves
 */
public record MemberReport(
        Member member,
        String silence,
        String version,
        long term,
        long leader,
        Duration leaderFor,
        long commit,
        long applied,
        long lastIndex,
        long snapshotIndex,
        long usableBytes,
        List<String> warnings,
        String unreadyReason,
        Vitals vitals,
        int level,
        int applicationVersion,
        List<SnapshotTransfer> transfers,
        int formatLevel,
        Heap heap,
        long sessionBytes,
        List<Usage> usage,
        GroupCounts groups) {

    /** Copies the lists. */
    public MemberReport {
        warnings = List.copyOf(warnings);
        transfers = List.copyOf(transfers);
        usage = List.copyOf(usage);
    }

    /** A report without groups. */
    public MemberReport(
            Member member,
            String silence,
            String version,
            long term,
            long leader,
            Duration leaderFor,
            long commit,
            long applied,
            long lastIndex,
            long snapshotIndex,
            long usableBytes,
            List<String> warnings,
            String unreadyReason,
            Vitals vitals,
            int level,
            int applicationVersion,
            List<SnapshotTransfer> transfers,
            int formatLevel,
            Heap heap,
            long sessionBytes,
            List<Usage> usage) {
        this(
                member,
                silence,
                version,
                term,
                leader,
                leaderFor,
                commit,
                applied,
                lastIndex,
                snapshotIndex,
                usableBytes,
                warnings,
                unreadyReason,
                vitals,
                level,
                applicationVersion,
                transfers,
                formatLevel,
                heap,
                sessionBytes,
                usage,
                GroupCounts.UNKNOWN);
    }

    /** A report without usage. */
    public MemberReport(
            Member member,
            String silence,
            String version,
            long term,
            long leader,
            Duration leaderFor,
            long commit,
            long applied,
            long lastIndex,
            long snapshotIndex,
            long usableBytes,
            List<String> warnings,
            String unreadyReason,
            Vitals vitals,
            int level,
            int applicationVersion,
            List<SnapshotTransfer> transfers,
            int formatLevel,
            Heap heap,
            long sessionBytes) {
        this(
                member,
                silence,
                version,
                term,
                leader,
                leaderFor,
                commit,
                applied,
                lastIndex,
                snapshotIndex,
                usableBytes,
                warnings,
                unreadyReason,
                vitals,
                level,
                applicationVersion,
                transfers,
                formatLevel,
                heap,
                sessionBytes,
                List.of());
    }

    /** A report without the heap, whose {@link #formatLevel} follows from its level. */
    public MemberReport(
            Member member,
            String silence,
            String version,
            long term,
            long leader,
            Duration leaderFor,
            long commit,
            long applied,
            long lastIndex,
            long snapshotIndex,
            long usableBytes,
            List<String> warnings,
            String unreadyReason,
            Vitals vitals,
            int level,
            int applicationVersion,
            List<SnapshotTransfer> transfers) {
        this(
                member,
                silence,
                version,
                term,
                leader,
                leaderFor,
                commit,
                applied,
                lastIndex,
                snapshotIndex,
                usableBytes,
                warnings,
                unreadyReason,
                vitals,
                level,
                applicationVersion,
                transfers,
                new Version(level, applicationVersion).level(),
                Heap.UNKNOWN,
                0);
    }

    /** A report without transfers. */
    public MemberReport(
            Member member,
            String silence,
            String version,
            long term,
            long leader,
            Duration leaderFor,
            long commit,
            long applied,
            long lastIndex,
            long snapshotIndex,
            long usableBytes,
            List<String> warnings,
            String unreadyReason,
            Vitals vitals,
            int level,
            int applicationVersion) {
        this(
                member,
                silence,
                version,
                term,
                leader,
                leaderFor,
                commit,
                applied,
                lastIndex,
                snapshotIndex,
                usableBytes,
                warnings,
                unreadyReason,
                vitals,
                level,
                applicationVersion,
                List.of());
    }

    /** A report without readiness, vitals, level and application version. */
    public MemberReport(
            Member member,
            String silence,
            String version,
            long term,
            long leader,
            Duration leaderFor,
            long commit,
            long applied,
            long lastIndex,
            long snapshotIndex,
            long usableBytes,
            List<String> warnings) {
        this(
                member,
                silence,
                version,
                term,
                leader,
                leaderFor,
                commit,
                applied,
                lastIndex,
                snapshotIndex,
                usableBytes,
                warnings,
                "",
                Vitals.UNKNOWN,
                0,
                0);
    }

    /**
     * What is wrong with a cluster, a sentence each, the worst first; empty if all is well.
     *
     * @param reports those of all members
     */
    public static List<String> problems(List<MemberReport> reports) {
        return ClusterProblems.of(reports);
    }

    /** Whether the member answered. */
    public boolean isAnswered() {
        return silence.isEmpty();
    }

    /** Whether the member is known to run, even without a report: old members and those of raftify send none. */
    public boolean isRunning() {
        return isAnswered() || isOld() || silence.equals(StatusCall.UNSUPPORTED);
    }

    /** Whether the member runs, but is too old to {@linkplain #isAnswered answer} with a report. */
    public boolean isOld() {
        return level == Version.FIRST_LEVEL;
    }

    /** Whether the member's machine is a {@link DiskStateMachine}. */
    public boolean onDisk() {
        return level == Version.STATED_ON_DISK;
    }

    /** Coracle's version and level and the application's version, as far as they are known, for people. */
    public String versionText() {
        if (level == 0) {
            return version;
        }
        return (version.isEmpty() ? "" : version + ", ") + "level " + formatLevel + (onDisk() ? " on disk" : "")
                + (level < Version.STATED_LEVEL ? "" : ", application " + applicationVersion);
    }
}
