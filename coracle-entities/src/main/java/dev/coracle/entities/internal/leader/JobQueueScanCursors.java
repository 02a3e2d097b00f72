package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.Progress;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers how far a leader has skipped ahead in its queues of timers and messages, so that it does not examine the
 * skipped items again in every batch. An item is skipped if it is paused, or if the shard has no capacity for its
 * output. The positions are reset when a skipped item may have become runnable.
 */
final class JobQueueScanCursors {
    /**
     * How long a shard must have been full before it skips the timers and messages whose output does not fit. Shorter
     * backpressure is normal. Skipping then would waste work, because each skipped command is run and its changes are
     * discarded.
     */
    private static final long OUTAGE_MILLIS = 1000;

    private enum Full {
        NOTHING,
        INBOX,
        BACKLOG
    }

    private final Map<TimerOrMessageJob.Lane, Progress.Cursor> positions = new EnumMap<>(TimerOrMessageJob.Lane.class);
    private Set<String> paused = Set.of();
    private Full full = Full.NOTHING;
    private long fullSinceMillis;

    /** Whether the shard has been full for so long that it skips the timers and messages whose output does not fit. */
    boolean isOutage;

    /**
     * The log index on which the last proposed batch was based. If the shard's last accepted batch still has this
     * index, the proposed batch was rejected.
     */
    long proposedBasis = -1;

    void restore(TimerAndMessageQueue jobs, long basis, Set<String> pausedNow, DecidingStateMachine.Turn<?, ?> turn) {
        Full fullNow = turn.roomBytes() == 0 ? Full.BACKLOG : turn.hasReceivedTooMuch() ? Full.INBOX : Full.NOTHING;
        if (basis == proposedBasis || !pausedNow.equals(paused) || (isOutage && fullNow != full)) {
            positions.clear();
        }
        long nowMillis = turn.now().toEpochMilli();
        if (fullNow != full || fullNow == Full.NOTHING) {
            fullSinceMillis = nowMillis;
            isOutage = false;
        }
        isOutage |= Math.abs(nowMillis - fullSinceMillis) >= OUTAGE_MILLIS;
        full = fullNow;
        paused = pausedNow;
        proposedBasis = -1;
        positions.forEach((lane, position) -> jobs.indexOf(lane).seek(position));
    }

    void save(TimerAndMessageQueue jobs) {
        for (TimerOrMessageJob.Lane lane : TimerOrMessageJob.Lane.values()) {
            // Always remember the position in the queue of paused items, because the shard's metadata stores no cursor
            // for that queue.
            if (lane == TimerOrMessageJob.Lane.PAUSED
                    || (lane != TimerOrMessageJob.Lane.INBOX
                            && jobs.indexOf(lane).hasSkipped())) {
                positions.put(lane, jobs.indexOf(lane).position());
            }
        }
    }
}
