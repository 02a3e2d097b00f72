package dev.coracle.internal.state;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Keeps entries in the log for the backups that will read them, as far as the disk has room. Thread-safe. */
public final class LogHolds {
    /** One backup's claim. It begins with the whole log. */
    public final class Hold implements AutoCloseable {
        private volatile long first;

        /** Gives up the entries before an index. */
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
