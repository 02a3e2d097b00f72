package dev.coracle.rocksdb;

import java.nio.ByteBuffer;

/**
 * Builds the keys of a log store's database. A key is one byte for its kind, followed by 8-byte big-endian numbers.
 *
 * <pre>
 *   key                        value
 *   0                          the format
 *   1 group                    the hard state
 *   2 group history            the term and index of the entry just before the history's first entry
 *   3 group index              the metadata of a snapshot
 *   4 group history index      an entry
 * </pre>
 *
 * <p>A <em>history</em> is a numbered sequence of consecutive log entries. A group normally has one. When a group
 * receives a snapshot from the leader, it writes the following entries to a second history. The old history is kept
 * until the snapshot is committed, because recovery from a crash before the commit must return to it. The two histories
 * need separate keys, because their indexes may overlap. Buffering the new entries in memory instead would need
 * unbounded space.
 */
final class LogKeyEncoder {
    static final byte[] FORMAT = {0};

    /**
     * An exclusive upper bound for the log index in a key. Keys are compared as unsigned bytes, so this value acts as
     * 2^63, which is greater than every log index.
     */
    static final long BEHIND_INDEXES = Long.MIN_VALUE;

    private static final byte STATE = 1;
    private static final byte HISTORY = 2;
    private static final byte SNAPSHOT = 3;
    private static final byte ENTRY = 4;

    private LogKeyEncoder() {}

    static byte[] state(long group) {
        return key(STATE, group);
    }

    static byte[] history(long group, long history) {
        return key(HISTORY, group, history);
    }

    static byte[] snapshot(long group, long index) {
        return key(SNAPSHOT, group, index);
    }

    static byte[] entry(long group, long history, long index) {
        return key(ENTRY, group, history, index);
    }

    /**
     * Returns the lower bound of the key range that holds the history records of all groups. A history record stores
     * where a sequence of log entries starts.
     */
    static byte[] firstHistory() {
        return new byte[] {HISTORY};
    }

    /**
     * Returns the exclusive upper bound of the key range that holds the history records of all groups. A history record
     * stores where a sequence of log entries starts.
     */
    static byte[] behindHistories() {
        return new byte[] {HISTORY + 1};
    }

    /** Returns the n-th number in a key, counting from 0. */
    static long number(byte[] key, int n) {
        return ByteBuffer.wrap(key).getLong(1 + n * Long.BYTES);
    }

    private static byte[] key(byte kind, long... numbers) {
        ByteBuffer key = ByteBuffer.allocate(1 + numbers.length * Long.BYTES).put(kind);
        for (long number : numbers) {
            key.putLong(number);
        }
        return key.array();
    }
}
