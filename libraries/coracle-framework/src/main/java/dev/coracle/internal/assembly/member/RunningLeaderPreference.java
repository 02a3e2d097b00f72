package dev.coracle.internal.assembly.member;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.ApplicationState;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.management.membership.MembershipProtocol;
import dev.coracle.internal.requests.command.QueryRunner;
import dev.coracle.internal.requests.effects.DecidingStateMachineRunner;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the leadership while this process's application is starting or stopping. If no running voter can take
 * over, this member keeps serving, and tries again after each election timeout. It also tries before each turn and query
 * of a deciding state machine, which could otherwise use uninitialized or closed services. Thread-safe.
 */
final class RunningLeaderPreference implements ApplicationState.Listener {
    private static final int MIN_BACKOFF_TIMEOUTS = 4;
    private static final int MAX_BACKOFF_TIMEOUTS = 64;

    private record Backoff(int timeouts, long endNanos) {}

    private final ApplicationState application;
    private final Supplier<@Nullable LeaderTaskContext> context;
    private final Supplier<MembershipProtocol> protocol;
    private final @Nullable DecidingStateMachineRunner<?, ?> decisions;
    private final QueryRunner<?, ?> queries;
    private final MemberResources resources;
    private final MemberTiming timing;

    /**
     * The backoff of each voter that was offered the leadership. It also follows a successful transfer, because a voter
     * with a fault may hand the leadership back.
     */
    private final Map<Long, Backoff> backoffs = new ConcurrentHashMap<>();

    private final AtomicReference<CompletableFuture<?>> lastAttempt =
            new AtomicReference<>(CompletableFuture.completedFuture(VoidResult.DONE));
    private final AtomicBoolean retryScheduled = new AtomicBoolean();

    /** Whether the application has been starting or stopping since this member last rebalanced. */
    private final AtomicBoolean needsRebalance;

    /** The term in which this member leads, or 0. */
    private volatile long leadingTerm;

    /** The latest term in which all voters were probed. */
    private volatile long probedTerm;

    /** The term of the last gated turn if that turn was held, and otherwise 0. */
    private volatile long heldTerm;

    /** The latest term in which a query was told to wait for a successor. */
    private volatile long deferredQueryTerm;

    /** Whether each turn waits for an attempt. This is false during a shutdown's first attempt, which lets tasks finish. */
    private volatile boolean gatesTurns;

    RunningLeaderPreference(
            ApplicationState application,
            Supplier<@Nullable LeaderTaskContext> context,
            Supplier<MembershipProtocol> protocol,
            @Nullable DecidingStateMachineRunner<?, ?> decisions,
            QueryRunner<?, ?> queries,
            MemberResources resources) {
        this.application = application;
        this.context = context;
        this.protocol = protocol;
        this.decisions = decisions;
        this.queries = queries;
        this.resources = resources;
        timing = resources.timing;
        needsRebalance = new AtomicBoolean(!application.isRunning());
    }

    /** Called before the state machine learns of the change, with the term in which this member leads, or 0. */
    void onLeadership(long term) {
        leadingTerm = term;
        if (term != 0 && !application.isRunning()) {
            updateTurnGate();
            resources.timer.schedule(this::attemptInBackground, 0);
        }
    }

    @Override
    public CompletableFuture<?> onApplicationState() {
        if (!application.isRunning()) {
            needsRebalance.set(true);
        } else {
            updateTurnGate();
            if (!needsRebalance.get()) {
                return CompletableFuture.completedFuture(VoidResult.DONE);
            }
        }
        backoffs.clear();
        LeaderTaskContext local = context.get();
        if (local != null) {
            local.successors().reset();
        }
        probedTerm = 0;
        // A shutdown waits for only this attempt, so give slow voters more time.
        return enqueueAttempt(2 * timing.electionNanos(), false).thenRun(this::updateTurnGate);
    }

    private synchronized void updateTurnGate() {
        if (decisions != null) {
            gatesTurns = !application.isRunning();
            decisions.setTurnGate(gatesTurns ? () -> admitTurn(decisions) : null);
            queries.setGate(gatesTurns ? () -> admitQuery(decisions) : null);
        }
    }

    /**
     * Holds the turns while a successor waits for the running tasks, so that only their outcomes are committed. Waiting
     * requests take precedence over the tasks, but only after one held turn has recorded that the handover is no crash.
     */
    private CompletableFuture<Boolean> admitTurn(DecidingStateMachineRunner<?, ?> runner) {
        long term = leadingTerm;
        boolean interruptsTasks = heldTerm == term && (runner.hasWaitingCalls() || deferredQueryTerm == term);
        return enqueueAttempt(timing.electionNanos(), interruptsTasks).thenApply(mayServe -> {
            heldTerm = mayServe ? 0 : term;
            return mayServe;
        });
    }

    /** Admits a query unless there is a successor. Queries probe concurrently, and leave the handover to a turn. */
    private CompletableFuture<Boolean> admitQuery(DecidingStateMachineRunner<?, ?> runner) {
        long term = leadingTerm;
        LeaderTaskContext local = context.get();
        if (local == null || term == 0) {
            return CompletableFuture.completedFuture(false);
        }
        return candidates(local, term)
                .thenCompose(voters -> local.successors().findUnlessBackingOff(local, voters, timing.electionNanos()))
                .thenApply(successor -> {
                    if (successor != RawNode.NONE) {
                        deferredQueryTerm = term;
                        runner.wake();
                    }
                    return successor == RawNode.NONE;
                });
    }

