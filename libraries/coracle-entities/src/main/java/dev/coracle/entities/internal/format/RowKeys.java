package dev.coracle.entities.internal.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Builds and parses the keys of a shard's rows, as listed in {@code docs/internals/entities.md}. The first byte is the
 * kind of row. Numbers are encoded so that unsigned byte order matches numeric order.
 */
public final class RowKeys {
    public static final byte HEAD = 'H';
    public static final byte STATE = 's';
    public static final byte OWNED = 'r';
    public static final byte KEPT = 'k';
    public static final byte INBOX = 'i';
    public static final byte LINE = 'l';
    public static final byte WAITING = 'w';
    public static final byte PARKED = 'p';
    public static final byte SCHEMAS = 'S';
    public static final byte FIELD_INDEXES = 'X';

    // The following key prefixes belong to secondary indexes, which are sorted by time. Each index entry stores the key
    // of the row that it refers to.
    public static final byte TIMERS = 'T';
    public static final byte RETRIES = 'P';
    public static final byte LINES = 'L';
    public static final byte CHORES = 'C';
    public static final byte TASK_QUEUES = 'Q';

    /** The name of the internal table that holds an entity's tasks. Applications cannot give a table this name. */
    private static final String TASKS = "#";

    /** The position of the entity's key in the keys that {@link #of} builds. */
    public static final int ENTITY_OFFSET = 1 + Short.BYTES;

    private RowKeys() {}

    public static byte[] head() {
        return all(HEAD);
    }

    public static byte[] schemaHistory() {
        return new byte[] {SCHEMAS, 'h'};
    }

    public static byte[] schema(long id) {
        return with(new byte[] {SCHEMAS, 's'}, id);
    }

    public static byte[] eventSchemas() {
        return new byte[] {SCHEMAS, 'e'};
    }

    public static byte[] migration() {
        return new byte[] {SCHEMAS, 'm'};
    }

    public static byte[] membersWithoutShape() {
        return new byte[] {SCHEMAS, 'w'};
    }

    /** Returns the key prefix of all rows of a kind. */
    public static byte[] all(byte kind) {
        return new byte[] {kind};
    }

    /** Returns the key of an entity's state row. It has no length field, so that states are sorted by entity key. */
    public static byte[] state(String entity) {
        return with(all(STATE), entity);
    }

    /** Returns the key prefix of an entity's rows of a kind. */
    public static byte[] of(byte kind, String entity) {
        byte[] key = entity.getBytes(UTF_8);
        return ByteBuffer.allocate(ENTITY_OFFSET + key.length)
                .put(kind)
                .putShort((short) key.length)
                .put(key)
                .array();
    }

    public static byte[] of(byte kind, String entity, long number) {
        return with(of(kind, entity), number);
    }

    /** Returns the key prefix of the rows in one of an entity's tables. */
    public static byte[] table(String entity, long incarnation, String name) {
        return with(of(OWNED, entity, incarnation), name + '\0');
    }

    /** Returns the key prefix of an entity's timers, which are stored as a table with an empty name. */
    public static byte[] timers(String entity, long incarnation) {
        return table(entity, incarnation, "");
    }

    /** Returns the key prefix of an entity's tasks. */
    public static byte[] tasks(String entity, long incarnation) {
        return table(entity, incarnation, TASKS);
    }

    /** Returns the key prefix of a task queue. */
    public static byte[] taskQueue(String type, StoredTask.Queue queue) {
        return with(all(TASK_QUEUES), type + '\0' + queue.code);
    }

    /** Returns whether the key is an entry in the given queue of any task type. */
    public static boolean isInTaskQueue(byte[] key, StoredTask.Queue queue) {
        return key[0] == TASK_QUEUES && key[key.length - 2 * Long.BYTES - 1] == queue.code;
    }

    /** Returns the row key of a task's result timer, which runs the command that the task's handler has returned. */
    public static byte[] resultTimerOf(byte[] task) {
        return with(timers(entityOf(task), numberOf(task)), StoredTask.resultTimer(nameOfTask(task)));
    }

    public static boolean isTask(byte[] owned) {
        return owned[entityEnd(owned) + Long.BYTES] == TASKS.charAt(0);
    }

    public static String nameOfTask(byte[] row) {
        return textAt(row, entityEnd(row) + Long.BYTES + TASKS.length() + 1);
    }

    public static byte[] parked(ParkedJobId id) {
        return of(PARKED, id.key(), id.number());
    }

    public static byte[] inbox(long index) {
        return with(all(INBOX), index);
    }

    public static byte[] indexed(byte kind, long timeMillis, long id) {
        return with(with(all(kind), timeMillis), id);
    }

    public static byte[] with(byte[] prefix, long number) {
        return ByteBuffer.allocate(prefix.length + Long.BYTES)
                .put(prefix)
                .putLong(number ^ Long.MIN_VALUE)
                .array();
    }

    public static byte[] with(byte[] prefix, String text) {
        byte[] rest = text.getBytes(UTF_8);
        return ByteBuffer.allocate(prefix.length + rest.length)
                .put(prefix)
                .put(rest)
                .array();
    }

    /** Returns the smallest key that is greater than the given key. */
    public static byte[] after(byte[] row) {
        return Arrays.copyOf(row, row.length + 1);
    }

    /** Returns the smallest key that is greater than all keys with the given prefix. */
    public static byte[] end(byte[] prefix) {
        int length = prefix.length;
        while (prefix[length - 1] == -1) {
            length--;
        }
        byte[] end = Arrays.copyOf(prefix, length);
        end[length - 1]++;
        return end;
    }

    public static long numberAt(byte[] row, int offset) {
        return ByteBuffer.wrap(row).getLong(offset) ^ Long.MIN_VALUE;
    }

    public static String textAt(byte[] row, int offset) {
        return new String(row, offset, row.length - offset, UTF_8);
    }

    public static String entityOfState(byte[] row) {
        return textAt(row, 1);
    }

    public static String entityOf(byte[] row) {
        return new String(row, ENTITY_OFFSET, entityEnd(row) - ENTITY_OFFSET, UTF_8);
    }

    /** Returns the number that follows the entity key in a row's key. */
    public static long numberOf(byte[] row) {
        return numberAt(row, entityEnd(row));
    }

    public static ParkedJobId workIdOf(byte[] parked) {
        return new ParkedJobId(entityOf(parked), numberOf(parked));
    }

    public static boolean isTimer(byte[] owned) {
        return owned[entityEnd(owned) + Long.BYTES] == 0;
    }

    /** Returns the name of the table in the key of a table's row. */
    public static String tableOf(byte[] row) {
        int start = entityEnd(row) + Long.BYTES;
        int end = start;
        while (row[end] != 0) {
            end++;
        }
        return new String(row, start, end - start, UTF_8);
    }

    public static String nameOfTimer(byte[] row) {
        return textAt(row, entityEnd(row) + Long.BYTES + 1);
    }

    private static int entityEnd(byte[] row) {
        return ENTITY_OFFSET + ByteBuffer.wrap(row).getShort(1);
    }
}
