package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.format.WorkCause;
import dev.coracle.entities.internal.leader.RunningTaskAttempt.Outcome.Kind;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TaskDefinition;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.node.text.LogText;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the outcome of an attempt to run a task into the leader's uncommitted changes. If the task's handler returned
 * a command, the task is replaced by a timer that runs the command immediately. The command thus takes effect at most
 * once, and is retried or paused like any other timer.
 */
final class TaskOutcomeWriter {
    private static final Logger LOG = LoggerFactory.getLogger(EntityConstants.LOGGER_NAME);

    /** The number of times that one task must fail before the shard warns. Fewer failures are ordinary. */
    private static final int FAILURES_BEFORE_WARNING = 3;

    private final ShardSchemas schemas;
    private final String group;

    /** The latest failure message for each task type, counting only tasks that have failed repeatedly. */
    private final Map<String, String> repeatedFailures = new ConcurrentHashMap<>();

    private long failures;

    TaskOutcomeWriter(ShardSchemas schemas, String group) {
        this.schemas = schemas;
        this.group = group;
    }

    /** Returns true unless the attempt's outcome has been written, or its task was canceled, replaced or deleted. */
    static boolean isCurrent(RunningTaskAttempt<?, ?> attempt, UncommittedBatchState batch) {
        StoredTask stored = batch.tasks.get(attempt.row);
        return stored != null
                && stored.id() == attempt.task.id()
                && stored.failures() == attempt.task.failures()
                // The failure count alone does not identify an attempt, because an operator's retry resets it. So
                // compare the due time too.
                && stored.dueMillis() == attempt.task.dueMillis()
                && batch.timers.hasOwner(attempt.row);
    }

    /**
     * Writes the attempt's outcome to {@code batch} and returns true. Returns false instead if the outcome was already
     * written, or the task was canceled, replaced or deleted.
     */
    boolean write(RunningTaskAttempt<?, ?> attempt, UncommittedBatchState batch) {
        if (!isCurrent(attempt, batch)) {
            return false;
        }
        RunningTaskAttempt.Outcome outcome = Objects.requireNonNull(attempt.outcome());
        StoredTask task = Objects.requireNonNull(batch.tasks.get(attempt.row));
        if (outcome.kind() == Kind.SUSPENDED) {
            StoredTask suspended = task.suspended(batch.nowMillis);
            batch.tasks.put(attempt.row, suspended);
            LOG.warn(
                    "the task {} of the type {} in \"{}\" is suspended for five minutes: {}",
                    nameOf(attempt.row),
                    task.type(),
                    group,
                    suspended.reason());
        } else if (outcome.failure() == null) {
            finish(attempt.row, task, outcome.command(), batch);
        } else if (outcome.kind() == Kind.TOO_LARGE
                || (outcome.kind() == Kind.FAILED
                        && (task.countedFailures() + 1 >= attempt.type.maxAttempts()
                                || batch.nowMillis - task.startedMillis() >= attempt.type.maxAgeMillis()))) {
            giveUp(attempt, task, outcome.failure(), batch);
        } else {
            long dueMillis = batch.nowMillis + backoffMillis(task, outcome, batch.nowMillis);
            batch.tasks.put(attempt.row, task.withAttempts(dueMillis, task.countedFailures() + 1, outcome.failure()));
        }
        note(attempt, outcome, batch);
        return true;
    }

    private static long backoffMillis(StoredTask task, RunningTaskAttempt.Outcome outcome, long nowMillis) {
        // Attempts that miss the handler are not counted, so their backoff grows with the task's age instead.
        long ageMillis = missesHandlerAgain(task, outcome) ? nowMillis - task.startedMillis() : 0;
        return Math.max(
                TimerAndMessageQueue.backoffMillis(task.countedFailures()),
                Math.min(ageMillis, StoredTask.SUSPENSION_MILLIS));
    }

    private static boolean missesHandlerAgain(StoredTask task, RunningTaskAttempt.Outcome outcome) {
        return task.missedHandler() && outcome.kind() == Kind.NOT_CALLED;
    }

    /** Writes the number of unfinished starts, and returns true, unless the attempt's task no longer exists. */
    static boolean writeStarts(RunningTaskAttempt<?, ?> attempt, int starts, UncommittedBatchState batch) {
        if (!isCurrent(attempt, batch)) {
            return false;
        }
        batch.tasks.put(
                attempt.row,
                Objects.requireNonNull(batch.tasks.get(attempt.row)).withUnfinishedStarts(starts));
        return true;
    }

    static String nameOf(byte[] row) {
        return EntityStringValidator.quoted(RowKeys.nameOfTask(row)) + " of "
                + EntityStringValidator.quoted(RowKeys.entityOf(row));
    }

    private <S, I> void giveUp(
            RunningTaskAttempt<S, I> attempt, StoredTask task, String failure, UncommittedBatchState batch) {
        TaskDefinition<S, I> type = attempt.type;
        byte[] fallback = null;
        String reason = failure;
        try {
            if (type.fallback() != null) {
                fallback = schemas.encodeTaskResult(type.fallback().apply(attempt.input(), failure));
            }
        } catch (Throwable e) {
            reason = EntityStringValidator.shortened(
                    "the fallback threw " + EntityStringValidator.describe(e), EntityStringValidator.MAX_REASON_CHARS);
        }
        if (fallback == null) {
            batch.tasks.put(attempt.row, task.withAttempts(StoredTask.GIVEN_UP, task.countedFailures() + 1, reason));
        } else {
            finish(attempt.row, task, fallback, batch);
        }
    }

    private static void finish(byte[] row, StoredTask task, byte @Nullable [] command, UncommittedBatchState batch) {
        batch.tasks.remove(row);
        if (command != null) {
            byte[] cause = batch.storesCauses ? WorkCause.forOutcome(task) : null;
            batch.timers.put(
                    RowKeys.resultTimerOf(row),
                    new RowValueFormats.Timer(batch.nowMillis, batch.nextId(), command, cause));
        }
    }

    /**
     * Remembers a task's failure for the shard's status, if the task has failed repeatedly. To limit log output, only
     * the shard's 1st, 2nd, 4th, 8th and so on task failure is logged, unless debug logging is enabled.
     */
    private void note(
            RunningTaskAttempt<?, ?> attempt, RunningTaskAttempt.Outcome outcome, UncommittedBatchState batch) {
        String failure = outcome.failure();
        String type = attempt.task.type();
        boolean isRepeated =
                attempt.task.failures() + 1 >= FAILURES_BEFORE_WARNING || missesHandlerAgain(attempt.task, outcome);
        if (!batch.tasks.hasRetries(type)) {
            repeatedFailures.remove(type);
        } else if (failure != null && isRepeated) {
            repeatedFailures.put(type, failure);
        }
        if (failure != null && (Long.bitCount(++failures) == 1 || LOG.isDebugEnabled())) {
            String text = "the task " + nameOf(attempt.row) + " of the type " + type + " has failed in \"" + group
                    + "\" (failure " + failures + " in this shard): " + LogText.oneLine(failure);
            Throwable cause = outcome.cause();
            try {
                LOG.warn(text, cause == null ? null : LogText.loggable(cause));
            } catch (Throwable unprintable) {
                LOG.warn(text);
            }
        }
    }

    @Nullable
    String repeatedFailure(String type) {
        return repeatedFailures.get(type);
    }
}
