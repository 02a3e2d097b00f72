package dev.coracle.node.internal.work;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryFetch;
import java.util.List;

/** Entries that the loop wants from the disk, and, when the reader has them, the entries. */
public final class FetchWork {
    public final EntryFetch fetch;
    public final long low;
    public final long high;
    public final long maxSize;

    /** Whether a snapshot can replace the entries, so that the node goes on if they cannot be read. */
    public final boolean optional;

    /** Set by the reader before it hands the work back. */
    public List<Entry> entries = List.of();

    public FetchWork(EntryFetch fetch, long low, long high, long maxSize, boolean optional) {
        this.optional = optional;
        this.fetch = fetch;
        this.low = low;
        this.high = high;
        this.maxSize = maxSize;
    }

    /** Whether an index is among what came back. */
    public boolean has(long index) {
        return index >= low && index < low + entries.size();
    }
}
