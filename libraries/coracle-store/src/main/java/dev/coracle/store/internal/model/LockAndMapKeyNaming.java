package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Objects;

/** Validates and escapes the names of locks, maps and other structures, and defines the prefixes of their keys. */
public final class LockAndMapKeyNaming {
    // The prefixes and path segments of the store keys for locks and related data. They must never change, because
    // processes of different versions share these keys.
    public static final String READ_WRITE_LOCKS = "rwlock:";
    public static final String READ = "read/";
    public static final String WRITE = "write/";
    public static final String SEMAPHORES = "semaphore:";
    public static final String WAITING = "wait/";
    public static final String HELD = "held/";
    public static final String PROCESSES = "coracle:process:";
    public static final String MAPS = "map:";
    public static final String MAP_SCHEMAS = "coracle:map-schema:";
    public static final String SHEDLOCK = "shedlock:";

    private static final int MAX_NAME_CHARS = 1024;
    private static final int MAX_QUOTED_BYTES = 100;

    private LockAndMapKeyNaming() {}

    /**
     * Encodes a string as UTF-8. Rejects unpaired surrogates, since different strings would otherwise get the same
     * bytes.
     */
    public static ByteString utf8(String field, String text) {
        if (Objects.requireNonNull(text, field)
                .codePoints()
                .anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
            throw new IllegalArgumentException(field + ": it has an unpaired surrogate, which UTF-8 cannot hold");
        }
        return ByteString.copyFromUtf8(text);
    }

    /** Checks that the name of a lock, map or similar object has a valid length, and returns the name. */
    public static String check(String name) {
        if (Objects.requireNonNull(name, "name").isEmpty() || name.length() > MAX_NAME_CHARS) {
            throw new IllegalArgumentException(
                    "name: " + name.length() + " characters, must be from 1 to " + MAX_NAME_CHARS);
        }
        return name;
    }

    /** Checks and escapes a structure's name, so that its keys cannot fall under another structure's prefix. */
    public static String escape(String name) {
        return escapePrefix(check(name));
    }

    /** Percent-encodes the separator characters in a name or name prefix, without checking its length. */
    public static String escapePrefix(String prefix) {
        return prefix.replace("%", "%25").replace("/", "%2F").replace(":", "%3A");
    }

    /**
     * Reverses {@link #escape}. If that method cannot have produced the string, then an etcd client wrote it, and it is
     * returned unchanged.
     */
    public static String unescape(String escaped) {
        String name = escaped.replace("%3A", ":").replace("%2F", "/").replace("%25", "%");
        return escapePrefix(name).equals(escaped) ? name : escaped;
    }

    /**
     * Returns whether a key looks like that of a lock's holder or waiter. Both Coracle and etcd begin the last path
     * segment of such a key with the lease ID in hex.
     */
    public static boolean isQueueKey(ByteString key, long lease) {
        String hex = "/" + Long.toString(lease, 16);
        // Search only the end of the key. Include 20 extra bytes, because Coracle's lock keys have a dash and a number
        // after the lease ID.
        int from = Math.max(0, key.size() - hex.length() - 20);
        return key.substring(from).toString(StandardCharsets.ISO_8859_1).contains(hex);
    }

    /** Quotes the beginning of a key or a value in printable ASCII, for use in messages. */
    public static String quote(ByteString bytes) {
        StringBuilder text = new StringBuilder("\"");
        for (int i = 0; i < Math.min(bytes.size(), MAX_QUOTED_BYTES); i++) {
            byte next = bytes.byteAt(i);
            if (next >= ' ' && next <= '~' && next != '"' && next != '\\') {
                text.append((char) next);
            } else {
                text.append("\\x").append(HexFormat.of().toHexDigits(next));
            }
        }
        return text.append(bytes.size() > MAX_QUOTED_BYTES ? "\"..." : "\"").toString();
    }
}
