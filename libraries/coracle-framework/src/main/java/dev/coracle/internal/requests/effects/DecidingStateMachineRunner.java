package dev.coracle.internal.requests.effects;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.EntityShardHooks;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.command.StateMachineCallTask;
import dev.coracle.internal.requests.retry.PausableLeaderBackgroundWork;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.RunningCommandTracker;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.raft.Check;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link DecidingStateMachine} on the leader. In each <em>turn</em>, the state machine handles a batch of calls
 * and returns one command; this class proposes the command, and responds to the calls once it is applied. Under load,
 * the next turn starts on the applier thread as soon as the previous command is applied. Thread-safe.
 */
public final class DecidingStateMachineRunner<C, R extends @Nullable Object>
        implements StateMachineCallTask.Receiver<R>, PausableLeaderBackgroundWork {
    /**
     * The failure that is reported if the state machine throws while handling a call. The caller may retry the call,
     * but the framework does not automatically retry it on the next leader.
     */
    private static final Failure MACHINE_FAILED = ReplyCallbackFactory.failure(
            Failure.Kind.REFUSED_TRANSFER, "the leader's state machine has failed during the call; see its log");

    /**
     * The components that decide whether the state machine may handle the next batch of calls, and what work it may do
     * in that batch.
     */
    public record Conditions(
            EffectEnablementPolicy beginPolicy,
            GroupDeletionFence deletionFence,
            EffectMemoryLimits limits,
            EffectStatusReporter report,
            Supplier<CompatibilityVersion> requiredVersion,
            StateMachineLivenessProbe probe,
            Supplier<List<Member>> members) {}

    private final DecidingStateMachine<C, R> machine;
    private final Codec<C> commands;
    private final Conditions conditions;
    private final RunningCommandTracker tracker;
    private final EffectEntryProposer proposals;
    private final MemberTiming timing;
    private final EffectThread worker;
    private final Consumer<Throwable> stop;
    private final PendingLeaderCallQueue<R> calls;
    private final LeaderWakeUpScheduler wakeUps;

    /**
     * True while a batch of calls is being prepared or handled, or its command is in flight. Only one batch is
     * processed at a time.
     */
    private final AtomicBoolean busy = new AtomicBoolean();

    /**
     * One callback for each leadership transfer that is in progress. While the list is not empty, the state machine
     * starts no background work.
     */
    private final List<Runnable> holds = new CopyOnWriteArrayList<>();

    /**
     * Whether the state machine must run another batch, because new work may have arrived since its last batch started.
     */
    private volatile boolean wanted;

    /**
     * Whether the state machine was not allowed to do all of its work in its last batch. This happens if the group is
     * at a memory limit, is being deleted, or is handing over its leadership. It also happens in a restored copy of a
     * group, until an operator enables its events, messages and timers.
     */
    private volatile boolean restricted;

    /**
     * The latest term in which this member, as leader, has caught up by applying all entries of earlier terms. A new
     * leader must not handle calls until it has caught up, because its state would be stale.
     */
    private volatile long readyTerm;

    private volatile long awaitsTasksUntilNanos;
    private volatile @Nullable Supplier<CompletableFuture<Boolean>> turnGate;

    public DecidingStateMachineRunner(
            DecidingStateMachine<C, R> machine,
            MemberConfiguration<C, R, ?> settings,
            Conditions conditions,
            RunningCommandTracker tracker,
            EffectEntryProposer proposals,
            EffectThread worker,
            Executor blockingExecutor,
            Consumer<Throwable> stop) {
        this.machine = machine;
        this.conditions = conditions;
        this.tracker = tracker;
        this.proposals = proposals;
        this.worker = worker;
        this.stop = stop;
        commands = settings.commands;
        timing = proposals.timing();
        awaitsTasksUntilNanos = timing.nanoTime();
        calls = new PendingLeaderCallQueue<>(timing, worker, settings.maxTotalPendingBytes());
        wakeUps = new LeaderWakeUpScheduler(timing, worker);
        machine.setEnvironment(
                new StateMachineMemberAdapter(settings, timing::nanoTime, worker, blockingExecutor, this::wake));
    }

    @Override
    public void submit(StateMachineCallTask<R> call, long deadlineNanos, Reply<R> reply) {
        Failure refusal = calls.add(new PendingLeaderCallQueue.Waiting<>(call, deadlineNanos, reply));
        if (refusal == null) {
            wake();
        } else {
            reply.failed(refusal);
        }
    }

    @Override
    public void hold(Runnable onHeld) {
        holds.add(onHeld);
        wake();
    }

    @Override
    public void release(Runnable onHeld) {
        holds.remove(onHeld);
        worker.schedule(this::wake, 0);
    }

    @Override
    public boolean finishTasks() {
        // The hold must outlast both the backoff of a retried request and the transfer itself.
        long holdNanos = 2 * timing.electionNanos() + TimeUnit.SECONDS.toNanos(1);
        boolean finished = !(machine instanceof EntityShardHooks shard) || shard.finishTasks(holdNanos);
        if (!finished) {
            awaitsTasksUntilNanos = timing.nanoTime() + holdNanos;
        }
        return finished;
    }

    @Override
    public void resumeTasks() {
        if (machine instanceof EntityShardHooks shard) {
            shard.resumeTasks();
        }
    }

    @Override
    public boolean awaitsTasks() {
        return awaitsTasksUntilNanos - timing.nanoTime() > 0;
    }

    public void onLeader(long leader, long term) {
        boolean leads = leader == proposals.node().id() && !proposals.node().hasStopped();
        machine.onLeadership(leads ? term : 0);
        calls.setTerm(
                leads ? term : 0,
                new Failure(Failure.Kind.NOT_LEADER, leader, "leadership was lost before the call was logged"));
        if (leads) {
            worker.schedule(this::wake, 0);
        }
    }

    /**
     * Runs the state machine again if received messages are waiting, or if its last batch of work was restricted, for
     * example by a memory limit. Called whenever the group receives a message, and whenever its pending events,
     * messages or timers change.
     */
    public void onChange() {
        if (restricted || machine.receivedBytes() > 0) {
            wake();
        }
    }

    /** If a slow call is occupying the state machine, returns a hash of that call's request. Otherwise returns 0. */
    public long slowCall() {
        return calls.slowCall();
    }

    public void close() {
        machine.onLeadership(0);
        calls.setTerm(0, proposals.node().notRunning());
    }

    /**
     * Fails the call that the state machine is still running, if any. Called after the member has stopped. The failure
     * is not retryable, because the call itself may have stopped the member, for example with {@code System.exit}. A
     * retry could then stop another member too.
     */
    public void refuseUnfinishedCall() {
        calls.failRunning(
                ReplyCallbackFactory.refused(
                        "the call had not returned when its leader stopped, and may be the cause, so it is not repeated at another member"));
    }

    /**
     * Makes each turn wait for the future that {@code gate} returns, and handle only the calls that arrived before it was
     * requested. If the result is false, the turn is held and handles no calls. A null gate ends the waiting.
     */
    public void setTurnGate(@Nullable Supplier<CompletableFuture<Boolean>> gate) {
        turnGate = gate;
    }

    public boolean hasWaitingCalls() {
        return !calls.isEmpty();
    }

    public void wake() {
        wanted = true;
        long term = calls.term();
        if (term == 0 || busy.get() || !busy.compareAndSet(false, true)) {
            return;
        }
        long deadlineNanos = timing.requestDeadlineNanos();
        Reply<Long> onApplier = ReplyCallbackFactory.of(
                index -> {
                    readyTerm = term;
                    turn();
                },
                failure -> pause());
        try {
            if (isReady(term)) {
                proposals.node().readAt(0, deadlineNanos, onApplier);
            } else {
                conditions.beginPolicy.beforeCommand(
                        CompatibilityVersion.NONE,
                        deadlineNanos,
                        onApplier,
                        () -> proposals
                                .clock()
                                .stamp(
                                        deadlineNanos,
                                        onApplier,
                                        checked -> proposals.catchUp(deadlineNanos, onApplier)));
            }
        } catch (RuntimeException | Error e) {
            // Stop the member, which would otherwise stay the leader without ever handling another call.
            stop.accept(e);
        }
    }

    private boolean isReady(long term) {
        return term != 0 && term == readyTerm && proposals.clock().isChecked();
    }

    private void pause() {
        readyTerm = 0;
        wanted = true;
        worker.schedule(this::rest, timing.tickNanos());
    }

    private void rest() {
        busy.set(false);
        if (wanted || !calls.isEmpty()) {
            wake();
        }
    }

    private void turn() {
        long term = calls.term();
        Supplier<CompletableFuture<Boolean>> gate = turnGate;
        if (gate == null) {
            turn(term, Integer.MAX_VALUE, true);
            return;
        }
        int waitingCalls = calls.size();
        var unused = gate.get()
                .thenAccept(mayServe -> {
                    Reply<Long> onApplier =
                            ReplyCallbackFactory.of(index -> turn(term, waitingCalls, mayServe), failure -> pause());
                    proposals.node().readAt(0, timing.requestDeadlineNanos(), onApplier);
                })
                .whenComplete((done, error) -> {
                    if (error != null) {
                        stop.accept(error);
                    }
                });
    }

    private void turn(long term, int maxCalls, boolean mayServe) {
        try {
            wanted = false;
            if (term != calls.term() || !isReady(term)) {
                wanted = true;
                rest();
            } else if (!maybePropose(new Turn(term, maxCalls, mayServe))) {
                rest();
            }
        } catch (RuntimeException | Error e) {
            calls.failRunning(MACHINE_FAILED);
            stop.accept(e);
        }
    }

    private boolean maybePropose(Turn turn) {
        boolean polls = turn.closed || turn.isHeld() || turn.roomBytes == 0 || turn.receivedTooMuch;
        restricted = polls || turn.awaitsRelease();
        if (polls) {
            // The state machine's work was restricted, for example by a memory limit, so run it again after an election
            // timeout. The restriction may end without any change in this group, and nothing else would then wake the
            // state machine.
            wakeUps.ringIn(timing.electionNanos(), this::wake);
        }
        if (turn.closed) {
            calls.failWaiting(GroupDeletionFence.REFUSAL);
            if (conditions.deletionFence.isComplete()) {
                return false;
            }
        }
        Optional<C> command = tracker.asApply(() -> CallbackDispatcher.withoutWaits(() -> machine.decide(turn)));
        List<PendingLeaderCallQueue.Answered<R>> answers = calls.endTurn(turn.term);
        if (answers == null || (command.isEmpty() && answers.isEmpty())) {
            turn.handovers.forEach(Runnable::run);
            return false;
        }
        Check.that(command.isPresent(), "calls were answered without a command");
        byte[] data = CoracleLogFormat.INSTANCE.wrap(commands.encode(command.orElseThrow()));
        long deadlineNanos = turn.deadlineNanos();
        Reply<@Nullable Object> reply = ReplyCallbackFactory.<@Nullable Object>of(
                applied -> onApplied(turn, answers), failure -> onFailure(answers, failure));
        conditions.beginPolicy.beforeCommand(
                CompatibilityVersion.NONE, deadlineNanos, reply, () -> proposals.propose(data, deadlineNanos, reply));
        return true;
    }

    private void onApplied(Turn turn, List<PendingLeaderCallQueue.Answered<R>> answers) {
        try {
            turn.handovers.forEach(Runnable::run);
            // Send the responses without the usual watchdog that detects blocked callbacks. The watchdog is not needed,
            // because no application callbacks run here. It also uses a real thread, which would interfere with a
            // simulation.
            FlushBatcher.runUnwatched(
                    answers.size(),
                    () -> answers.forEach(each -> each.call().reply().done(each.answer())));
        } finally {
            turn();
        }
    }

    private void onFailure(List<PendingLeaderCallQueue.Answered<R>> answers, Failure failure) {
        pause();
        Failure told = failure.kind() == Failure.Kind.COMMAND_REFUSED
                ? ReplyCallbackFactory.failure(Failure.Kind.LOST, failure.text())
                : failure;
        answers.forEach(each -> each.call().reply().failed(told));
    }

    private final class Turn implements DecidingStateMachine.Turn<C, R> {
        private final long term;
        private final TurnTimeLimit timeLimit = new TurnTimeLimit(timing.clock());
        private final List<Runnable> handovers = List.copyOf(holds);
        private final Instant now = Instant.ofEpochMilli(proposals.nowMillis());
        private final int level = proposals.logged().get().level();
        private final boolean closed = conditions.deletionFence.refusesCommands();
        private final long roomBytes = conditions.limits.backlog.roomBytes();
        private final boolean receivedTooMuch = conditions.limits.received.isFull();

        /** The longest remaining timeout among the calls in this batch. */
        private long patienceNanos;

        private final boolean mayServe;
        private int remainingCalls;

        Turn(long term, int maxCalls, boolean mayServe) {
            this.term = term;
            this.mayServe = mayServe;
            remainingCalls = mayServe ? maxCalls : 0;
        }

        private PendingLeaderCallQueue.@Nullable Waiting<R> beginCall() {
            return closed || remainingCalls-- <= 0 ? null : calls.begin(term);
        }

        long deadlineNanos() {
            return timing.nanoTime() + Math.max(patienceNanos, timing.requestNanos());
        }

        @Override
        public Optional<DecidingStateMachine.Call<C, R>> nextCall() {
            for (PendingLeaderCallQueue.Waiting<R> next = beginCall(); next != null; next = beginCall()) {
                patienceNanos = Math.max(patienceNanos, next.deadlineNanos() - timeLimit.beginNanos);
                try {
                    return Optional.of(new Call(
                            this,
                            next,
                            ApplicationCodeInvoker.call(
                                    commands::decode, next.task().request())));
                } catch (ApplicationCodeInvoker.FailedException e) {
                    calls.refuse(next, ReplyCallbackFactory.refused("the call cannot be decoded: " + e.getMessage()));
                }
            }
            return Optional.empty();
        }

        @Override
        public long term() {
            return term;
        }

        @Override
        public long source() {
            return conditions.beginPolicy.identity();
        }

        @Override
        public Instant now() {
            return now;
        }

        @Override
        public int requiredApplicationVersion() {
            return conditions.requiredVersion.get().application();
        }

        @Override
        public int requiredLevel() {
            return level;
        }

        @Override
        public boolean isOver() {
            return timeLimit.isReached() || calls.term() != term;
        }

        @Override
        public long elapsedNanos() {
            return timeLimit.elapsedNanos();
        }

        @Override
        public boolean isHeld() {
            return conditions.report.isCopyHeld() || !handovers.isEmpty() || !mayServe;
        }

        @Override
        public boolean awaitsRelease() {
            return conditions.report.awaitsRelease();
        }

        @Override
        public long roomBytes() {
            return roomBytes;
        }

        @Override
        public boolean hasReceivedTooMuch() {
            return receivedTooMuch;
        }

        @Override
        public double respondingPart() {
            return conditions.probe.respondingPart(term);
        }

        @Override
        public long memberId() {
            return proposals.node().id();
        }

        @Override
        public List<Long> otherVoters() {
            return conditions.members.get().stream()
                    .filter(member -> member.role() != Member.Role.LEARNER && member.id() != memberId())
                    .map(Member::id)
                    .sorted()
                    .toList();
        }

        @Override
        public void transferLeadership(long voter) {
            Objects.requireNonNull(proposals.node().get())
                    .transferLeadership(
                            voter, timing.nanoTime() + timing.electionNanos(), ReplyCallbackFactory.ignored());
        }

        @Override
        public void deferCalls(String reason) {
            calls.failWaiting(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, reason));
        }

        @Override
        public void wakeAt(Instant time) {
            wakeUps.ringAt(time.toEpochMilli(), now.toEpochMilli(), DecidingStateMachineRunner.this::wake);
        }
    }

    private final class Call implements DecidingStateMachine.Call<C, R> {
        private final Turn turn;
        private final PendingLeaderCallQueue.Waiting<R> waiting;
        private final C request;

        Call(Turn turn, PendingLeaderCallQueue.Waiting<R> waiting, C request) {
            this.turn = turn;
            this.waiting = waiting;
            this.request = request;
        }

        @Override
        public C request() {
            return request;
        }

        @Override
        public boolean isAdministration() {
            return waiting.task().mode() == DecidingStateMachine.Mode.ADMINISTRATION;
        }

        @Override
        public void answer(R answer) {
            calls.answer(waiting, answer, turn.term);
        }

        @Override
        public void defer(String reason) {
            calls.refuse(waiting, ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, reason));
        }

        @Override
        public void refuseAsFull() {
            EffectMemoryLimits limits = conditions.limits;
            calls.refuse(waiting, conditions.report.overloaded(turn.roomBytes == 0 ? limits.backlog : limits.received));
        }
    }
}
