package dev.coracle.internal.effects.state;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** The names under which timers are kept. The first character tells what follows. */
public final class TimerNames {
    /** The application's name in UTF-8, which may be empty. */
    private static final String OF_COMMAND = "c";

    /** The same in UTF-16, for a name with half a surrogate pair, which UTF-8 would confuse with others. */
    private static final String OF_MALFORMED_NAME = "m";

    /** The id of a timer that returns a message which cannot be sent. */
    static final String OF_RETURN = "r";

    private TimerNames() {}

    static String of(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (new String(bytes, StandardCharsets.UTF_8).equals(name)) {
            return OF_COMMAND + Item.nameOf(bytes);
        }
        ByteBuffer chars = ByteBuffer.allocate(Character.BYTES * name.length());
        chars.asCharBuffer().put(name);
        return OF_MALFORMED_NAME + Item.nameOf(chars.array());
    }

    /** The application's name, for operators. A long one is shortened. */
    public static String shown(String kept) {
        if (kept.isEmpty() || kept.startsWith(OF_RETURN)) {
            return "(the return of a message)";
        }
        byte[] bytes = Item.bytesOf(kept.substring(1));
        return Message.shortened(
                new String(bytes, kept.startsWith(OF_COMMAND) ? StandardCharsets.UTF_8 : StandardCharsets.UTF_16BE));
    }
}
