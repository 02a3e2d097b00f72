package dev.coracle.internal.state.effects;

import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.node.Failure;
import dev.coracle.node.text.Reason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** What a group remembers about the command that first used an idempotency key. */
sealed interface KeyOutcome {
    /** Returns the response to a later command with the same key and the given {@link #fingerprint}. */
    ClientSessionTable.Outcome repeat(long fingerprint);

    /** Returns a command's checksum and length. */
    static long fingerprint(byte[] command) {
        return (long) Checksums.of(command) << Integer.SIZE | command.length;
    }

    private static ClientSessionTable.Outcome reused(String where) {
        return new ClientSessionTable.Outcome.Refused(
                Failure.Kind.REFUSED_CONFIG,
                Reason.REUSED_KEY.words() + where + "; give each command a key of its own");
    }

    /**
     * The outcome of a key that has not shrunk. The key's payload consists of the command's fingerprint, an outcome code,
     * and the result or the reason for the refusal.
     */
    record Whole(PendingEffect key) implements KeyOutcome {
        static final byte RESULT = 0;
        static final byte NULL_RESULT = 1;
        static final byte REFUSED = 2;
        static final byte RESULT_GONE = 3;
        private static final int HEAD_BYTES = Long.BYTES + 1;

        static byte[] payload(long fingerprint, byte code, byte[] rest) {
            return ByteBuffer.allocate(HEAD_BYTES + rest.length)
                    .putLong(fingerprint)
                    .put(code)
                    .put(rest)
                    .array();
        }

        Shrunken shrink() {
            return new Shrunken(Shrunken.shorten(storedFingerprint()), key.payload()[Long.BYTES] == REFUSED);
        }

        private long storedFingerprint() {
            return ByteBuffer.wrap(key.payload()).getLong();
        }

        @Override
        public ClientSessionTable.Outcome repeat(long fingerprint) {
            byte[] payload = key.payload();
            long index = key.id().index();
            if (storedFingerprint() != fingerprint) {
                return reused(", at entry " + index);
            }
            byte[] rest = Arrays.copyOfRange(payload, HEAD_BYTES, payload.length);
            return switch (payload[Long.BYTES]) {
                case RESULT -> new ClientSessionTable.Outcome.Cached(rest);
                case NULL_RESULT -> new ClientSessionTable.Outcome.Applied(null);
                case REFUSED ->
                    new ClientSessionTable.Outcome.Refused(
                            Failure.Kind.COMMAND_REFUSED, new String(rest, StandardCharsets.UTF_8));
                default ->
                    new ClientSessionTable.Outcome.Refused(
                            Failure.Kind.RESULT_GONE,
                            "the command was applied, once, at " + index
                                    + "; its result could not be encoded, or has more than the "
                                    + ClientSessionTable.MAX_RESULT_BYTES
                                    + " bytes that are kept");
            };
        }
    }

    /** The outcome of a key that has shrunk to a hash, and has lost its result or the reason for its refusal. */
    record Shrunken(int shortFingerprint, boolean wasRefused) implements KeyOutcome {
        /** Folds the length into the checksum. Two commands that differ in only one of the two stay different. */
        private static int shorten(long fingerprint) {
            return (int) (fingerprint >>> Integer.SIZE) ^ (int) fingerprint;
        }

        @Override
        public ClientSessionTable.Outcome repeat(long fingerprint) {
            if (shortFingerprint != shorten(fingerprint)) {
                return reused("");
            }
            return wasRefused
                    ? new ClientSessionTable.Outcome.Refused(
                            Failure.Kind.COMMAND_REFUSED,
                            "the command was refused when its idempotency key was first used; the reason is no longer kept")
                    : new ClientSessionTable.Outcome.Refused(
                            Failure.Kind.RESULT_GONE,
                            "the command was applied, once; its result is no longer kept, because the memory for"
                                    + " idempotency keys is short");
        }
    }
}
