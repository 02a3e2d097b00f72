package dev.coracle.internal.state.machine;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The leader's record of which commands it has applied and refused in a range of consecutive entries.
 *
 * <p>The record is in the context of a later entry, so that it needs no write of its own. That context has the entry's
 * time, a byte for the {@link SkippedEntryFlag}, the byte {@code O}, the first index, and one byte for each run of up to
 * 64 equal outcomes. Its upper two bits are the outcome, and the others are the run's length minus 1.
 *
 * @param outcomes one outcome for each entry from {@code first} on
 */
// Array components are harmless in this record, because equals() is never called.
@SuppressWarnings("ArrayRecordComponent")
public record OutcomeRecord(long first, byte[] outcomes) {
    /** The entry did not reach the state machine: it has no command, or a duplicate, skipped or expired one. */
    static final byte NONE = 0;

    static final byte APPLIED = 1;
    static final byte REFUSED = 2;

    private static final byte TAG = 'O';
    private static final int TAG_OFFSET = Long.BYTES + 1;
    private static final int HEAD_BYTES = TAG_OFFSET + 1 + Long.BYTES;
    private static final int LENGTH_BITS = 6;
    private static final int MAX_RUN = 1 << LENGTH_BITS;

    public long last() {
        return first + outcomes.length - 1;
    }

    /** Returns the longest prefix whose context has at most {@code maxBytes}, or null if it would be empty. */
    @Nullable
    OutcomeRecord prefix(int maxBytes) {
        int end = 0;
        for (int bytes = HEAD_BYTES; bytes < maxBytes && end < outcomes.length; bytes++) {
            end += runAt(end);
        }
        return end == 0 ? null : end == outcomes.length ? this : new OutcomeRecord(first, Arrays.copyOf(outcomes, end));
    }

    /** Returns the context of an entry that has the given time and this record. */
    public byte[] toContext(long timeMillis) {
        int runs = 0;
        for (int start = 0; start < outcomes.length; start += runAt(start)) {
            runs++;
        }
        ByteBuffer out = ByteBuffer.allocate(HEAD_BYTES + runs);
        out.putLong(timeMillis).put((byte) 0).put(TAG).putLong(first);
        for (int start = 0; start < outcomes.length; start += runAt(start)) {
            out.put((byte) (outcomes[start] << LENGTH_BITS | (runAt(start) - 1)));
        }
        return out.array();
    }

    private int runAt(int start) {
        int length = 1;
        while (length < MAX_RUN && start + length < outcomes.length && outcomes[start + length] == outcomes[start]) {
            length++;
        }
        return length;
    }

    /** Returns the record in an entry's context, or null if it has none. */
    public static @Nullable OutcomeRecord in(byte @Nullable [] context) {
        if (context == null
                || context.length <= HEAD_BYTES
                || context[TAG_OFFSET] != TAG
                || (context[Long.BYTES] != 0 && !SkippedEntryFlag.isIn(context))) {
            return null;
        }
        int count = 0;
        for (int i = HEAD_BYTES; i < context.length; i++) {
            count += lengthOf(context[i]);
        }
        byte[] outcomes = new byte[count];
        int start = 0;
        for (int i = HEAD_BYTES; i < context.length; i++) {
            int end = start + lengthOf(context[i]);
            Arrays.fill(outcomes, start, end, (byte) (Byte.toUnsignedInt(context[i]) >> LENGTH_BITS));
            start = end;
        }
        return new OutcomeRecord(ByteBuffer.wrap(context).getLong(TAG_OFFSET + 1), outcomes);
    }

    private static int lengthOf(byte run) {
        return (run & (MAX_RUN - 1)) + 1;
    }
}
