package dev.coracle.internal.state.machine;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Keeps log entries from being compacted while backups still need to read them, as long as there is enough disk space.
 * Thread-safe.
 */
public final class LogRetentionHolds {
    /**
     * A handle with which one backup prevents log entries from being compacted. Initially it protects the whole log.
     */
    public final class Hold implements AutoCloseable {
        private volatile long first;

        /** Stops protecting the log entries before the given index, so that they may be compacted. */
        public void beginAt(long index) {
            first = index;
        }

        @Override
        public void close() {
            holds.remove(this);
        }
    }

    private final List<Hold> holds = new CopyOnWriteArrayList<>();

    public Hold open() {
        Hold hold = new Hold();
        holds.add(hold);
        return hold;
    }

    long first() {
        return holds.stream().mapToLong(hold -> hold.first).min().orElse(Long.MAX_VALUE);
    }
}
