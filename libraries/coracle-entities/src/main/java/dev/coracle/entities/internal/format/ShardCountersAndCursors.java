package dev.coracle.entities.internal.format;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The bookkeeping that an entity shard's leader replicates: counters, positions in the shard's indexes, and the command
 * classes that are paused. Each batch of commands stores a new version of this record in the shard's metadata.
 *
 * @param lastId the last ID that was assigned to a newly created entity, a timer or other work
 * @param takenIndex the log index of the last message that has left the inbox
 * @param takenBytes the total size of the messages that have left the inbox. If an entity's messages are blocked behind
 *     a failed message, only the first {@link #LINE_PREFIX} of the blocked messages are included.
 * @param parked the number of timers and messages that are set aside because they failed or are paused
 * @param counts the row counts that the shard's status reports
 * @param suspicions the paused command classes, each listed at most once
 * @param fence whether the shard is frozen, and the state of its last import. Null if the shard is not frozen and has
 *     had no import, which is always the case before level 9
 */
public record ShardCountersAndCursors(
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
        List<Suspicion> suspicions,
        Map<String, TaskCounts> tasks,
        @Nullable ShardFence fence) {
    public static final ShardCountersAndCursors NONE = new ShardCountersAndCursors(
            0,
            0,
            0,
            0,
            Cursor.END,
            Cursor.END,
            Cursor.END,
            Cursor.END,
            null,
            new Counts(0, 0, 0, 0),
            List.of(),
            Map.of(),
            null);

    /**
     * The maximum number of an entity's blocked messages whose sizes are added to {@code takenBytes}. Messages are
     * blocked while they wait behind a failed message, and only the oldest ones are counted.
     *
     * <p>Do not change this rule. The stored values of {@code takenBytes} were computed with it.
     */
    public static final int LINE_PREFIX = 1000;

    /**
     * The numbers of timers, idempotency keys and messages that a shard reports in its status. The numbers are always
     * consistent with the stored rows.
     *
     * @param timers the number of timers, including those that await a retry, and those of deleted entities that have
     *     not been removed yet
     * @param taken the number of messages that have ever left the inbox
     * @param inLines the number of messages that are waiting behind a failed or paused message to the same entity
     */
    public record Counts(long timers, long keys, long taken, long inLines) {}

    /**
     * The position from which to search an index that is sorted by time, such as the index of timers. The index never
     * has an entry before this position.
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
     * A marker that helps to find a timer or message that crashes the leader. The leader first replicates the marker,
     * and then runs the marked timer or message at the start of its next batch. If a later leader still finds the
     * marker, that timer or message may have crashed the earlier leader.
     *
     * @param ifUnfinished a suspicion, which only keeps the stored layout of the marker
     */
    public record Mark(long term, byte[] row, long id, Suspicion ifUnfinished) {}

    /**
     * Records that the commands of one class are paused.
     *
     * <p>Data below level 9 also uses this record for a suspicion, which says that a command class may have crashed
     * leaders. Suspicions are discarded. A pause is encoded as a suspicion with a very high crash count.
     *
     * @param endedLeaders for a pause, {@code PAUSED_AUTOMATICALLY} or {@code PAUSED_BY_OPERATOR}; for a suspicion, the
     *     number of crashed leaders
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

    /**
     * The task counts for one task type, excluding tasks that are set aside (parked). These counts are stored only from
     * level 9 on.
     *
     * @param retrying the number of queued tasks that have failed at least once
     */
    public record TaskCounts(long queued, long retrying) {}
}
