package dev.coracle.internal.management.backup;

import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import java.util.List;

/** Reads a running member's applied entries for a backup. */
public interface AppliedEntryReader {
    /** Returns the entries in the range [low, high), or an empty list if they are no longer in the log. */
    List<Entry> read(long low, long high, long maxBytes) throws StorageException;
}
