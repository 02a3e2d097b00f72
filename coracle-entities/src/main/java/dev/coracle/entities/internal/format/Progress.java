package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's counters, index cursors and paused command classes. Each batch replaces this record in the shard's
 * metadata.
 *
 * @param lastId the last ID that was assigned to a newly created entity, a timer or other work
 * @param takenIndex the log index of the last message that has left the inbox
 * @param takenBytes the total size of the messages that have left the inbox. Of the messages that are queued behind an
 *     entity's failed message, only the first {@link #LINE_PREFIX} are included.
 * @param parked the number of timers and messages that are set aside because they failed or are paused
 * @param counts the counts of other rows
 * @param suspicions the paused command classes, each listed at most once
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
     * The number of messages at the front of an entity's queue of blocked messages whose sizes are included in
     * {@code takenBytes}. The queue itself may be longer. This rule must stay, because release 9e2ff4b3 counts in the
     * same way, and the inbox size would otherwise be wrong when that release leads.
     */
    public static final int LINE_PREFIX = 1000;

    /**
     * Row counts for the shard's status. Each count always matches the stored rows.
     *
     * @param timers the number of timers, including those that await a retry, and those of deleted entities that have
     *     not been removed yet
     * @param taken the number of messages that have ever left the inbox
     * @param inLines the number of messages that are waiting behind a failed or paused message to the same entity
     */
    public record Counts(long timers, long keys, long taken, long inLines) {}

    /**
     * A position in a time-ordered index. Invariant: the index has no entry before it.
     *
     * @param misses the number of consecutive searches that have found nothing
     */
    public record Cursor(long timeMillis, long id, int misses) {
        public static final Cursor END = new Cursor(Long.MAX_VALUE, 0, 0);

        public Cursor min(Cursor other) {
            return timeMillis < other.timeMillis || (timeMillis == other.timeMillis && id <= other.id) ? this : other;
        }
    }

    /**
     * A crash marker, which names the timer or message that the leader will run first in its next batch. If a later
     * leader still finds the marker, that timer or message may have crashed the earlier leader.
     *
     * @param ifUnfinished the record that a leader of release 9e2ff4b3 stores if it finds this marker
     */
    public record Mark(long term, byte[] row, long id, Suspicion ifUnfinished) {}

    /**
     * Records that a command class is paused. Release 9e2ff4b3 also uses this record for a class that it temporarily
     * suspects of crashing leaders, and this version drops such records. That release reads a pause as a very strong
     * suspicion, so automatic pauses are compatible with it.
     *
     * @param endedLeaders for a pause, a constant that says whether it was automatic or an operator's; for a suspicion,
     *     the number of crashed leaders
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
