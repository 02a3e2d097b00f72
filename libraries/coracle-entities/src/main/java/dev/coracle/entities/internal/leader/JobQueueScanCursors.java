package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Remembers how far a leader has skipped ahead in its queues of timers and messages, so that it does not examine the
 * skipped items again in every batch. An item is skipped if it is paused, if it waits for a service, or if the shard has no capacity for its
 * output. The positions are reset when a skipped item may have become runnable.
 */
final class JobQueueScanCursors {
    /**
     * How long a shard must have been out of capacity before it starts to skip the timers and messages whose output
     * does not fit. A shorter lack of capacity is normal backpressure. Skipping is expensive, because each skipped
     * command is first run and its changes are then discarded.
     */
    private static final long OUTAGE_MILLIS = 1000;

    private enum Full {
        NOTHING,
        INBOX,
        BACKLOG
    }

    private final Map<PendingTimerOrMessage.Lane, ShardCountersAndCursors.Cursor> positions =
            new EnumMap<>(PendingTimerOrMessage.Lane.class);

    /** The services that were not ready when a timer or message needed them, causing it to be skipped. */
    final Set<Class<?>> awaitedServices = new HashSet<>();

    private Set<String> paused = Set.of();
    private Full full = Full.NOTHING;
    private long fullSinceMillis;

    /**
     * Whether the shard has been out of capacity for at least {@code OUTAGE_MILLIS}. If so, the leader skips each timer
     * or message that would produce more output than the shard can store.
     */
    boolean isOutage;

    /**
     * The log index of the shard state from which the leader computed its last proposed batch of changes, or -1. If the
     * next batch starts from the same index, the last batch was rejected.
     */
    long proposedBasis = -1;

    void restore(
            TimerAndMessageQueue jobs,
            long basis,
            Set<String> pausedNow,
            ServiceAndTaskHandlerRegistry services,
            DecidingStateMachine.Turn<?, ?> turn) {
        Full fullNow = turn.roomBytes() == 0 ? Full.BACKLOG : turn.hasReceivedTooMuch() ? Full.INBOX : Full.NOTHING;
        if (awaitedServices.removeIf(services::isReady)
                || basis == proposedBasis
                || !pausedNow.equals(paused)
                || (isOutage && fullNow != full)) {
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
        for (PendingTimerOrMessage.Lane lane : PendingTimerOrMessage.Lane.values()) {
            // Always save the scan position of the PAUSED queue, because the shard's replicated metadata does not store
            // one for that queue.
            if (lane == PendingTimerOrMessage.Lane.PAUSED
                    || (lane != PendingTimerOrMessage.Lane.INBOX
                            && jobs.indexOf(lane).hasSkipped())) {
                positions.put(lane, jobs.indexOf(lane).position());
            }
        }
    }
}
