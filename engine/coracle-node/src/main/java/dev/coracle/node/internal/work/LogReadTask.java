package dev.coracle.node.internal.work;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryFetch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request from the event loop to read the log entries in [low, high) from disk. A background worker fills in the
 * entries and hands the request back.
 */
public final class LogReadTask {
    public final EntryFetch fetch;
    public final long low;
    public final long high;
    public final long maxSize;

    /**
     * Whether the node can do without the requested entries, by sending the follower a snapshot instead. If so, a
     * failure to read them does not stop the node.
     */
    public final boolean optional;

    /** The entries that were read. The entry reader sets them before it returns this request. */
    public List<Entry> entries = List.of();

    /** Why the entries cannot be read at present, or null. Set by the entry reader. */
    public @Nullable String temporaryFailure;

    public LogReadTask(EntryFetch fetch, long low, long high, long maxSize, boolean optional) {
        this.optional = optional;
        this.fetch = fetch;
        this.low = low;
        this.high = high;
        this.maxSize = maxSize;
    }

    /** Tells whether the entry at {@code index} is among those that were read. */
    public boolean has(long index) {
        return index >= low && index < low + entries.size();
    }
}
