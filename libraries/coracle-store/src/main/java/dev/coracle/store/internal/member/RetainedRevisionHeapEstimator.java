package dev.coracle.store.internal.member;

import dev.coracle.StateMachine;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.wire.StoreSnapshotFormat;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap used by older versions of the store's state. Such versions stay in memory while a snapshot in
 * progress or a watch refers to them. Thread-safe.
 */
final class RetainedRevisionHeapEstimator {
    private final LocalWatchEventFeed feed;

    /** The state that is being written to a snapshot, or null. A member writes only one snapshot at a time. */
    private volatile @Nullable StoreState pinned;

    /** The oldest revision in the store's history before the most recent compaction. */
    private volatile long dropped;

    RetainedRevisionHeapEstimator(LocalWatchEventFeed feed) {
        this.feed = feed;
    }

    StateMachine.PinnedState pin(StoreState state) {
        pinned = state;
        return new StateMachine.PinnedState() {
            // The state to write. close() clears it, so that it can be freed even while this object is still
            // referenced.
            private volatile @Nullable StoreState open = state;

            @Override
            public void writeTo(OutputStream out) throws IOException {
                StoreSnapshotFormat.write(Objects.requireNonNull(open, "the state is not pinned any more"), out);
            }

            @Override
            public void close() {
                open = null;
                pinned = null;
            }
        };
    }

    void advance(RevisionHistory before, RevisionHistory after) {
        if (after.oldest() > before.oldest()) {
            dropped = before.oldest();
        }
    }

    long bytesBeside(StoreState newest) {
        return bytesOf(feed.stateFor(dropped, 0, newest), newest) + bytesOf(pinned, newest);
    }

    private static long bytesOf(@Nullable StoreState earlier, StoreState newest) {
        if (earlier == null) {
            return 0;
        }
        long whole = earlier.live().plus(earlier.history().footprint()).atMost();
        return Math.min(whole, newest.history().droppedSince(earlier.history()));
    }
}
