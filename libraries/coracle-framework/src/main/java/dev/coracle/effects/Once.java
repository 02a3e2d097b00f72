package dev.coracle.effects;

import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * An idempotency key (request key), chosen by the caller, that makes a command apply at most once. It does not matter
 * which client retries the command, or through which member.
 *
 * <p>The cluster retains the key for the time set with {@code keepKeys} on the builder or the group's type. During that time, a retry receives
 * the original result or refusal, and a different command with the same key is refused. Keys are scoped to one group.
 * Without that setting, a retry after ten minutes may fail with {@code RESULT_GONE} instead of receiving the result.
 *
 * @param key 1 to {@value #MAX_BYTES} bytes in UTF-8, such as the {@code Idempotency-Key} header of an HTTP request
 */
public record Once(String key) {
    /** The maximum length of an idempotency key, in UTF-8 bytes. */
    public static final int MAX_BYTES = 256;

    /**
     * Thrown if an idempotency key is empty, too long or not valid Unicode. The message is safe to show to the
     * application's users, who often supply the keys.
     */
    public static final class InvalidKeyException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        private InvalidKeyException(String message) {
            super(message);
        }
    }

    /**
     * Creates an idempotency key.
     *
     * @throws InvalidKeyException if the key is empty, too long or not valid Unicode
     */
    public Once {
        byte[] bytes = Objects.requireNonNull(key, "key").getBytes(StandardCharsets.UTF_8);
        if (bytes.length == 0 || bytes.length > MAX_BYTES) {
            throw new InvalidKeyException("key: " + bytes.length + " bytes, must have 1 to " + MAX_BYTES
                    + "; use a UUID, or a hash of a longer key");
        }
        if (!new String(bytes, StandardCharsets.UTF_8).equals(key)) {
            throw new InvalidKeyException("key: it has half of a surrogate pair, and must be valid Unicode");
        }
    }

    /**
     * Returns an idempotency key with the given value.
     *
     * @throws InvalidKeyException if the key is empty, too long or not valid Unicode
     */
    public static Once key(String key) {
        return new Once(key);
    }
}
