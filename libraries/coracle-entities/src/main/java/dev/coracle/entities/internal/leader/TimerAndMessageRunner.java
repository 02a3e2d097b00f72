package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.format.WorkCause;
import dev.coracle.entities.internal.rule.CommandChangeBuffer;
import dev.coracle.entities.internal.rule.EntityHandlerRunner;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs a shard's pending timers and messages, and adds their changes to the leader's next log entry (the batch). The
 * same batch also removes each timer or message that ran, so each takes effect exactly once. If a message's command is
 * refused, its changes are discarded, and the batch sends the compensating command, if any, to the sender.
 */
record TimerAndMessageRunner(
        DecidingStateMachine.Turn<?, ?> turn,
        UncommittedBatchState batch,
        TimerAndMessageQueue jobs,
        EntityHandlerRunner<?> handlers,
        SuspectedPoisonJobTracker suspects,
        PausedCommandFilter paused,
        JobQueueScanCursors cursors,
        DroppedMessageLog dropped) {
    /** The outcome of trying to run a timer or message. */
    private enum Outcome {
        FINISHED,
        /** The shard has no capacity for the events and messages that the timer or message would produce. */
        NO_CAPACITY,
        /** The timer or message needs a service that the host is still creating. */
        AWAITS_SERVICE
    }

    /**
     * Handles the crash marker. Before a leader runs a timer or message that might crash it, the leader records that
     * item in the marker. If this leader wrote the marker, this method runs the item. If an earlier leader wrote it,
     * that leader may have crashed while running the item, so the item is set aside as a suspect.
     *
     * @return true if the item is suspected of causing a crash, in which case nothing else may run in this batch
     */
    boolean resolveMark() {
        ShardCountersAndCursors.Mark mark = batch.mark;
        batch.mark = null;
        PendingTimerOrMessage job = mark == null ? null : jobs.at(mark.row());
        if (mark == null || job == null || job.id() != mark.id() || isOrphan(job)) {
            return false;
        }
        if (mark.term() != turn.term()) {
            jobs.parkAsSuspect(job);
            if (job.isSuspect()) {
                paused.pause(job.commandClass(), ShardCountersAndCursors.Suspicion.PAUSED_AUTOMATICALLY);
            }
            return true;
        }
        if (job.dueMillis() > batch.nowMillis || paused.includes(job)) {
            return false;
        }
        boolean isFinished = maybeRun(job) == Outcome.FINISHED;
        suspects.onReturned(job, isFinished);
        if (job.isSuspect() && !isFinished) {
            jobs.park(job, "the shard had no capacity for its events or messages, or a service was not ready");
        }
        if (job.isSuspect() && job.isForced()) {
            paused.endAutomaticPause(job.commandClass());
        }
        return job.isSuspect();
    }

    /**
     * Returns the first timer or message that is suspected of crashing a leader, or null. It must be retried before any
     * others run, since they could trigger the same bug.
     */
    @Nullable
    PendingTimerOrMessage firstSuspect() {
        for (PendingTimerOrMessage.Lane lane :
                new PendingTimerOrMessage.Lane[] {PendingTimerOrMessage.Lane.RETRIES, PendingTimerOrMessage.Lane.PAUSED
                }) {
            PendingTimerOrMessage job = jobs.first(lane);
            if (job != null && job.isSuspect()) {
                if (!paused.includes(job) && !isOrphan(job)) {
                    return job;
                }
                // This timer or message is suspected of crashing a leader, but cannot run because it is paused or its
                // entity was deleted. Take it out of the queue now, because other shards must wait while a suspect is
                // first in the retry queue.
                step(lane);
            }
        }
        return null;
    }

    /**
     * Handles the first timer or message in the given queue. Returns true if the caller may continue with the queue's
     * next item before it proposes the current batch of changes.
     */
    boolean step(PendingTimerOrMessage.Lane lane) {
        PendingTimerOrMessage job = jobs.first(lane);
        if (job == null) {
            return false;
        }
        Letter letter = job.letter();
        if (isOrphan(job)) {
            jobs.remove(job);
        } else if (lane == PendingTimerOrMessage.Lane.INBOX
                && letter != null
                && letter.reason() == null
                && batch.blockedMessages.exists(job.key())) {
            jobs.remove(job);
            batch.blockedMessages.append(letter);
        } else if (paused.includes(job)) {
            jobs.parkAsPaused(job);
        } else if (job.isSuspect()) {
            return false;
        } else if (suspects.needsMark(job)) {
            mark(job);
            return false;
        } else {
            return runOrSkip(job, lane);
        }
        return true;
    }

    /**
     * Runs a timer or message, or skips it if it cannot run now. Returns false if it can be neither run nor skipped,
     * and so blocks its queue.
     */
    private boolean runOrSkip(PendingTimerOrMessage job, PendingTimerOrMessage.Lane lane) {
        Outcome outcome = maybeRun(job);
        boolean isInInbox = lane == PendingTimerOrMessage.Lane.INBOX;
        // If the shard has no capacity for a message's output, leave the message in the inbox. The inbox then fills up,
        // which slows the senders down.
        if (outcome == Outcome.NO_CAPACITY && (isInInbox || !cursors.isOutage)) {
            return false;
        }
        if (outcome != Outcome.FINISHED && isInInbox) {
            jobs.remove(job);
            batch.blockedMessages.setAside(Objects.requireNonNull(job.letter()));
        } else if (outcome != Outcome.FINISHED) {
            jobs.skipFirst(lane);
        }
        return true;
    }

    /**
     * Writes a crash marker into the current batch. The marker announces that the given timer or message will run first
     * in the next batch. If the leader then crashes, its successor knows which item was running. Does nothing if the
     * batch already has a marker.
     */
    void mark(PendingTimerOrMessage job) {
        if (batch.mark == null) {
            batch.mark = new ShardCountersAndCursors.Mark(
                    turn.term(),
                    job.row(),
                    job.id(),
                    new ShardCountersAndCursors.Suspicion(job.commandClass(), job.endedLeaders() + 1, batch.nowMillis));
        }
    }

    private boolean isOrphan(PendingTimerOrMessage job) {
        byte[] timerRow = job.timerRow();
        return timerRow != null && !batch.timers.hasOwner(timerRow);
    }

    private Outcome maybeRun(PendingTimerOrMessage job) {
        CommandChangeBuffer changes = new CommandChangeBuffer(batch);
        RequestFailureReason problem = handlers.run(
                        new EntityHandlerRunner.Order(
                                job.key(),
                                job.command(),
                                false,
                                false,
                                job.refundReason(),
                                turn::requiredApplicationVersion,
                                () -> causeOf(job)),
                        changes)
                .problem();
        Class<?> service = changes.scope.awaitedService();
        if (service != null) {
            cursors.awaitedServices.add(service);
            return Outcome.AWAITS_SERVICE;
        }
        if (problem == null && !MessageFanOutLimit.maybeExtend(job, changes.outgoing(), batch)) {
            jobs.park(job, MessageFanOutLimit.TOO_MANY);
        } else if (problem == null) {
            if (!changes.fitsBatch() || !OutboxCapacityChecker.exists(changes.outgoing(), job.letter() != null, turn)) {
                return Outcome.NO_CAPACITY;
            }
            // Remove the timer before committing its changes, which may schedule a new timer with the same name.
            jobs.remove(job);
            changes.commit();
        } else if (problem.isRefusal() && job.refundReason() == null) {
            return maybeRefuse(job, problem) ? Outcome.FINISHED : Outcome.NO_CAPACITY;
        } else {
            jobs.park(job, problem.toString());
        }
        return Outcome.FINISHED;
    }

    /** Returns null for a message without a cause. */
    private @Nullable WorkCause causeOf(PendingTimerOrMessage job) {
        Letter letter = job.letter();
        if (letter != null) {
            return letter.cause() == null ? null : WorkCause.ofMessage(handlers.ownShards, letter, letter.cause());
        }
        byte[] row = Objects.requireNonNull(job.timerRow());
        return WorkCause.ofTimer(
                handlers.ownShards,
                job.key(),
                RowKeys.nameOfTimer(row),
                batch.causeOf(row, Objects.requireNonNull(job.timer())));
    }

    private boolean maybeRefuse(PendingTimerOrMessage job, RequestFailureReason reason) {
        Optional<Batch.Send> refund =
                Optional.ofNullable(job.letter()).flatMap(letter -> handlers.refundOf(letter, reason));
        if (refund.isPresent() && turn.roomBytes() == 0) {
            return false;
        }
        jobs.remove(job);
        refund.ifPresent(batch.outgoing::add);
        Letter letter = job.letter();
        if (letter == null) {
            dropped.addTimer(job.key(), job.commandClass(), reason, batch.nowMillis);
        } else if (refund.isEmpty()) {
            dropped.add(letter, job.commandClass(), reason, batch.nowMillis);
        }
        return true;
    }
}
