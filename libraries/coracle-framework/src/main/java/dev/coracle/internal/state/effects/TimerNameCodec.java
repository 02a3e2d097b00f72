package dev.coracle.internal.state.effects;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Encodes the names under which timers are stored. The first character says how the rest is encoded. */
public final class TimerNameCodec {
    /**
     * The prefix of a stored timer name that holds the application's name for the timer in UTF-8. That name may be
     * empty.
     */
    private static final String OF_COMMAND = "c";

    /**
     * The prefix for an application's timer name in UTF-16. It is used for names with an unpaired surrogate, which
     * UTF-8 would map to the same bytes as other names.
     */
    private static final String OF_MALFORMED_NAME = "m";

    /**
     * The name prefix of an internal timer that returns an undeliverable message to its sender. The timer's own ID
     * follows the prefix.
     */
    static final String OF_RETURN = "r";

    private TimerNameCodec() {}

    static String of(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (new String(bytes, StandardCharsets.UTF_8).equals(name)) {
            return OF_COMMAND + PendingEffect.nameOf(bytes);
        }
        ByteBuffer chars = ByteBuffer.allocate(Character.BYTES * name.length());
        chars.asCharBuffer().put(name);
        return OF_MALFORMED_NAME + PendingEffect.nameOf(chars.array());
    }

    /**
     * Converts a stored timer name back to the name that the application gave, for display to operators. A long name is
     * truncated.
     */
    public static String shown(String kept) {
        if (kept.isEmpty() || kept.startsWith(OF_RETURN)) {
            return "(the return of a message)";
        }
        byte[] bytes = PendingEffect.bytesOf(kept.substring(1));
        return MessagePayload.shortened(
                new String(bytes, kept.startsWith(OF_COMMAND) ? StandardCharsets.UTF_8 : StandardCharsets.UTF_16BE));
    }
}
