package dev.coracle;

import dev.coracle.internal.management.status.ClusterProblemReporter;
import dev.coracle.internal.management.status.MemberStatusRpc;
import dev.coracle.node.Vitals;
import dev.coracle.node.text.Warnings;
import java.time.Duration;
import java.util.List;

/**
 * The status that one member reports to {@link ClusterClient#status}. Later versions may add record components, so use
 * the accessors rather than the constructor or record patterns.
 *
 * @param member the member that this report describes
 * @param silence why the member did not respond, or an empty string if it did. Without a response, the other components
 *     are 0 or empty
 * @param version the member's Coracle version, or an empty string if it is unknown
 * @param term the member's current term
 * @param leader the ID of the leader as far as the member knows, or 0
 * @param leaderFor how long the member has known that leader
 * @param commit the highest index known to be committed
 * @param applied the highest index that the state machine has applied
 * @param lastIndex the index of the last entry that is durable on the member
 * @param snapshotIndex the index of the member's latest snapshot, or 0
 * @param usableBytes the member's free disk space, or -1 if it is unknown
 * @param warnings problems that an operator should look at, one sentence each
 * @param unreadyReason why the member is not {@linkplain RaftStatus#isReady ready}; empty if it is ready
 * @param vitals health indicators, or {@link Vitals#UNKNOWN} if the member has not responded
 * @param onDisk whether the member's state machine is a {@link DiskStateMachine}
 * @param applicationVersion the member's {@link RaftBuilder#applicationVersion}
 * @param transfers the snapshots that the member is sending
 * @param formatLevel the format version of the member's Coracle release, which determines the data that it can read;
 *     0 if it is unknown
 * @param heap the member's JVM heap, or {@link Heap#UNKNOWN} if the member has not responded
 * @param sessionBytes the size of the results that the member keeps in memory for client sessions
 * @param usage the size and limits of the state; empty if the state machine or the member does not report them
 * @param groups for a host, the counts of its replicas; otherwise {@link GroupCounts#UNKNOWN}. A host's term, leader
 *     and indexes refer to the root group, which stores the list of groups, and not to the application's groups
 * @param advice recommendations, such as to enable TLS. Unlike warnings, they do not make the cluster unhealthy
 * @param requiredLevel the {@code formatLevel} that the cluster requires, as far as the member knows; 0 if the cluster
 *     has no levels, or the member's own level is below 11
 * @param rollbackRemaining how much longer the member must run before its {@link RaftBuilder#rollbackWindow} ends
 * @param release the number of the member's Coracle release; 0 if the member has not responded, or runs release 10 or
 *     earlier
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
        boolean onDisk,
        int applicationVersion,
        List<SnapshotTransfer> transfers,
        int formatLevel,
        Heap heap,
        long sessionBytes,
        List<Usage> usage,
        GroupCounts groups,
        List<String> advice,
        int requiredLevel,
        Duration rollbackRemaining,
        int release) {

    /** Creates a report with unmodifiable copies of the lists. */
    public MemberReport {
        warnings = Warnings.from(warnings);
        transfers = List.copyOf(transfers);
        usage = List.copyOf(usage);
        advice = List.copyOf(advice);
    }

    /**
     * Analyzes the members' reports and returns the cluster's problems, one sentence each, with the most severe first.
     * The list is empty if the cluster is healthy.
     *
     * @param reports the reports of all members
     */
    public static List<String> problems(List<MemberReport> reports) {
        return ClusterProblemReporter.of(reports);
    }

    /** Returns true if the member responded with a status report. */
    public boolean isAnswered() {
        return silence.isEmpty();
    }

    /**
     * Returns true if the member is known to be running. This includes members that are reachable but do not support
     * status reports, namely nodes of the Rust framework raftify.
     */
    public boolean isRunning() {
        return isAnswered() || silence.equals(MemberStatusRpc.UNSUPPORTED);
    }

    /**
     * Returns a human-readable summary of the member's Coracle release and version, data format version and application
     * version, as far as they are known.
     */
    public String versionText() {
        if (formatLevel == 0) {
            return version;
        }
        return "release " + (release == 0 ? "10 or earlier" : release) + (version.isEmpty() ? "" : ", " + version)
                + ", level " + formatLevel + (onDisk ? " on disk" : "") + ", application " + applicationVersion;
    }
}
