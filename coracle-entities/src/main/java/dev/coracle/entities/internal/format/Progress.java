package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's counters, cursors and pauses. Each batch replaces the shard's progress.
 *
 * @param lastId the last number that was assigned to an incarnation, a timer or other work
 * @param takenIndex the log index of the last message that has left the inbox
 * @param takenBytes the size of all messages that have left the inbox, except those that wait in a line behind the
 *     first {@link #LINE_PREFIX}
 * @param parked the number of parked rows
 * @param counts the numbers of other rows
 * @param suspicions the pauses, at most one for each command class
 */
public record Progress(
        long lastId,
        long takenIndex,
        long takenBytes,
        long parked,
        Cursor timers,
        Cursor retries,
        Cursor lines,
        Cursor chores,
        @Nullable Mark mark,
        Counts counts,
        List<Suspicion> suspicions) {
    public static final Progress NONE = new Progress(
            0, 0, 0, 0, Cursor.END, Cursor.END, Cursor.END, Cursor.END, null, new Counts(0, 0, 0, 0), List.of());

    /**
     * Part of the definition of {@code takenBytes}, and no limit. Release 9e2ff4b3 adds the size of a message when it
     * moves up into this prefix, so any other accounting would corrupt the size of the inbox when that release leads.
     */
    public static final int LINE_PREFIX = 1000;

    /**
     * For the status. Invariant: each agrees with the rows.
     *
     * @param timers includes parked ones, and those of deleted entities until they are swept
     * @param taken how many messages have ever left the inbox
     * @param inLines how many wait in lines
     */
    public record Counts(long timers, long keys, long taken, long inLines) {}

    /**
     * A place in an index by time. Invariant: the index has no entry before it.
     *
     * @param misses how many searches in a row have found nothing
     */
    public record Cursor(long timeMillis, long id, int misses) {
        public static final Cursor END = new Cursor(Long.MAX_VALUE, 0, 0);

        public Cursor min(Cursor other) {
            return timeMillis < other.timeMillis || (timeMillis == other.timeMillis && id <= other.id) ? this : other;
        }
    }

    /**
     * A crash marker: the job that the leader of a term runs first in its next batch.
     *
     * @param ifUnfinished the suspicion that a leader of release 9e2ff4b3 stores if it inherits this mark
     */
    public record Mark(long term, byte[] row, long id, Suspicion ifUnfinished) {}

    /**
     * A pause of a command class, or a temporary suspicion that release 9e2ff4b3 has stored, which is dropped. That
     * release treats a pause as its strongest suspicion, so automatic pauses need no level.
     *
     * @param endedLeaders the cause of a pause, or for a suspicion the number of crashed leaders
     * @param timeMillis when the pause or the suspicion began
     */
    public record Suspicion(String commandClass, int endedLeaders, long timeMillis) {
        public static final int PAUSED_AUTOMATICALLY = 1_000_000;
        public static final int PAUSED_BY_OPERATOR = 2_000_000;

        public boolean isPause() {
            return endedLeaders >= PAUSED_AUTOMATICALLY;
        }

        public boolean isAutomaticPause() {
            return isPause() && endedLeaders < PAUSED_BY_OPERATOR;
        }
    }
}
