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
 * Runs a shard's pending timers and messages, and adds their changes to the batch that the leader will propose. The
 * same batch also removes each timer or message that ran, so each takes effect exactly once. If the item's command is
 * refused, the batch contains the compensating command instead of the command's changes.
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
     * Handles the crash marker. Before a leader runs a timer or message that might crash it, the leader records that
     * item in the marker. If this leader wrote the marker, this method runs the item. If an earlier leader wrote it,
     * that leader may have crashed while running the item, so the item is set aside as a suspect.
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
                // This job is suspected of crashing a leader, but cannot run because it is paused or its entity was
                // deleted. Set it aside or remove it now. While a suspected job is first in the retry queue, other
                // shards must wait.
                step(lane);
            }
        }
        return null;
    }

    /**
     * Handles the first timer or message in the given queue. Returns true if the caller may continue with the queue's
     * next item before it proposes the current batch of changes.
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
            // The job could not run. If it is a message in the inbox, never skip it. The message must stay in the
            // inbox, because a full inbox is what slows the senders down.
            if (!isOutage || lane == TimerOrMessageJob.Lane.INBOX) {
                return false;
            }
            jobs.skipFirst(lane);
        }
        return true;
    }

    /**
     * Writes a crash marker into the current batch. The marker announces that the given timer or message will run first
     * in the next batch. If the leader then crashes, its successor knows which item was running. Does nothing if the
     * batch already has a marker.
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
                                false,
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
