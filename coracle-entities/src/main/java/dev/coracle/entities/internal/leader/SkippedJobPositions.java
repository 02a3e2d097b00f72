package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.Progress;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers how far a leader has skipped jobs that are paused or that a full shard has no capacity for, so that it does
 * not examine them again in every batch. The positions are dropped when a skipped job may have become runnable.
 */
final class SkippedJobPositions {
    /**
     * How long a shard must be full before jobs are skipped. Shorter backpressure is normal, and skipping would only
     * run commands whose changes are then discarded.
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

    /** Whether the shard has been full for so long that jobs without capacity are skipped. */
    boolean isOutage;

    /** The basis of the last proposed batch. If the shard still has this basis, that batch was rejected. */
    long proposedBasis = -1;

    void restore(JobQueue jobs, long basis, Set<String> pausedNow, DecidingStateMachine.Turn<?, ?> turn) {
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

    void save(JobQueue jobs) {
        for (TimerOrMessageJob.Lane lane : TimerOrMessageJob.Lane.values()) {
            // The lane of paused jobs has no stored cursor.
            if (lane == TimerOrMessageJob.Lane.PAUSED
                    || (lane != TimerOrMessageJob.Lane.INBOX
                            && jobs.indexOf(lane).hasSkipped())) {
                positions.put(lane, jobs.indexOf(lane).position());
            }
        }
    }
}
