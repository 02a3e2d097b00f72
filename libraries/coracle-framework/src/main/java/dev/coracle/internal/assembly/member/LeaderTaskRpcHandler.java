package dev.coracle.internal.assembly.member;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Consistency;
import dev.coracle.effects.Once;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import dev.coracle.internal.foundation.records.NewerValueException;
import dev.coracle.internal.foundation.records.NullableCodec;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.management.membership.AnnounceAddressTask;
import dev.coracle.internal.management.membership.ChangeMembersTask;
import dev.coracle.internal.management.membership.JoinTask;
import dev.coracle.internal.management.membership.LeaveJointConsensusTask;
import dev.coracle.internal.management.membership.RemoveLostHostTask;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.management.membership.ReserveMemberIdTask;
import dev.coracle.internal.management.membership.RoleChangeTask;
import dev.coracle.internal.management.membership.TransferLeadershipTask;
import dev.coracle.internal.requests.command.AwaitLeaderTask;
import dev.coracle.internal.requests.command.CloseSessionTask;
import dev.coracle.internal.requests.command.IdempotentProposeTask;
import dev.coracle.internal.requests.command.OpenSessionTask;
import dev.coracle.internal.requests.command.ProposeInSessionTask;
import dev.coracle.internal.requests.command.ProposeReturningLogIndexTask;
import dev.coracle.internal.requests.command.ProposeTask;
import dev.coracle.internal.requests.command.QueryRunner;
import dev.coracle.internal.requests.command.QueryTask;
import dev.coracle.internal.requests.command.StateMachineCallTask;
import dev.coracle.internal.requests.effects.DecidingStateMachineRunner;
import dev.coracle.internal.requests.effects.DeliverMessagesTask;
import dev.coracle.internal.requests.effects.EffectQueryTask;
import dev.coracle.internal.requests.effects.InterGroupMessageReceiver;
import dev.coracle.internal.requests.effects.OutboxAdminRequestHandler;
import dev.coracle.internal.requests.effects.OutboxAdminTask;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.CommandSchemaGate;
import dev.coracle.internal.requests.retry.FetchResultSchemaTask;
import dev.coracle.internal.requests.retry.FetchSchemaTask;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.LongPollResponseCallback;
import dev.coracle.internal.requests.retry.MemberToLeaderRequestRouter;
import dev.coracle.internal.requests.retry.RequestDeadlineWatchdog;
import dev.coracle.internal.requests.retry.SessionCommandCallback;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.requests.version.RaiseMinimumVersionTask;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles the RPCs for operations that only the leader can perform. If this member is not the leader, it forwards or
 * refuses them.
 */
final class LeaderTaskRpcHandler<C, R extends @Nullable Object> {

    /**
     * The time limit for decoding and validating a command that its client retries automatically. A slower command is
     * refused, because this work blocks the client's connection. The limit is below two seconds, after which the client
     * would retry at other members and block those connections too.
     */
    private static final long MAX_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(1400);

    private interface Handler<Q> {
        void handle(long from, LeaderTaskCodec.Head head, Q request, Responder responder) throws MalformedException;
    }

    private record SlowCheck(long deadlineNanos, Responder responder) implements RequestDeadlineWatchdog.Request {
        @Override
        public void overran() {
            responder.answer(LeaderTaskCodec.failure(ReplyCallbackFactory.failure(
                    Failure.Kind.OVERLOADED,
                    "the codec or the command check did not return in time; they must not block")));
        }
    }

    private final MemberConfiguration<C, R, ?> settings;
    private final LogFormat format;
    private final Codec<C> commands;
    private final DeferredRaftNodeReference node;
    private final Supplier<@Nullable LeaderTaskContext> context;
    private final MemberToLeaderRequestRouter route;
    private final CommandVersionGate gate;
    private final SchemaComponents schemas;
    private final QueryRunner<C, R> queries;
    private final @Nullable DecidingStateMachineRunner<C, R> decisions;
    private final InterGroupMessageReceiver<?> messages;
    private final OutboxAdminRequestHandler effects;

