package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.Problem;
import dev.coracle.entities.internal.format.Stored;
import dev.coracle.entities.internal.format.WorkId;
import dev.coracle.entities.internal.schema.RequestTypes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A timer or a message that can run.
 *
 * @param row where it waits: among the timers, in the inbox, in a line, or parked
 * @param id tells it from an earlier or later job in that row
 * @param timerRow null exactly if it has a letter
 */
record Job(
        byte[] row,
        long id,
        long dueMillis,
        String key,
        byte[] command,
        @Nullable Letter letter,
        byte @Nullable [] timerRow,
        Stored.@Nullable Parked parked) {
    /** The sources that share a batch with the calls and the chores. */
    enum Lane {
        MESSAGES,
        TIMERS,
        RETRIES
    }

    static Job of(byte[] row, long id, Letter letter) {
        return new Job(row, id, Long.MIN_VALUE, letter.to(), letter.command(), letter, null, null);
    }

    Lane lane() {
        return parked != null ? Lane.RETRIES : letter != null ? Lane.MESSAGES : Lane.TIMERS;
    }

    WorkId workId() {
        return new WorkId(key, id);
    }

    @Nullable
    Problem refundReason() {
        return letter == null ? null : letter.reason();
    }

    String commandClass() {
        return RequestTypes.classOf(command);
    }

    /** Whether an operator has asked for this attempt. */
    boolean isForced() {
        return parked != null && parked.forced();
    }

    int endedLeaders() {
        return parked == null ? 0 : parked.failures().endedLeaders();
    }

    boolean isSameAttempt(@Nullable Job other) {
        return other != null && id == other.id && dueMillis == other.dueMillis && Arrays.equals(row, other.row);
    }
}
