package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's counters, index cursors and paused command classes. Each batch replaces this record in the shard's
 * metadata.
 *
 * @param lastId the last ID that was assigned to an entity incarnation, a timer or other work
 * @param takenIndex the log index of the last message that has left the inbox
 * @param takenBytes the total size of the messages that have left the inbox, except those beyond the first
 *     {@link #LINE_PREFIX} in an entity's queue of blocked messages
 * @param parked the number of parked timers and messages
 * @param counts the counts of other rows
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
     * The number of an entity's blocked messages that count toward {@code takenBytes}. It is not a limit. Release
     * 9e2ff4b3 adds a message's size when it moves up into this prefix, so any other accounting would corrupt the inbox
     * size when that release leads.
     */
    public static final int LINE_PREFIX = 1000;

    /**
     * Row counts for the shard's status. Invariant: each matches the stored rows.
     *
     * @param timers the number of timers, including parked ones and those of deleted entities that have not been
     *     removed yet
     * @param taken the number of messages that have ever left the inbox
     * @param inLines the number of messages that are blocked behind parked ones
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
     * A crash marker: the job that the leader of a term will run first in its next batch. If the next leader finds the
     * marker, that job may have caused a crash.
     *
     * @param ifUnfinished the suspicion that a leader of release 9e2ff4b3 stores if it finds this marker
     */
    public record Mark(long term, byte[] row, long id, Suspicion ifUnfinished) {}

    /**
     * A pause of a command class, or a temporary suspicion that release 9e2ff4b3 has stored and this version drops.
     * That release treats a pause as its strongest suspicion, so automatic pauses need no new format level.
     *
     * @param endedLeaders a constant that identifies the cause of a pause, or for a suspicion the number of crashed
     *     leaders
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
