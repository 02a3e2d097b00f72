package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A job: a pending timer or message, which the leader runs as a command.
 *
 * @param row the key of the row that stores this job. The row holds a timer, an inbox message, a blocked message, or a
 *     parked (failed or paused) job
 * @param id distinguishes this job from an earlier or later job that is stored under the same key
 * @param timerRow the key of the timer's row, or null for a message
 */
record PendingTimerOrMessage(
        byte[] row,
        long id,
        long dueMillis,
        String key,
        byte[] command,
        @Nullable Letter letter,
        byte @Nullable [] timerRow,
        RowValueFormats.@Nullable Timer timer,
        RowValueFormats.@Nullable Parked parked) {
    /** The queues of pending timers and messages. The leader takes items from them round-robin. */
    enum Lane {
        LINES,
        INBOX,
        TIMERS,
        RETRIES,
        PAUSED
    }

    static PendingTimerOrMessage of(byte[] row, long id, Letter letter) {
        return new PendingTimerOrMessage(
                row, id, Long.MIN_VALUE, letter.to(), letter.command(), letter, null, null, null);
    }

    Lane lane() {
        if (parked != null) {
            return parked.retryMillis() >= RowValueFormats.Parked.PAUSED_MILLIS ? Lane.PAUSED : Lane.RETRIES;
        }
        return letter == null ? Lane.TIMERS : row[0] == RowKeys.INBOX ? Lane.INBOX : Lane.LINES;
    }

    ParkedJobId workId() {
        return new ParkedJobId(key, id);
    }

    @Nullable
    RequestFailureReason refundReason() {
        return letter == null ? null : letter.reason();
    }

    String commandClass() {
        return new SchemaTaggedValue(command).className();
    }

    /** Returns true if this job had failed or was paused, and an operator has requested that it run again. */
    boolean isForced() {
        return parked != null && parked.forced();
    }

    int endedLeaders() {
        return parked == null ? 0 : parked.failures().endedLeaders();
    }

    /** Returns true if a leader crashed, hung or was replaced during the job's last attempt. */
    boolean isSuspect() {
        return endedLeaders() > 0;
    }

    boolean isSameAttempt(@Nullable PendingTimerOrMessage other) {
        return other != null && id == other.id && dueMillis == other.dueMillis && Arrays.equals(row, other.row);
    }
}
