package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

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
        List<String> warnings) {
    /** How long a member may take to answer. */
    static final Duration PATIENCE = Duration.ofSeconds(5);

    /** Copies the list. */
    public MemberReport {
        warnings = List.copyOf(warnings);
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

    /** Asks a member for its report; gives one in any case. */
    static CompletableFuture<MemberReport> ask(Caller caller, Member member) {
        return ask(caller, 0, member, PATIENCE);
    }

    /** The same for a client, whose caller does not add the cluster's id by itself. */
    static CompletableFuture<MemberReport> ask(Caller caller, long clusterId, Member member, Duration patience) {
        CompletableFuture<byte[]> answer =
                Calls.send(caller, clusterId, member.address(), CallKind.STATUS, new byte[0], patience);
        return answer.handle((bytes, trouble) -> {
            try {
                return trouble == null
                        ? decode(member, bytes)
                        : silent(member, Wire.failure(trouble, RawNode.NONE).text());
            } catch (MalformedException e) {
                return silent(member, "the answer cannot be read: " + e.getMessage());
            }
        });
    }

    /** The report about a member that did not answer. */
    static MemberReport silent(Member member, String why) {
        return new MemberReport(member, why, "", 0, 0, Duration.ZERO, 0, 0, 0, 0, -1, List.of());
    }

    static MemberReport of(Member member, RaftStatus status, String version, Duration leaderFor, long usableBytes) {
        return new MemberReport(
                member,
                "",
                version,
                status.term(),
                status.leader(),
                leaderFor,
                status.commit(),
                status.applied(),
                status.lastIndex(),
                status.snapshotIndex(),
                usableBytes,
                status.warnings());
    }

    /** The report as it travels; the one who asked knows the member. */
    byte[] encode() {
        ByteWriter out = new ByteWriter()
                .text(version)
                .int64(term)
                .int64(leader)
                .int64(leaderFor.toMillis())
                .int64(commit)
                .int64(applied)
                .int64(lastIndex)
                .int64(snapshotIndex)
                .int64(usableBytes)
                .int32(warnings.size());
        warnings.forEach(out::text);
        return out.toByteArray();
    }

    /** Reads a report; later versions may write more behind it. */
    static MemberReport decode(Member member, byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        String version = in.text("version");
        long term = in.int64("term");
        long leader = in.int64("leader");
        Duration leaderFor = Duration.ofMillis(in.int64("leaderFor"));
        long commit = in.int64("commit");
        long applied = in.int64("applied");
        long lastIndex = in.int64("lastIndex");
        long snapshotIndex = in.int64("snapshotIndex");
        long usableBytes = in.int64("usableBytes");
        List<String> warnings = new ArrayList<>();
        for (int i = in.count("warnings", Integer.BYTES); i > 0; i--) {
            warnings.add(in.text("warning"));
        }
        return new MemberReport(
                member,
                "",
                version,
                term,
                leader,
                leaderFor,
                commit,
                applied,
                lastIndex,
                snapshotIndex,
                usableBytes,
                warnings);
    }
}
