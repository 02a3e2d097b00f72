package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How far the leaders have come. Each batch replaces it.
 *
 * @param lastId the last number that an incarnation, a timer or other work has got
 * @param takenIndex the log index of the last message that has left the inbox
 * @param takenBytes the size of all messages that have ever left it, less those that wait beyond the limit of a line
 * @param parked the number of parked rows
 * @param counts the numbers of other rows
 * @param suspicions at most one for each class of commands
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
     * The job that the leader of a term runs first in its next batch.
     *
     * @param ifUnfinished what a later leader concludes from finding it
     */
    public record Mark(long term, byte[] row, long id, Suspicion ifUnfinished) {}

    /** Jobs of a class of commands have ended leaders, last at a time. */
    public record Suspicion(String commandClass, int endedLeaders, long timeMillis) {}
}
