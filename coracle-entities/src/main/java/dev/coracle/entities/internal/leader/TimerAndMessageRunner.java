package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.Problem;
import dev.coracle.entities.internal.format.Progress;
import dev.coracle.entities.internal.rule.CommandChangeBuffer;
import dev.coracle.entities.internal.rule.EntityHandlerRunner;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs the timers and messages of one batch. Each is removed in the same batch that contains its command's changes, or
 * its compensating command if it was refused, so it takes effect exactly once.
 */
record TimerAndMessageRunner(
        DecidingStateMachine.Turn<?, ?> turn,
        UncommittedBatchState batch,
        TimerAndMessageQueue jobs,
        EntityHandlerRunner<?> rules,
        PoisonJobSuspectTracker suspects,
        PausedCommandClasses paused,
        boolean isOutage) {
    /**
     * Handles the crash marker, which names the timer or message that a leader was about to run. If this leader set the
     * marker, the item is run now. If an earlier leader set it and did not finish, the item is set aside as suspected
     * of causing a crash.
     *
     * @return true if the item is suspected of causing a crash, in which case nothing else may run in this batch
     */
    boolean resolveMark() {
        Progress.Mark mark = batch.mark;
        batch.mark = null;
        TimerOrMessageJob job = mark == null ? null : jobs.at(mark.row());
        if (mark == null || job == null || job.id() != mark.id() || isOrphan(job)) {
            return false;
        }
        if (mark.term() != turn.term()) {
            jobs.parkAsSuspect(job);
            if (job.isSuspect()) {
                paused.pause(job.commandClass(), Progress.Suspicion.PAUSED_AUTOMATICALLY);
            }
            return true;
        }
        if (job.dueMillis() > batch.nowMillis || paused.includes(job)) {
            return false;
        }
        boolean isFinished = maybeRun(job);
        suspects.onReturned(job, isFinished);
        if (job.isSuspect() && !isFinished) {
            jobs.park(job, "the shard had no capacity for its events or messages");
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
    TimerOrMessageJob firstSuspect() {
        for (TimerOrMessageJob.Lane lane :
                new TimerOrMessageJob.Lane[] {TimerOrMessageJob.Lane.RETRIES, TimerOrMessageJob.Lane.PAUSED}) {
            TimerOrMessageJob job = jobs.first(lane);
            if (job != null && job.isSuspect()) {
                if (!paused.includes(job) && !isOrphan(job)) {
                    return job;
                }
                // This suspected item is paused or its entity was deleted. Set it aside or remove it now, because other
                // shards wait for as long as it is first in the retry queue.
                step(lane);
            }
        }
        return null;
    }

    /**
     * Handles the first timer or message in the given queue, and returns whether more items of that queue can be
     * handled in this batch.
     */
    boolean step(TimerOrMessageJob.Lane lane) {
        TimerOrMessageJob job = jobs.first(lane);
        if (job == null) {
            return false;
        }
        Letter letter = job.letter();
        if (isOrphan(job)) {
            jobs.remove(job);
        } else if (lane == TimerOrMessageJob.Lane.INBOX
                && letter != null
                && letter.reason() == null
                && batch.lines.exists(job.key())) {
            jobs.remove(job);
            batch.lines.append(letter);
        } else if (paused.includes(job)) {
            jobs.parkAsPaused(job, turn.requiredLevel());
        } else if (job.isSuspect()) {
            return false;
        } else if (suspects.needsMark(job)) {
            mark(job);
            return false;
        } else if (!maybeRun(job)) {
            // Never skip a message in the inbox. It must stay there, because the inbox's size is what applies
            // backpressure to the senders.
            if (!isOutage || lane == TimerOrMessageJob.Lane.INBOX) {
                return false;
            }
            jobs.skipFirst(lane);
        }
        return true;
    }

    /**
     * Records in the batch that this timer or message will run first in the next batch, so that a crash can be
     * attributed to it. Does nothing if another item is already recorded.
     */
    void mark(TimerOrMessageJob job) {
        if (batch.mark == null) {
            batch.mark = new Progress.Mark(
                    turn.term(),
                    job.row(),
                    job.id(),
                    new Progress.Suspicion(job.commandClass(), job.endedLeaders() + 1, batch.nowMillis));
        }
    }

    private boolean isOrphan(TimerOrMessageJob job) {
        byte[] timerRow = job.timerRow();
        return timerRow != null && !batch.timers.hasOwner(timerRow);
    }

    /**
     * Runs a timer or message. Returns false if it remains pending, because the shard has no capacity for the events
     * and messages that it produces.
     */
    private boolean maybeRun(TimerOrMessageJob job) {
        CommandChangeBuffer draft = new CommandChangeBuffer(batch);
        Problem problem = rules.run(
                        new EntityHandlerRunner.Order(
                                job.key(),
                                job.command(),
                                null,
                                false,
                                job.refundReason(),
                                turn::requiredApplicationVersion),
                        draft)
                .problem();
        if (problem == null && !MessageFanOutLimit.maybeExtend(job, draft.outgoing(), batch)) {
            jobs.park(job, MessageFanOutLimit.TOO_MANY);
        } else if (problem == null) {
            if (!OutboxCapacityChecker.exists(draft.outgoing(), job.letter() != null, turn)) {
                return false;
            }
            // Remove the job first, because a timer may schedule another timer with the same name.
            jobs.remove(job);
            draft.commit();
        } else if (problem.isRefusal() && job.refundReason() == null) {
            return maybeRefuse(job, problem);
        } else {
            jobs.park(job, problem.toString());
        }
        return true;
    }

    private boolean maybeRefuse(TimerOrMessageJob job, Problem reason) {
        Optional<Batch.Send> refund =
                Optional.ofNullable(job.letter()).flatMap(letter -> rules.refundOf(letter, reason));
        if (refund.isPresent() && turn.roomBytes() == 0) {
            return false;
        }
        jobs.remove(job);
        refund.ifPresent(batch.outgoing::add);
        return true;
    }
}
