package dev.coracle.internal.management.status;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.GroupCounts;
import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftStatus;
import dev.coracle.SnapshotTransfer;
import dev.coracle.Usage;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.version.MemberVersionProvider;
import dev.coracle.node.Vitals;
import dev.coracle.node.text.Reason;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Requests a member's status, and encodes and decodes the response, a {@link MemberReport}. */
public final class MemberStatusRpc {
    private static final Member UNNAMED = Member.voter(1, "");

    /** The response omits which member it describes, because the caller knows that. */
    public static final Rpc<MemberRpcs.Receiver, MemberReport> RPC = Rpc.of(
            22,
            Role.ADMINISTRATOR,
            Purpose.OPERATION,
            fieldsOf(MemberRpcs.Receiver.class),
            new WireFormat<>(MemberStatusRpc::write, in -> read(UNNAMED, in)));

    /** The default timeout for requesting a member's status report. */
    public static final Duration TIMEOUT = Duration.ofSeconds(5);

    /**
     * The reason that is given for a missing status report if the member is running, but its version does not support
     * the status call.
     */
    public static final String UNSUPPORTED = "its version reports no status";

    private static final WireFormat<List<String>> TEXTS = WireFormat.listOf("texts", WireFormat.text("text"));
    private static final WireFormat<Vitals> VITALS = fieldsOf(Vitals.class);
    private static final WireFormat<List<SnapshotTransfer>> TRANSFERS =
            WireFormat.listOf("transfers", fieldsOf(SnapshotTransfer.class));
    private static final WireFormat<Heap> HEAP = fieldsOf(Heap.class);
    private static final WireFormat<List<Usage>> USAGE = WireFormat.listOf("usage", fieldsOf(Usage.class));
    private static final WireFormat<GroupCounts> GROUPS = fieldsOf(GroupCounts.class);

    private MemberStatusRpc() {}

    /** Requests a member's report. If the call fails, the report states the error. */
    static CompletableFuture<MemberReport> ask(Caller caller, Member member) {
        return ask(caller, 0, member, TIMEOUT);
    }

    /**
     * Requests a member's report on behalf of a client. The cluster ID is a parameter because a client's {@link Caller}
     * does not supply one.
     */
    public static CompletableFuture<MemberReport> ask(Caller caller, long clusterId, Member member, Duration timeout) {
        byte[] request = RPC.request().encode(new MemberRpcs.Receiver(member.id()));
        CompletableFuture<byte[]> reply =
                RpcClientUtils.send(caller, clusterId, member.address(), RPC, request, timeout);
        return reply.handle((bytes, error) -> {
            if (RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, error)) {
                return silent(member, UNSUPPORTED);
            }
            try {
                return error == null ? read(member, new ByteReader(bytes)) : silent(member, RpcClientUtils.text(error));
            } catch (MalformedException e) {
                return silent(
                        member,
                        "the reply cannot be decoded (" + e.getMessage()
                                + "); if the member runs a Coracle below level 10, upgrade it");
            }
        });
    }

    /** Returns the report for a member that did not respond, or does not support the call. */
    static MemberReport silent(Member member, String reason) {
        return new MemberReport(
                member,
                reason,
                "",
                0,
                0,
                Duration.ZERO,
                0,
                0,
                0,
                0,
                -1,
                List.of(),
                "",
                Vitals.UNKNOWN,
                false,
                0,
                List.of(),
                0,
                Heap.UNKNOWN,
                0,
                List.of(),
                GroupCounts.UNKNOWN,
                List.of(),
                0,
                Duration.ZERO,
                0);
    }

    static MemberReport of(
            Member member,
            RaftStatus status,
            boolean isStarting,
            String version,
            MemberVersionProvider versions,
            Duration leaderFor,
            long usableBytes,
            List<SnapshotTransfer> transfers,
            Heap heap,
            long sessionBytes,
            List<Usage> usage,
            GroupCounts groups,
            List<String> advice) {
        CompatibilityVersion stated = versions.own();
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
                status.warnings(),
                status.activity().unreadyReason() + (isStarting ? " (" + Reason.STARTING.words() + ")" : ""),
                status.activity().vitals(),
                stated.onDisk(),
                stated.application(),
                transfers,
                stated.level(),
                heap,
                sessionBytes,
                usage,
                groups,
                advice,
                versions.required().level(),
                versions.rollbackRemaining(),
                CompatibilityVersion.RELEASE);
    }

    private static void write(MemberReport report, ByteWriter out) {
        out.text(report.version())
                .int64(report.term())
                .int64(report.leader())
                .int64(report.leaderFor().toMillis())
                .int64(report.commit())
                .int64(report.applied())
                .int64(report.lastIndex())
                .int64(report.snapshotIndex())
                .int64(report.usableBytes());
        TEXTS.write(report.warnings(), out).text(report.unreadyReason());
        VITALS.write(report.vitals(), out);
        CompatibilityVersion stated =
                new CompatibilityVersion(report.formatLevel(), report.onDisk(), report.applicationVersion());
        TRANSFERS.write(report.transfers(), stated.writeStated(out));
        HEAP.write(report.heap(), stated.writeLevel(out)).int64(report.sessionBytes());
        USAGE.write(report.usage(), out);
        GROUPS.write(report.groups(), out);
        TEXTS.write(report.advice(), out);
        if (stated.covers(CompatibilityVersion.LEVEL_11)) {
            out.int32(report.requiredLevel())
                    .int64(report.rollbackRemaining().toMillis())
                    .int32(report.release());
            WarningCodes.write(report.warnings(), out);
        }
    }

    static MemberReport read(Member member, ByteReader in) throws MalformedException {
        String version = in.text("version");
        long term = in.int64("term");
        long leader = in.int64("leader");
        Duration leaderFor = Duration.ofMillis(in.int64("leaderFor"));
        long commit = in.int64("commit");
        long applied = in.int64("applied");
        long lastIndex = in.int64("lastIndex");
        long snapshotIndex = in.int64("snapshotIndex");
        long usableBytes = in.int64("usableBytes");
        List<String> warnings = TEXTS.read(in);
        String unreadyReason = in.text("unreadyReason");
        Vitals vitals = VITALS.read(in);
        CompatibilityVersion stated = CompatibilityVersion.read(in);
        List<SnapshotTransfer> transfers = TRANSFERS.read(in);
        stated = stated.readLevel(in);
        Heap heap = HEAP.read(in);
        long sessionBytes = in.int64("sessionBytes");
        List<Usage> usage = USAGE.read(in);
        GroupCounts groups = GROUPS.read(in);
        List<String> advice = TEXTS.read(in);
        boolean hasLevel = stated.covers(CompatibilityVersion.LEVEL_11);
        int requiredLevel = hasLevel ? in.int32("requiredLevel") : 0;
        Duration rollbackRemaining = Duration.ofMillis(hasLevel ? in.int64("rollbackRemaining") : 0);
        int release = hasLevel ? in.int32("release") : 0;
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
                hasLevel ? WarningCodes.read(warnings, in) : warnings,
                unreadyReason,
                vitals,
                stated.onDisk(),
                stated.application(),
                transfers,
                stated.level(),
                heap,
                sessionBytes,
                usage,
                groups,
                advice,
                requiredLevel,
                rollbackRemaining,
                release);
    }
}
