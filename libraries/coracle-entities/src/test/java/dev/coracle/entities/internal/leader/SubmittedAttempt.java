package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.StoredTask;

/** Describes an attempt that a shard has passed to its executor, for tests outside this package. */
public record SubmittedAttempt(String entity, String name, StoredTask task, Object input, boolean isRecorded) {
    public static SubmittedAttempt of(Runnable submitted) {
        RunningTaskAttempt<?, ?> attempt = (RunningTaskAttempt<?, ?>) submitted;
        return new SubmittedAttempt(
                RowKeys.entityOf(attempt.row),
                RowKeys.nameOfTask(attempt.row),
                attempt.task,
                attempt.input(),
                attempt.recordsStart);
    }

    /** Returns whether an attempt of this type is waiting for the commit of its start or its suspension. */
    public static boolean isPending(ShardTaskRunner runner, String type) {
        synchronized (runner.attempts) {
            return runner.attempts.values().stream()
                    .anyMatch(attempt ->
                            !attempt.hasStarted && attempt.task.type().equals(type));
        }
    }
}
