package dev.coracle.effects;

import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * A key of the caller's choice with which a command is applied once, whoever repeats it and through whichever member. Within {@code
 * keepKeys}, a repetition gets the first result or refusal, and another command with the same key is refused. Each group has its
 * own keys.
 *
 * @param key 1 to {@value #MAX_BYTES} bytes in UTF-8, such as the header {@code Idempotency-Key} of an HTTP request
 */
public record Once(String key) {
    /** The longest key. */
    public static final int MAX_BYTES = 256;

    /** A key breaks the rules. Keys often come from an application's callers, who may be shown the text. */
    public static final class InvalidKeyException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        private InvalidKeyException(String message) {
            super(message);
        }
    }

    /** Checks the key. */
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

    /** Creates a key. */
    public static Once key(String key) {
        return new Once(key);
    }
}
