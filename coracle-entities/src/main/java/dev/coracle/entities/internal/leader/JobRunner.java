package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.internal.format.Answer;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Input;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.Problem;
import dev.coracle.entities.internal.format.Progress;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.Texts;
import dev.coracle.entities.internal.rule.CommandDraft;
import dev.coracle.entities.internal.rule.RuleRunner;
import dev.coracle.entities.internal.work.BatchDraft;
import dev.coracle.entities.internal.work.Lines;
import java.util.Optional;

/** Runs the timers and messages of one batch. Invariant: a job leaves its row in the batch that has its command's changes, or its refund. */
final class JobRunner {

    private final DecidingStateMachine.Turn<Input, Answer> turn;
    private final BatchDraft batch;
    private final JobQueue jobs;
    private final RuleRunner<?> rules;
    private final Suspects suspects;
    private final SuspectedClasses classes;

    /** Whether a job waits for {@link DecidingStateMachine.Turn#isTimeForRisks}. */
    boolean awaitsTimeForRisks;

    JobRunner(
            DecidingStateMachine.Turn<Input, Answer> turn,
            BatchDraft batch,
            JobQueue jobs,
            RuleRunner<?> rules,
            Suspects suspects,
            SuspectedClasses classes) {
        this.turn = turn;
        this.batch = batch;
        this.jobs = jobs;
        this.rules = rules;
        this.suspects = suspects;
        this.classes = classes;
    }

    /** Runs the job that this leader has marked, or parks the one that an earlier leader has marked and not finished. */
    void resolveMark() {
        Progress.Mark mark = batch.mark;
        if (mark == null) {
            return;
        }
        batch.mark = null;
        Job job = jobs.at(mark.row());
        if (job == null || job.id() != mark.id() || isOrphan(job)) {
            return;
        }
        if (mark.term() != turn.term()) {
            jobs.park(job, "its leader has hung, ended or been replaced while it ran", true);
            classes.add(mark.ifUnfinished());
        } else if (job.dueMillis() <= batch.nowMillis) {
            maybeRun(job);
            suspects.onTried(job);
            // That any other job returns proves nothing, since the bug may depend on the entity.
            if (job.endedLeaders() > 0 || job.isForced()) {
                classes.clear(job.commandClass());
            }
        }
    }

    /** Deals with the first job of a lane, and returns whether the lane can go on in this batch. */
    boolean step(Job.Lane lane) {
        Job job = jobs.first(lane);
        if (job == null) {
            return false;
        }
        Letter letter = job.letter();

        if (isOrphan(job)) {
            jobs.remove(job);
            return true;
        }
        if (letter != null
                && letter.reason() == null
                && job.row()[0] == RowKeys.INBOX
                && batch.lines.exists(job.key())) {
            return maybeQueue(job, letter);
        }
        return suspects.hasReturned(job) ? maybeRun(job) : stepWithPrecautions(job);
    }

    private boolean stepWithPrecautions(Job job) {
        if (job.isForced()) {
            return mark(job);
        }
        Progress.Suspicion suspicion = classes.against(job);
        boolean isRisky = suspicion != null || job.endedLeaders() > 0;
        boolean needsMark = isRisky || suspects.includes(job);
        long earliestMillis = suspicion == null ? batch.nowMillis : classes.nextTryMillis(suspicion);
        boolean waits = earliestMillis > batch.nowMillis
                || ((needsMark || job.parked() != null) && classes.isUnfinishedElsewhere(job));
        if (isRisky && !waits) {
            boolean isTime = turn.isTimeForRisks();
            if (!isTime && job.lane() == Job.Lane.RETRIES) {
                awaitsTimeForRisks = true;
                return false;
            }
            waits = !isTime || !canLoseLeader(job);
        }
        if (waits) {
            jobs.postpone(job, earliestMillis);
            return true;
        }
        return needsMark ? mark(job) : maybeRun(job);
    }

    /** Returns false, since the job's lane waits for the next batch. */
    private boolean mark(Job job) {
        if (batch.mark == null) {
            batch.mark = new Progress.Mark(turn.term(), job.row(), job.id(), classes.ifUnfinished(job));
        }
        return false;
    }

    private boolean isOrphan(Job job) {
        byte[] timerRow = job.timerRow();
        return timerRow != null && !batch.timers.hasOwner(timerRow);
    }

    /** Replicas that the job has hung stay hung until they are restarted, and it must not take the last one. */
    private boolean canLoseLeader(Job job) {
        return classes.needsAllReplicas(job) ? turn.respondingPart() >= 1 : turn.respondingPart() > 0.5;
    }

    private boolean maybeQueue(Job job, Letter letter) {
        if (letter.refund() != null && batch.lines.length(job.key()) >= Lines.LIMIT) {
            return maybeRefuse(
                    job,
                    Problem.refused(
                            Refusal.UNDELIVERED,
                            Lines.LIMIT + " messages to " + Texts.quoted(job.key())
                                    + " wait behind one that is parked"));
        }
        jobs.remove(job);
        batch.lines.append(letter);
        return true;
    }

    /** Returns false if the job stays, since the group has no room for its effects. */
    private boolean maybeRun(Job job) {
        CommandDraft draft = new CommandDraft(batch);
        Problem problem = rules.run(
                        new RuleRunner.Order(
                                job.key(),
                                job.command(),
                                null,
                                false,
                                job.refundReason(),
                                turn::requiredApplicationVersion),
                        draft)
                .problem();
        if (problem == null && !Chains.maybeExtend(job, draft.outgoing(), batch.waitingJobs())) {
            jobs.park(job, Chains.TOO_MANY, false);
        } else if (problem == null) {
            if (!Room.exists(draft.outgoing(), job.letter() != null, turn)) {
                return false;
            }
            // In this order, since a timer may schedule another of its name.
            jobs.remove(job);
            draft.commit();
        } else if (problem.isRefusal() && job.refundReason() == null) {
            return maybeRefuse(job, problem);
        } else {
            jobs.park(job, problem.toString(), false);
        }
        return true;
    }

    private boolean maybeRefuse(Job job, Problem reason) {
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
