package dev.coracle.internal.state.effects;

import dev.coracle.effects.Returned;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The payload of a message that one group sends to another. It is stored in a {@link PendingEffect} until it is
 * delivered.
 *
 * @param keyHash the hash of the message's key, which selects the recipient's shard; -1 if the message has no key
 * @param version the application version that the command needs
 * @param type the name of the group type that the recipient must have. It is empty if the message is being returned to
 *     its sender, because a group of any type accepts such a message
 * @param body the encoded command, or the content of a returned message; must not be modified
 */
// An array component is harmless in this record, because equals() is never called.
@SuppressWarnings("ArrayRecordComponent")
public record MessagePayload(long keyHash, int version, String type, byte[] body) {
    /**
     * The maximum overhead that a log entry adds to a message's command, for names, IDs and the reason for a refusal.
     */
    public static final int OVERHEAD_BYTES = 4 << 10;

    /**
     * The reason given when messages are returned because their recipient was deleted. This string must never change,
     * because it is stored in snapshots and is compared to recognize such returns.
     */
    static final String RECIPIENT_DELETED = "the group was deleted, and may have applied the message before";

    private static final int MAX_REASON_CHARS = 800;

    /**
     * Creates a message that returns a refused or undeliverable command to its sender. {@code shard} is the number of
     * the shard that sent the command.
     */
    static MessagePayload returnOf(byte[] command, String recipient, String reason, long shard) {
        byte[] body = new ByteWriter()
                .text(recipient)
                .text(shortened(reason))
                .rest(command)
                .toByteArray();
        return new MessagePayload(shard, 0, "", body);
    }

    public static String shortened(String reason) {
        return reason.length() <= MAX_REASON_CHARS ? reason : reason.substring(0, MAX_REASON_CHARS) + "...";
    }

    public boolean isReturn() {
        return type.isEmpty();
    }

    Returned returned() throws MalformedException {
        ByteReader in = new ByteReader(body);
        String recipient = in.text("recipient");
        String reason = in.text("reason");
        Returned.Kind kind = reason.equals(RECIPIENT_DELETED) ? Returned.Kind.RECIPIENT_DELETED : Returned.Kind.REFUSED;
        return new Returned(kind, recipient, reason, in.rest());
    }

    byte[] encode() {
        return new ByteWriter()
                .int64(keyHash)
                .int32(version)
                .text(type)
                .rest(body)
                .toByteArray();
    }

    public static MessagePayload decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        MessagePayload message =
                new MessagePayload(in.int64("keyHash"), in.int32("version"), in.text("type"), in.rest());
        if (message.isReturn()) {
            var unused = message.returned();
        }
        return message;
    }

    /** Returns the {@link #keyHash} of an encoded message. */
    static long keyHashOf(byte[] encoded) {
        return ByteBuffer.wrap(encoded).getLong();
    }

    /** Returns the {@link #version} of an encoded message. */
    public static int versionOf(byte[] encoded) {
        return ByteBuffer.wrap(encoded).getInt(Long.BYTES);
    }

    /** Returns the {@link #type} of an encoded message. */
    public static String typeOf(byte[] encoded) {
        int offset = Long.BYTES + 2 * Integer.BYTES;
        return new String(
                encoded, offset, ByteBuffer.wrap(encoded).getInt(offset - Integer.BYTES), StandardCharsets.UTF_8);
    }
}
