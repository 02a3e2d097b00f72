package dev.coracle.internal.management.status;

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
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.ReceiverIdCheck;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.version.MemberVersionProvider;
import dev.coracle.node.Vitals;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends the {@link CallKind#STATUS} call, and encodes and decodes its reply, a {@link MemberReport}. */
public final class MemberStatusRpc {
    /** The default timeout for requesting a member's status report. */
    public static final Duration TIMEOUT = Duration.ofSeconds(5);

    /**
     * The reason that is given for a missing status report if the member is running, but its version does not support
     * the status call.
     */
    public static final String UNSUPPORTED = "its version reports no status";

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
        byte[] request = ReceiverIdCheck.append(new ByteWriter(), member.id());
        CompletableFuture<byte[]> reply =
                RpcClientUtils.send(caller, clusterId, member.address(), CallKind.STATUS, request, timeout);
        return reply.handle((bytes, error) -> {
            if (RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, error)) {
                return silent(member, UNSUPPORTED);
            }
            try {
                return error == null ? decode(member, bytes) : silent(member, RpcClientUtils.text(error));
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
                status.activity().unreadyReason(),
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

    /** Encodes a status report. Omits which member the report describes, because the requester already knows that. */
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
        Vitals vitals = report.vitals();
        out.text(report.unreadyReason())
                .ids(vitals.silentPeers())
                .int32(vitals.toleratedFailures())
                .int64(vitals.unappliedAge().toMillis())
                .int64(vitals.usableBytes());
        CompatibilityVersion stated =
                new CompatibilityVersion(report.formatLevel(), report.onDisk(), report.applicationVersion());
        stated.writeStated(out).int32(report.transfers().size());
        for (SnapshotTransfer transfer : report.transfers()) {
            out.int64(transfer.receiver())
                    .int64(transfer.index())
                    .int64(transfer.sentBytes())
                    .int64(transfer.totalBytes());
        }
        stated.writeLevel(out);
        Heap heap = report.heap();
        out.int64(heap.maxBytes())
                .bool(heap.compressedReferences())
                .int64(heap.regionBytes())
                .int64(report.sessionBytes())
                .int32(report.usage().size());
        report.usage()
                .forEach(each -> out.text(each.name()).int64(each.usedBytes()).int64(each.limitBytes()));
        GroupCounts groups = report.groups();
        // Always write the group counts, even for a member that has no groups. Fields that later versions append then
        // have a fixed position.
        out.int32(groups.groups())
                .int32(groups.leading())
                .int32(groups.stalled())
                .int32(groups.leaderless())
                .int32(groups.stopped())
                .int32(groups.behind());
        out.int32(report.advice().size());
        report.advice().forEach(out::text);
        if (stated.covers(CompatibilityVersion.LEVEL_11)) {
            out.int32(report.requiredLevel())
                    .int64(report.rollbackRemaining().toMillis())
                    .int32(report.release());
        }
        return out.toByteArray();
    }

    /** Decodes a report. Ignores trailing bytes, which later versions may add. */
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
        List<String> warnings = in.list("warnings", each -> each.text("warning"));
        String unreadyReason = in.text("unreadyReason");
        Vitals vitals = new Vitals(
                in.ids("silentPeers"),
                in.int32("toleratedFailures"),
                Duration.ofMillis(in.int64("unappliedAge")),
                in.int64("usableBytes"));
        CompatibilityVersion stated = CompatibilityVersion.read(in);
        List<SnapshotTransfer> transfers = in.list(
                "transfers",
                each -> new SnapshotTransfer(
                        each.int64("receiver"),
                        each.int64("index"),
                        each.int64("sentBytes"),
                        each.int64("totalBytes")));
        stated = stated.readLevel(in);
        Heap heap = new Heap(in.int64("heapBytes"), in.bool("compressedReferences"), in.int64("regionBytes"));
        long sessionBytes = in.int64("sessionBytes");
        List<Usage> usage = in.list(
                "usage", each -> new Usage(each.text("name"), each.int64("usedBytes"), each.int64("limitBytes")));
        GroupCounts groups = new GroupCounts(
                in.int32("groups"),
                in.int32("leading"),
                in.int32("stalled"),
                in.int32("leaderless"),
                in.int32("stopped"),
                in.int32("behind"));
        List<String> advice = in.list("advice", each -> each.text("advice"));
        boolean hasLevel = stated.covers(CompatibilityVersion.LEVEL_11);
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
                warnings,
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
                hasLevel ? in.int32("requiredLevel") : 0,
                Duration.ofMillis(hasLevel ? in.int64("rollbackRemaining") : 0),
                hasLevel ? in.int32("release") : 0);
    }
}