    LeaderTaskRpcHandler(
            MemberConfiguration<C, R, ?> settings,
            LogFormat format,
            DeferredRaftNodeReference node,
            Supplier<@Nullable LeaderTaskContext> context,
            MemberToLeaderRequestRouter route,
            CommandVersionGate gate,
            SchemaComponents schemas,
            QueryRunner<C, R> queries,
            @Nullable DecidingStateMachineRunner<C, R> decisions,
            InterGroupMessageReceiver<?> messages,
            OutboxAdminRequestHandler effects) {
        this.settings = settings;
        this.format = format;
        this.commands = format.commandCodec(settings.commands);
        this.node = node;
        this.context = context;
        this.route = route;
        this.gate = gate;
        this.schemas = schemas;
        this.queries = queries;
        this.decisions = decisions;
        this.messages = messages;
        this.effects = effects;
    }

    /** Returns whether the results in responses are wrapped by {@code Codec.nullable}. */
    boolean wrapsResults() {
        return settings.results instanceof NullableCodec;
    }

    /**
     * Returns a hash that identifies the slow request that the state machine is currently processing, or 0 if there is
     * none. The request is either a query or a call to a {@code DecidingStateMachine}. See
     * {@link QueryRunner#slowQuery}.
     */
    long slowQuery() {
        long call = decisions == null ? 0 : decisions.slowCall();
        return call != 0 ? call : queries.slowQuery();
    }

    void addTo(RpcTable table) {
        Codec<R> results = settings.results;
        serve(table, ProposeTask.RPC, (from, head, data, responder) -> {
            CommandAppendPreconditions needed = check(data);
            perform(head, new ProposeTask<>(data, needed, results), needed, responder);
        });
        serve(table, ProposeReturningLogIndexTask.RPC, (from, head, data, responder) -> {
            CommandAppendPreconditions needed = check(data);
            perform(head, new ProposeReturningLogIndexTask<>(data, needed, results), needed, responder);
        });
        serve(table, ProposeInSessionTask.RPC, (from, head, data, responder) -> {
            CommandAppendPreconditions needed = checkInTime(commandInSession(data), responder);
            if (needed != null) {
                perform(head, new ProposeInSessionTask<>(data, needed, results), needed, responder);
            }
        });
        serve(table, IdempotentProposeTask.RPC, (from, head, data, responder) -> {
            CommandAppendPreconditions ofCommand = checkInTime(commandWithKey(data), responder);
            if (ofCommand != null) {
                CommandAppendPreconditions needed = ofCommand.withKey();
                perform(head, new IdempotentProposeTask<>(data, needed, results), needed, responder);
            }
        });
        serve(table, QueryTask.QUERY, (from, head, data, responder) -> {
            QueryTask<R> query = new QueryTask<>(data, results, queries, false);
            if (head.ownState()) {
                queryStale(query, deadlineOf(head), responder);
            } else {
                perform(head, query, CommandAppendPreconditions.USUAL, responder);
            }
        });
        serve(
                table,
                ChangeMembersTask.RPC,
                (from, head, task, responder) ->
                        perform(head, task.sentBy(from), CommandAppendPreconditions.USUAL, responder));

        on(table, QueryTask.LEASE_QUERY, query -> new QueryTask<>(query, results, queries, false, Consistency.LEASE));
        on(
                table,
                QueryTask.FOLLOWER_QUERY,
                sent -> new QueryTask<>(sent.query(), results, queries, false, Consistency.LINEARIZABLE, sent));
        on(table, StateMachineCallTask.CALL, call -> new StateMachineCallTask<>(call, Mode.SINGLE, results, decisions));
        on(
                table,
                StateMachineCallTask.ADMINISTER,
                call -> new StateMachineCallTask<>(call, Mode.ADMINISTRATION, results, decisions));
        on(
                table,
                FetchSchemaTask.RPC,
                flag -> flag.length > 0 ? new FetchSchemaTask(schemas.served()) : new FetchResultSchemaTask(results));
        on(table, RaiseMinimumVersionTask.RPC, gate::taskFor);
        on(table, DeliverMessagesTask.RPC, batch -> new DeliverMessagesTask(batch, messages));
        on(table, OutboxAdminTask.RPC, task -> task.handledBy(effects));
        on(table, EffectQueryTask.RPC, task -> task.answeredFrom(effects.state()));
        on(table, ReserveMemberIdTask.RPC, task -> task);
        on(table, JoinTask.RPC, task -> task);
        on(table, AnnounceAddressTask.RPC, task -> task);
        on(table, RemoveMemberTask.RPC, task -> task);
        on(table, RemoveLostHostTask.RPC, task -> task);
        on(table, LeaveJointConsensusTask.RPC, task -> task);
        on(table, TransferLeadershipTask.RPC, task -> task);
        on(table, RoleChangeTask.RPC, task -> task);
        on(table, AwaitLeaderTask.RPC, task -> task);
        on(table, OpenSessionTask.RPC, task -> task);
        on(table, CloseSessionTask.RPC, task -> task);
    }

