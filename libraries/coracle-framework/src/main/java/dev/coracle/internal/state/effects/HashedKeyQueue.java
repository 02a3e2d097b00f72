package dev.coracle.internal.state.effects;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency keys that have shrunk to a hash, in the order in which they shrank. Not thread-safe.
 *
 * <p>A key is a record of integers in a chunk, because objects would take several times the memory. The stored fields
 * of a record never change, so a snapshot copies only the list of chunks. For lookups, each record links to the
 * previous one in the same bucket. Removing the oldest record needs no unlinking, since a search ends at
 * {@link #first}.
 */
final class HashedKeyQueue {
    /** The heap usage of a key: its record, and its share of the buckets. Part of the replicated rules. */
    static final int KEY_BYTES = 30;

    // A record begins with 127 bits of the key's SHA-256. The lowest bit of its first integer marks a refusal.
    private static final int HASH_INTS = 4;
    private static final int FINGERPRINT = 4;
    private static final int EXPIRY_SECONDS = 5;
    private static final int STORED_INTS = 6;
    private static final int PREVIOUS = 6;
    private static final int RECORD_INTS = 7;

    private static final int CHUNK_RECORDS = 128;
    private static final int POSITIONS_PER_BUCKET = 4;
    private static final long MAX_SECONDS = 0xFFFF_FFFFL;
    private static final int[] REMOVED = {};

    private List<int[]> chunks = new ArrayList<>();

    /** The position of the newest record in each bucket, or -1. */
    private int[] buckets = {};

    /** The position of the oldest record. */
    private int first;

    /** The position after the newest record. */
    private int end;

    private @Nullable MessageDigest sha256;

    int size() {
        return end - first;
    }

    long bytes() {
        return (long) size() * KEY_BYTES;
    }

    /** Returns the expiry time of the oldest key, or {@link Long#MAX_VALUE} if there is none. */
    long firstMillis() {
        return size() == 0 ? Long.MAX_VALUE : expiryMillis(first);
    }

    /** Returns the outcome of a key, or null if the key is unknown or has expired. */
    KeyOutcome.@Nullable Shrunken find(String name, long nowMillis) {
        if (size() == 0) {
            return null;
        }
        int[] hash = recordOf(name);
        for (int position = buckets[bucketOf(hash[1])]; position >= first; position = get(position, PREVIOUS)) {
            int offset = offsetOf(position);
            if ((get(position, 0) & ~1) == hash[0]
                    && Arrays.equals(chunkOf(position), offset + 1, offset + HASH_INTS, hash, 1, HASH_INTS)
                    && expiryMillis(position) > nowMillis) {
                return new KeyOutcome.Shrunken(get(position, FINGERPRINT), (get(position, 0) & 1) != 0);
            }
        }
        return null;
    }

    /** Adds a key. Its expiry time is rounded up to a second. */
    void add(String name, KeyOutcome.Shrunken outcome, long expiryMillis) {
        int[] record = recordOf(name);
        record[0] |= outcome.wasRefused() ? 1 : 0;
        record[FINGERPRINT] = outcome.shortFingerprint();
        record[EXPIRY_SECONDS] = (int) Math.max(0, Math.min((expiryMillis + 999) / 1000, MAX_SECONDS));
        append(record);
    }

    void removeFirst() {
        first++;
        if (first % CHUNK_RECORDS == 0) {
            chunks.set(first / CHUNK_RECORDS - 1, REMOVED);
            if (size() < buckets.length) {
                reindex();
            }
        }
    }

    private void append(int[] record) {
        if (end == buckets.length * POSITIONS_PER_BUCKET) {
            reindex();
        }
        if (end % CHUNK_RECORDS == 0) {
            chunks.add(new int[CHUNK_RECORDS * RECORD_INTS]);
        }
        System.arraycopy(record, 0, chunkOf(end), offsetOf(end), STORED_INTS);
        link(end++);
    }

    /** Numbers the positions from the oldest remaining chunk, and sizes the buckets for as many further keys. */
    private void reindex() {
        int removed = first / CHUNK_RECORDS;
        chunks = new ArrayList<>(chunks.subList(removed, chunks.size()));
        first -= removed * CHUNK_RECORDS;
        end -= removed * CHUNK_RECORDS;
        buckets = new int[Math.max(end, CHUNK_RECORDS) * 2 / POSITIONS_PER_BUCKET];
        Arrays.fill(buckets, -1);
        for (int position = first; position < end; position++) {
            link(position);
        }
    }

    private void link(int position) {
        int bucket = bucketOf(get(position, 1));
        chunkOf(position)[offsetOf(position) + PREVIOUS] = buckets[bucket];
        buckets[bucket] = position;
    }

    private int bucketOf(int hash) {
        return (int) ((Integer.toUnsignedLong(hash) * buckets.length) >>> Integer.SIZE);
    }

    private long expiryMillis(int position) {
        return Integer.toUnsignedLong(get(position, EXPIRY_SECONDS)) * 1000;
    }

    private int get(int position, int field) {
        return chunkOf(position)[offsetOf(position) + field];
    }

    private int[] chunkOf(int position) {
        return chunks.get(position / CHUNK_RECORDS);
    }

    private static int offsetOf(int position) {
        return position % CHUNK_RECORDS * RECORD_INTS;
    }

    /** Returns a record that contains only the hash of a key. */
    private int[] recordOf(String name) {
        if (sha256 == null) {
            try {
                sha256 = MessageDigest.getInstance("SHA-256");
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("every Java platform has SHA-256", e);
            }
        }
        int[] record = new int[STORED_INTS];
        ByteBuffer.wrap(sha256.digest(PendingEffect.bytesOf(name)))
                .asIntBuffer()
                .get(record, 0, HASH_INTS);
        record[0] &= ~1;
        return record;
    }

    EffectSnapshotSection pin() {
        List<int[]> pinned = List.copyOf(chunks);
        int from = first;
        int to = end;
        return out -> {
            out.writeInt(to - from);
            ByteBuffer bytes = ByteBuffer.allocate(STORED_INTS * Integer.BYTES);
            IntBuffer ints = bytes.asIntBuffer();
            for (int position = from; position < to; position++) {
                ints.put(0, pinned.get(position / CHUNK_RECORDS), offsetOf(position), STORED_INTS);
                out.write(bytes.array());
            }
        };
    }

    void read(DataInputStream in) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(STORED_INTS * Integer.BYTES);
        IntBuffer ints = bytes.asIntBuffer();
        int[] record = new int[STORED_INTS];
        for (int left = in.readInt(); left > 0; left--) {
            in.readFully(bytes.array());
            ints.get(0, record);
            append(record);
        }
    }
}
