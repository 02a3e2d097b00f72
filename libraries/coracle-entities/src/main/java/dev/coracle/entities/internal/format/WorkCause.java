package dev.coracle.entities.internal.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.UUID;

/**
 * Identifies one timer or message among those of all clusters, and is the same when a restored shard repeats that work.
 * The idempotency keys of its tasks are derived from it, and so are the causes that its timers and messages store.
 * <b>No derivation may change between releases</b>, or a restore after an upgrade repeats payments.
 *
 * <p>A stored cause is a hash. Only an imported timer may have its <em>origin</em> instead, which is the identity that
 * it had without a stored cause. A hash is combined with the name of the shard set, because a copy under another name
 * runs beside the original, and with the entity's key, because users copy the lines of export files.
 */
public final class WorkCause {
    /** The level from which causes are stored. */
    public static final int LEVEL = 11;

    static final int HASH_BYTES = 16;
    static final int ORIGIN_BYTES = 4 * Long.BYTES;

    private static final HexFormat HEX = HexFormat.of();
    private static final ThreadLocal<MessageDigest> MD5 = ThreadLocal.withInitial(() -> {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    });

    private static final byte[] NO_HASH = {};

    /** The stored hash, or nothing if {@link #context} identifies the work alone. */
    private final byte[] hash;

    private final String context;

    private WorkCause(byte[] hash, String context) {
        this.hash = hash;
        this.context = context;
    }

    /** Returns the cause of a timer's command. {@code stored} is its stored cause or its origin. */
    public static WorkCause ofTimer(String shards, String entity, String name, byte[] stored) {
        if (stored.length == HASH_BYTES) {
            return new WorkCause(
                    stored, "t/" + shards + "/" + entity.length() + "/" + name.length() + "/" + entity + name);
        }
        ByteBuffer origin = ByteBuffer.wrap(stored);
        long source = origin.getLong();
        byte[] originalRow = RowKeys.with(RowKeys.timers(entity, origin.getLong()), name);
        return new WorkCause(
                NO_HASH, source + "/" + HEX.formatHex(originalRow) + "/" + origin.getLong() + "/" + origin.getLong());
    }

    /** Returns the cause of a message's command. A compensating command has the stored cause of its message. */
    public static WorkCause ofMessage(String shards, Letter letter, byte[] stored) {
        String kind = letter.reason() == null ? "m/" : "r/";
        return new WorkCause(stored, kind + shards + "/" + letter.to().length() + "/" + letter.to());
    }

    /**
     * Returns the origin of a timer without a stored cause. The timer's ID is not enough,
     * because a restored shard assigns the lost IDs again.
     *
     * @param source the random number that identifies the shard
     */
    public static byte[] originOf(long source, byte[] row, RowValueFormats.Timer timer) {
        return ByteBuffer.allocate(ORIGIN_BYTES)
                .putLong(source)
                .putLong(RowKeys.numberOf(row))
                .putLong(timer.id())
                .putLong(timer.timeMillis())
                .array();
    }

    /**
     * Returns the idempotency key of a task that the command starts. A stored hash omits the time, so the key then covers
     * the input, or new work after a restore would get the keys of lost work. It never covers the input's schema.
     */
    public UUID taskKey(String type, String name, SchemaTaggedValue input) {
        byte[] task = digest(hash, context + '\0' + type + '\0' + name);
        ByteBuffer key = ByteBuffer.wrap(hash.length == 0 ? task : digest(task, input.value()));
        // Some providers accept only version 4.
        return new UUID((key.getLong() & ~0xF000L) | 0x4000L, (key.getLong() & -1L >>> 2) | Long.MIN_VALUE);
    }

    /** Returns the cause to store in a timer that the command schedules. It omits the time, which a restore changes. */
    public byte[] forTimer(String name) {
        return digest(hash, context + "\0#t" + name);
    }

    /**
     * Returns the cause to store in a message that the command sends.
     *
     * @param route names the sender's shard set, the command's class and the recipient
     * @param ordinal counts the command's messages with this route, so that other messages do not affect the cause
     */
    public byte[] forMessage(String route, int ordinal) {
        return digest(hash, context + "\0#m" + ordinal + '/' + route);
    }

    /** Returns the cause to store in the timer that runs a task's outcome. */
    public static byte[] forOutcome(StoredTask task) {
        return digest(NO_HASH, "outcome/" + task.idempotencyKey());
    }

    /** Returns the cause to store in a message that has none, and that waits in the given row. */
    public static byte[] forWaitingMessage(long source, byte[] row, Letter letter) {
        return digest(
                NO_HASH,
                "waiting/" + source + "/" + HEX.formatHex(row) + "/" + HEX.formatHex(letter.command()) + "/"
                        + letter.fromType() + "/" + letter.from());
    }

    /** Returns a unique ID as a cause to store, for a message of a call. */
    public static byte[] bytesOf(UUID id) {
        return ByteBuffer.allocate(HASH_BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
    }

    private static byte[] digest(byte[] prefix, String text) {
        return digest(prefix, text.getBytes(UTF_8));
    }

    private static byte[] digest(byte[] prefix, byte[] rest) {
        MessageDigest md5 = MD5.get();
        md5.update(prefix);
        return md5.digest(rest);
    }
}
