package dev.coracle.internal.assembly.member;

import dev.coracle.CommandRefusedException;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ProtocolErrorPhrase;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.NewerValueException;
import dev.coracle.internal.foundation.settings.ApplicationState;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.SnapshotTaker;
import dev.coracle.internal.management.status.MemberStatusProvider;
import dev.coracle.internal.management.status.MemberStatusRpc;
import dev.coracle.internal.management.verify.LocalStateDigester;
import dev.coracle.internal.requests.effects.ChecksumMismatchResolver;
import dev.coracle.internal.requests.effects.ClockSkewMonitor;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.CommandSchemaGate;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.internal.requests.rpc.MemberAttributes;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.ReceiverIdCheck;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.host.NodeLeadership;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Consumer;

/** Routes each incoming call that concerns a group to the component that handles it. */
public final class GroupRpcDispatcher {
    private interface DeadlineHandler {
        void accept(long deadlineNanos) throws MalformedException;
    }

    private final GroupMemberIdentity identity;
    private final DeferredRaftNodeReference node;
    private final MembershipAndLeaderTracker view;
    private final LeaderTaskRpcHandler<?, ?> tasks;
    private final CommandSchemaGate schemas;
    private final MemberStatusProvider localStatus;
    private final SnapshotTaker snapshots;
    private final LocalStateDigester digest;
    private final ClockSkewMonitor clocks;
    private final ChecksumMismatchResolver mismatches;
    private final ApplicationState application;
    private final long priority;
    private final Map<String, String> attributes;
    private final World.Worker worker;
    private final MemberTiming timing;

    GroupRpcDispatcher(
            GroupMemberIdentity identity,
            DeferredRaftNodeReference node,
            MembershipAndLeaderTracker view,
            LeaderTaskRpcHandler<?, ?> tasks,
            CommandSchemaGate schemas,
            MemberStatusProvider localStatus,
            SnapshotTaker snapshots,
            LocalStateDigester digest,
            ClockSkewMonitor clocks,
            ChecksumMismatchResolver mismatches,
            ApplicationState application,
            long priority,
            Map<String, String> attributes,
            World.Worker worker,
            MemberTiming timing) {
        this.identity = identity;
        this.node = node;
        this.view = view;
        this.tasks = tasks;
        this.schemas = schemas;
        this.localStatus = localStatus;
        this.snapshots = snapshots;
        this.digest = digest;
        this.clocks = clocks;
        this.mismatches = mismatches;
        this.application = application;
        this.priority = priority;
        this.attributes = attributes;
        this.worker = worker;
        this.timing = timing;
    }

    /** Refuses a call whose request is invalid. */
    public static void refuse(int kind, Exception invalid, Responder responder) {
        responder.refuse(ProtocolErrorPhrase.UNREADABLE_CALL.words(kind) + invalid.getMessage());
    }

    /** Handles a call. If this method throws, no response has been sent. */
    public void handle(long from, int kind, byte[] request, Responder responder) {
        try {
            dispatch(from, kind, request, responder);
        } catch (CommandRefusedException e) {
            responder.answer(LeaderTaskCodec.failure(
                    ReplyCallbackFactory.failure(Failure.Kind.COMMAND_REFUSED, e.getMessage())));
        } catch (NewerValueException e) {
            responder.answer(
                    LeaderTaskCodec.failure(CommandSchemaGate.refusal(MemberIds.nameOf(node.id()), e.getMessage())));
        } catch (MalformedException | IllegalArgumentException e) {
            refuse(kind, e, responder);
        }
    }

    private void dispatch(long from, int kind, byte[] request, Responder responder) throws MalformedException {
        ByteReader in = new ByteReader(request);
        switch (CallKind.of(kind)) {
            case AWAIT_APPLIED -> whenApplied(in, responder, () -> confirmApplied(responder));
            case AGREEMENT -> whenApplied(in, responder, () -> responder.answer(mismatches.answer()));
            case SNAPSHOT -> withDeadline(in, responder, deadlineNanos -> snapshot(deadlineNanos, responder));
            case TRY_PIN -> withDeadline(in, responder, deadlineNanos -> tryPin(deadlineNanos, responder));
            case EXCHANGE_SCHEMA -> schemas.handle(in, responder);
            case MEMBERS -> members(in, responder);
            case TIME -> responder.answer(clocks.answer());
            case STATUS -> {
                if (ReceiverIdCheck.accepts(in, node.id(), responder)) {
                    status(responder);
                }
            }
            case DEBUG_STATE ->
                localStatus.status(
                        timing.requestDeadlineNanos(),
                        orRefusal(
                                responder,
                                status -> responder.answer(status.toJson().getBytes(StandardCharsets.UTF_8))));
            case DIGEST -> responder.answer(digest.handle(request));
            default -> tasks.handle(from, kind, in, responder);
        }
    }