    /** Serves an RPC by performing the task for its request. */
    private <Q> void on(RpcTable table, Rpc<Q, ?> rpc, Function<Q, LeaderTask<?>> task) {
        serve(
                table,
                rpc,
                (from, head, request, responder) ->
                        perform(head, task.apply(request), CommandAppendPreconditions.USUAL, responder));
    }

    private <Q> void serve(RpcTable table, Rpc<Q, ?> rpc, Handler<Q> handler) {
        boolean anyMemberServes = rpc.equals(QueryTask.QUERY) || rpc.equals(FetchSchemaTask.RPC);
        table.onEncoded(rpc, (from, in, responder) -> {
            LeaderTaskCodec.Head head = LeaderTaskCodec.Head.read(in);
            ByteReader.require(
                    !head.ownState() || anyMemberServes, "relayed", "only the leader serves this kind of request");
            try {
                handler.handle(from, head, rpc.request().read(in), responder);
            } catch (CommandRefusedException e) {
                responder.answer(LeaderTaskCodec.failure(ReplyCallbackFactory.refused(e)));
            } catch (NewerValueException e) {
                responder.answer(LeaderTaskCodec.failure(
                        CommandSchemaGate.refusal(MemberIds.nameOf(node.id()), e.getMessage())));
            }
        });
    }

    /**
     * Checks that entry data from the network is a valid command, and returns the preconditions for appending it to the
     * log.
     */
    private CommandAppendPreconditions check(byte[] data) throws MalformedException {
        if (!(format.decode(data) instanceof EntryEnvelope.Command command)) {
            throw new MalformedException("command", "must be an application command");
        }
        return ApplicationCodeInvoker.check(command.payload(), commands, settings::checkCommand);
    }

    /**
     * Decodes and validates a command within a time limit, and returns the preconditions for appending it to the log.
     * If the limit is exceeded, the sender has already been sent a refusal, and this method returns null.
     */
    private @Nullable CommandAppendPreconditions checkInTime(byte[] command, Responder responder) {
        SlowCheck check = new SlowCheck(route.nanoTime() + MAX_CHECK_NANOS, responder);
        route.overruns().enter(check);
        CommandAppendPreconditions needed;
        boolean inTime;
        try {
            needed = ApplicationCodeInvoker.check(command, commands, settings::checkCommand);
        } finally {
            inTime = route.overruns().exit(check);
        }
        return inTime ? needed : null;
    }

    private static byte[] commandInSession(byte[] data) throws MalformedException {
        if (!(EntryEnvelope.decode(data) instanceof EntryEnvelope.InSession command)) {
            throw new MalformedException("command", "must be a session command");
        }
        return command.payload();
    }

