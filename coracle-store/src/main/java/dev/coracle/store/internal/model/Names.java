package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Objects;

/** Turns the application's texts into keys. */
public final class Names {
    // Parts of keys. Processes of all versions must agree on them.
    public static final String READ_WRITE_LOCKS = "rwlock:";
    public static final String READ = "read/";
    public static final String WRITE = "write/";
    public static final String SEMAPHORES = "semaphore:";
    public static final String WAITING = "wait/";
    public static final String HELD = "held/";
    public static final String PROCESSES = "coracle:process:";
    public static final String SHEDLOCK = "shedlock:";

    private static final int MAX_NAME_CHARS = 1024;
    private static final int MAX_QUOTED_BYTES = 100;

    private Names() {}

    /** A text as UTF-8. Unpaired surrogates are refused, since different texts would become the same bytes. */
    public static ByteString utf8(String field, String text) {
        if (Objects.requireNonNull(text, field)
                .codePoints()
                .anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
            throw new IllegalArgumentException(field + ": it has an unpaired surrogate, which UTF-8 cannot hold");
        }
        return ByteString.copyFromUtf8(text);
    }

    /** The name of a structure, if it has a valid length. */
    public static String check(String name) {
        if (Objects.requireNonNull(name, "name").isEmpty() || name.length() > MAX_NAME_CHARS) {
            throw new IllegalArgumentException(
                    "name: " + name.length() + " characters, must be from 1 to " + MAX_NAME_CHARS);
        }
        return name;
    }

    /** The name of a structure, escaped so that its keys lie below those of no other structure. */
    public static String escape(String name) {
        return escapePrefix(check(name));
    }

    /** The same for the beginning of a name, which may have any length. */
    public static String escapePrefix(String prefix) {
        return prefix.replace("%", "%25").replace("/", "%2F").replace(":", "%3A");
    }

    /** Reverses {@link #escape}. A text that no escaping gives is a name of etcd's clients, and stays as it is. */
    public static String unescape(String escaped) {
        String name = escaped.replace("%3A", ":").replace("%2F", "/").replace("%25", "%");
        return escapePrefix(name).equals(escaped) ? name : escaped;
    }

    /** Java's locks and those of etcd's clients have keys whose last part begins with their lease in hex. */
    public static boolean isQueueKey(ByteString key, long lease) {
        String hex = "/" + Long.toString(lease, 16);
        // Java's keys go on with a dash and a number.
        int from = Math.max(0, key.size() - hex.length() - 20);
        return key.substring(from).toString(StandardCharsets.ISO_8859_1).contains(hex);
    }

    /** The beginning of a key or a value for a message, in printable ASCII. */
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