    private void attemptInBackground() {
        var unused = enqueueAttempt(timing.electionNanos() / 2, false);
    }

    /** The result is false if a successor is waiting for this member's tasks. */
    private CompletableFuture<Boolean> enqueueAttempt(long probeNanos, boolean interruptsTasks) {
        CompletableFuture<Boolean> finished = new CompletableFuture<>();
        var unused = lastAttempt
                .getAndSet(finished)
                .thenRun(() -> new Attempt(leadingTerm, probeNanos, interruptsTasks, finished).start());
        return finished;
    }

    /** Returns the voters to probe. After a term's first attempt, omits unreachable ones, which would delay every request. */
    private CompletableFuture<List<Long>> candidates(LeaderTaskContext local, long term) {
        List<Long> voters = local.node().view().configuration().voters().stream()
                .filter(voter -> voter != local.node().id() && !isBackingOff(voter))
                .toList();
        if (probedTerm != term) {
            return CompletableFuture.completedFuture(voters);
        }
        CompletableFuture<List<Long>> reachable = new CompletableFuture<>();
        Reply<NodeStatus> reply = ReplyCallbackFactory.of(
                status -> reachable.complete(voters.stream()
                        .filter(voter -> LeaderTaskContext.isReplicating(status, voter))
                        .toList()),
                failure -> reachable.complete(voters));
        local.node().status(timing.nanoTime() + timing.electionNanos(), reply);
        return reachable;
    }

    private boolean isBackingOff(long voter) {
        Backoff backoff = backoffs.get(voter);
        return backoff != null && backoff.endNanos - timing.nanoTime() > 0;
    }

    private void backOff(long voter) {
        Backoff last = backoffs.get(voter);
        int timeouts = last == null ? MIN_BACKOFF_TIMEOUTS : Math.min(2 * last.timeouts, MAX_BACKOFF_TIMEOUTS);
        backoffs.put(voter, new Backoff(timeouts, timing.nanoTime() + timeouts * timing.electionNanos()));
    }

    /** Offers the leadership of one term to each running voter at most once. */
    private final class Attempt {
        private final long term;
        private final long probeNanos;
        private final boolean interruptsTasks;
        private final CompletableFuture<Boolean> finished;

        /** How much longer this attempt may wait for transfers that others have started. */
        private long conflictNanos = 2 * timing.electionNanos();

        Attempt(long term, long probeNanos, boolean interruptsTasks, CompletableFuture<Boolean> finished) {
            this.term = term;
            this.probeNanos = probeNanos;
            this.interruptsTasks = interruptsTasks;
            this.finished = finished;
        }

        private boolean isNeeded() {
            return term != 0 && term == leadingTerm && !application.isRunning() && !resources.timer.isClosed();
        }

        void start() {
            LeaderTaskContext local = context.get();
            if (local == null || !isNeeded()) {
                finish();
                return;
            }
            var unused = candidates(local, term).thenAccept(voters -> offer(local, voters));
        }

        private void offer(LeaderTaskContext local, List<Long> voters) {
            var unused = local.successors()
                    .findUnlessBackingOff(local, voters, probeNanos)
                    .thenAccept(successor -> {
                        if (!voters.isEmpty()) {
                            probedTerm = term;
                        }
                        if (successor == RawNode.NONE || !isNeeded()) {
                            finish();
                        } else if (local.finishTasks() || interruptsTasks) {
                            transfer(local, successor, voters);
                        } else if (gatesTurns) {
                            // The tasks need turns to commit their outcomes. A later attempt hands over.
                            finish(false);
                        } else {
                            // Choose again afterward, because the successor may stop in the meantime.
                            local.afterTasks(
                                    probeNanos,
                                    ReplyCallbackFactory.of(done -> {}, failure -> finish()),
                                    deadlineNanos -> offer(local, voters));
                        }
                    });
        }

        private void transfer(LeaderTaskContext local, long successor, List<Long> voters) {
            Reply<Long> reply = ReplyCallbackFactory.of(
                    leader -> {
                        resources.log.event(
                                "{} has handed over to {}, because its application is starting or stopping",
                                MemberIds.nameOf(local.node().id()),
                                MemberIds.nameOf(leader));
                        backOff(successor);
                        finish();
                    },
                    failure -> {
                        if (failure.kind() == Failure.Kind.TRANSFERRING && conflictNanos > 0) {
                            // Another transfer is in progress and may fail. The successor has not declined.
                            conflictNanos -= timing.tickNanos();
                            resources.timer.schedule(() -> offer(local, voters), timing.tickNanos());
                            return;
                        }
                        backOff(successor);
                        offer(
                                local,
                                voters.stream()
                                        .filter(voter -> voter != successor)
                                        .toList());
                    });
            long deadlineNanos = timing.nanoTime() + 2 * timing.electionNanos();
            if (gatesTurns) {
                // An orderly pause would need a turn, which waits for this attempt.
                local.node().transferLeadership(successor, deadlineNanos, reply);
            } else {
                local.transferTo(successor, deadlineNanos, reply);
            }
        }

        private void finish() {
            finish(true);
        }

        private void finish(boolean mayServe) {
            if (application.isRunning() && needsRebalance.getAndSet(false) && context.get() != null) {
                resources.worker.execute(() -> protocol.get().applicationStarted());
            }
            if (isNeeded() && !retryScheduled.getAndSet(true)) {
                resources.timer.schedule(
                        () -> {
                            retryScheduled.set(false);
                            attemptInBackground();
                        },
                        timing.electionNanos());
            }
            finished.complete(mayServe);
        }
    }
}