    private void tryPin(long deadlineNanos, Responder responder) {
        node.readAt(0, deadlineNanos, orRefusal(responder, applied -> {
            if (!digest.tryPin(() -> responder.answer(new byte[0]))) {
                responder.refuse(MemberIds.nameOf(node.id()) + " is writing a snapshot");
            }
        }));
    }

    private void status(Responder responder) {
        localStatus.status(
                timing.requestDeadlineNanos(),
                orRefusal(
                        responder,
                        status -> worker.execute(
                                () -> responder.answer(MemberStatusRpc.encode(localStatus.report(status))))));
    }

    private void members(ByteReader in, Responder responder) throws MalformedException {
        boolean wantsAttributes = in.hasMore();
        if (identity.dialect() != Dialect.NATIVE && !wantsAttributes) {
            responder.refuse("a cluster of raft-rs's dialect does not support this kind of client");
            return;
        }
        MemberList list = new MemberList(
                node.leader(),
                view.members(),
                new ClusterIdentity(identity.clusterId(), identity.clusterName()),
                tasks.wrapsResults(),
                identity.kind(),
                node.term(),
                tasks.slowQuery(),
                digest.isPinning());
        if (!wantsAttributes) {
            responder.answer(list.encode());
        } else if (ReceiverIdCheck.accepts(in, node.id(), responder)) {
            responder.answer(new MemberAttributes(list, node.id(), attributes).encode());
        }
    }

    /**
     * Reads a log index and a deadline from a request, and runs {@code answer} on the applier thread once the entry at
     * that index has been applied.
     */
    private void whenApplied(ByteReader in, Responder responder, Runnable answer) throws MalformedException {
        long index = in.int64("index");
        Reply<Long> reply = ReplyCallbackFactory.of(
                applied -> answer.run(),
                failure -> responder.unknown(
                        MemberIds.nameOf(node.id()) + " has not applied " + index + ": " + failure.text()));
        withDeadline(in, responder, deadlineNanos -> {
            if (in.hasMore() && in.bool("asSuccessor") && !acceptsProbe(in)) {
                responder.refuse(MemberIds.nameOf(node.id()) + " is unhealthy, or its application is not running");
            } else {
                node.readAt(index, deadlineNanos, reply);
            }
        });
    }

    private boolean acceptsProbe(ByteReader in) throws MalformedException {
        RaftNode running = node.get();
        if (running == null) {
            return false;
        }
        if (in.hasMore() && in.bool("leaderStops")) {
            NodeLeadership.onLeaderStopping(running);
        }
        return NodeLeadership.isHealthy(running) && !mismatches.isUnready() && application.isRunning();
    }

    private void confirmApplied(Responder responder) {
        if (mismatches.delaysPromotion()) {
            responder.unknown(MemberIds.nameOf(node.id()) + ": " + mismatches.unreadyReason());
        } else {
            // A leader with a wrong clock would hand over again.
            responder.answer(new ByteWriter()
                    .int64(clocks.isOutvoted() ? Long.MIN_VALUE : priority)
                    .toByteArray());
        }
    }

    private void snapshot(long deadlineNanos, Responder responder) {
        snapshots.take(
                deadlineNanos,
                orRefusal(
                        responder,
                        snapshot -> responder.answer(
                                new ByteWriter().int64(snapshot.index()).toByteArray())));
    }

    /**
     * Reads the timeout and the receiver ID at the end of a request. If the call is addressed to this member, passes
     * the deadline to {@code next}.
     */
    private void withDeadline(ByteReader in, Responder responder, DeadlineHandler next) throws MalformedException {
        long leftNanos = in.int64("leftNanos");
        ByteReader.require(leftNanos > 0, "leftNanos", leftNanos + " must be greater than 0");
        long deadlineNanos = timing.nanoTime() + Math.min(leftNanos, LeaderTaskRpcHandler.MAX_TIMEOUT_NANOS);
        if (ReceiverIdCheck.accepts(in, node.id(), responder)) {
            next.accept(deadlineNanos);
        }
    }

    private static <T> Reply<T> orRefusal(Responder responder, Consumer<T> next) {
        return ReplyCallbackFactory.of(next, failure -> responder.refuse(failure.text()));
    }
}
