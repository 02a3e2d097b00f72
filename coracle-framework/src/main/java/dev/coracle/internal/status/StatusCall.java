package dev.coracle.internal.status;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftStatus;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The call {@link CallKind#STATUS}: asks a member for its {@link MemberReport}, and encodes the reply. */
public final class StatusCall {

    /** How long a member may take to answer. */
    public static final Duration PATIENCE = Duration.ofSeconds(5);

    private StatusCall() {}

    /** Asks a member for its report; gives one in any case. */
    static CompletableFuture<MemberReport> ask(Caller caller, Member member) {
        return ask(caller, 0, member, PATIENCE);
    }

    /** The same for a client, whose caller does not add the cluster's id by itself. */
    public static CompletableFuture<MemberReport> ask(Caller caller, long clusterId, Member member, Duration patience) {
        CompletableFuture<byte[]> answer =
                Calls.send(caller, clusterId, member.address(), CallKind.STATUS, new byte[0], patience);
        return answer.handle((bytes, error) -> {
            try {
                return error == null
                        ? decode(member, bytes)
                        : silent(member, Calls.failure(error, RawNode.NONE).text());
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
    public static byte[] encode(MemberReport report) {
        ByteWriter out = new ByteWriter()
                .text(report.version())
                .int64(report.term())
                .int64(report.leader())
                .int64(report.leaderFor().toMillis())
                .int64(report.commit())
                .int64(report.applied())
                .int64(report.lastIndex())
                .int64(report.snapshotIndex())
                .int64(report.usableBytes())
                .int32(report.warnings().size());
        report.warnings().forEach(out::text);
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