    private static byte[] commandWithKey(byte[] data) throws MalformedException {
        if (!(EffectLogEntry.decode(data) instanceof EffectLogEntry.Keyed keyed)
                || keyed.budget() != null
                || keyed.key().length == 0
                || keyed.key().length > Once.MAX_BYTES) {
            throw new MalformedException("command", "must have a key of 1 to " + Once.MAX_BYTES + " bytes");
        }
        return keyed.command();
    }

    private long deadlineOf(LeaderTaskCodec.Head head) {
        return route.nanoTime() + RpcTable.allowedNanos(head.leftNanos());
    }

    private void queryStale(QueryTask<R> task, long deadlineNanos, Responder responder) {
        Reply<R> reply = new EncodingReply<>(task, deadlineNanos, responder, true);
        if (queries.servesStaleQueries()) {
            queries.runStale(task.query(), deadlineNanos, reply);
        } else {
            reply.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.NO_LEADER, MemberIds.nameOf(node.id()) + " is joining, catching up or blocked"));
        }
    }

    private <T extends @Nullable Object> void perform(
            LeaderTaskCodec.Head head, LeaderTask<T> task, CommandAppendPreconditions needed, Responder responder) {
        long deadlineNanos = deadlineOf(head);
        Reply<T> reply = new EncodingReply<>(task, deadlineNanos, responder, false);
        LeaderTaskContext local = context.get();
        if (local == null) {
            reply.failed(node.notRunning());
        } else if (head.relayed() && local.node().view().leader() != node.id()) {
            if (task.isReadOnly()) {
                // This query will be forwarded to the leader, and only the leader knows whether it is a long poll. So
                // assume that the response may take a long time.
                responder.waits();
            }
            gate.pass(needed.version(), deadlineNanos, reply, () -> {
                long leader = node.leader();
                var unused = route.relay(task, local, Math.max(1, deadlineNanos - route.nanoTime()))
                        .thenAccept(answer -> responder.answer(
                                head.namesLeader() ? new LeaderTaskCodec.Relayed(leader, answer).encode() : answer));
            });
        } else if (!head.ownState() && local.node().view().leader() != node.id()) {
            // This node is not the leader. Tell the caller which node is, so that the caller can retry there.
            reply.failed(local.notLeader(node.leader()));
        } else {
            gate.pass(needed.version(), deadlineNanos, reply, () -> task.perform(local, deadlineNanos, reply));
        }
    }

    /** Sends a task's outcome to its remote caller. */
    private final class EncodingReply<T extends @Nullable Object>
            implements SessionCommandCallback<T>, LongPollResponseCallback {
        private final LeaderTask<T> task;
        private final long deadlineNanos;
        private final Responder responder;
        private final boolean isStaleQuery;

        EncodingReply(LeaderTask<T> task, long deadlineNanos, Responder responder, boolean isStaleQuery) {
            this.isStaleQuery = isStaleQuery;
            this.task = task;
            this.deadlineNanos = deadlineNanos;
            this.responder = responder;
        }

        @Override
        public void done(T result) {
            byte[] answer = LeaderTaskCodec.result(task, result, settings.group);
            if (isStaleQuery) {
                // Tell the client whether to look for a member with a fresher state.
                answer = new LeaderTaskCodec.Relayed(queries.followedLeader(), answer).encode();
            }
            if (task.rpc().isQuery()) {
                responder.answerOrRepeat(answer, Duration.ofNanos(deadlineNanos - route.nanoTime()));
            } else {
                responder.answer(answer);
            }
        }

        @Override
        public void refusedByLog(Failure refusal) {
            responder.answer(LeaderTaskCodec.refusalByLog(refusal));
        }

        @Override
        public void failed(Failure failure) {
            responder.answer(LeaderTaskCodec.failure(failure));
        }

        @Override
        public void waits() {
            responder.waits();
        }
    }
}
