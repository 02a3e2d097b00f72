package dev.coracle.rocksdb;

import java.nio.ByteBuffer;

/**
 * Builds the keys of a log store's database. A key is one byte for its kind, followed by 8-byte big-endian numbers.
 *
 * <pre>
 *   0                          the format
 *   1 group                    the hard state
 *   2 group history            the term and index of the entry before the history's first
 *   3 group index              the metadata of a snapshot
 *   4 group history index      an entry
 * </pre>
 *
 * <p>A group has one history (sequence of entries), and a second one while a received snapshot waits to be committed. A
 * crash before the commit must bring back the old entries, whose indexes the new ones may reuse. Keeping the new
 * entries in memory instead would need unbounded space.
 */
final class Keys {
    static final byte[] FORMAT = {0};

    /** A value that sorts after every index, since indexes are below 2^63 and keys sort as unsigned numbers. */
    static final long BEHIND_INDEXES = Long.MIN_VALUE;

    private static final byte STATE = 1;
    private static final byte HISTORY = 2;
    private static final byte SNAPSHOT = 3;
    private static final byte ENTRY = 4;

    private Keys() {}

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

    /** Returns a key that sorts before the history records of all groups. */
    static byte[] firstHistory() {
        return new byte[] {HISTORY};
    }

    /** Returns a key that sorts after the history records of all groups. */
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
