package dev.coracle.store.internal.member;

import dev.coracle.node.Clock;
import dev.coracle.store.internal.model.History;
import dev.coracle.store.internal.model.State;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What this member's snapshot and watches keep on its heap, although the newest state has dropped it. Thread-safe. */
final class EarlierStates {
    /** How long the {@link ChangeFeed} keeps the state from before a compaction, at most. */
    private static final long KEPT_NANOS = TimeUnit.MILLISECONDS.toNanos(2200);

    private record Drop(long bytes, long nanos) {}

    private final Clock clock;
    private volatile @Nullable State pinned;
    private volatile @Nullable Drop latest;

    EarlierStates(Clock clock) {
        this.clock = clock;
    }

    /** @param state what is being written, or null when that has ended */
    void pin(@Nullable State state) {
        pinned = state;
    }

    void advance(History before, History after) {
        if (after.oldest() > before.oldest()) {
            long bytes = after.droppedSince(before);
            latest = bytes == 0 ? null : new Drop(bytes, clock.nanoTime());
        }
    }

    long bytesBeside(State newest) {
        Drop drop = latest;
        long bytes = drop == null || clock.nanoTime() - drop.nanos > KEPT_NANOS ? 0 : drop.bytes;
        State written = pinned;
        if (written != null) {
            long whole = written.live().plus(written.history().footprint()).atMost();
            bytes += Math.min(whole, newest.history().droppedSince(written.history()));
        }
        return bytes;
    }
}
