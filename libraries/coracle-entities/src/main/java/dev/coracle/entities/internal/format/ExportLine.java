package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One line of an entity export file. <b>Renaming a nested record or one of its components changes the file format.</b>
 * A component of type {@code byte[]} is a {@link SchemaTaggedValue}, and is written to the file as JSON.
 *
 * <p>To export a new kind of item, add a record here, read it in {@code ShardExporter}, and store and clear it in
 * {@code ShardImporter}. If the item has a new kind of value, also extend {@code ExportLineJsonMapper.roleOf}.
 */
public sealed interface ExportLine {
    Codec<ExportLine> CODEC = Codec.records(ExportLine.class);

    /**
     * The first line of an export file.
     *
     * @param schemas the schemas of the file's values, by the value's role, such as {@code state}
     */
    record Header(int version, String type, @Nullable Frozen frozen, List<String> paused, Map<String, byte[]> schemas)
            implements ExportLine {
        public static final int WITHOUT_CAUSES = 1;
        public static final int WITH_CAUSES = 2;

        public Header {
            require("type", type);
            require("paused", paused);
            require("schemas", schemas);
        }
    }

    /**
     * The last line of an export file. {@code items} is the item count, or null if a user who edited the file removed
     * it.
     */
    record End(@Nullable Long items) implements ExportLine {}

    /** A line that belongs to one entity. */
    sealed interface Item extends ExportLine {
        String key();

        /** Returns the error message for an item that precedes its entity's state. */
        default String missingStateProblem() {
            return "key: " + EntityStringValidator.quoted(key())
                    + " has no state in an earlier line; put an entity's state before its rows and timers";
        }

        /** Returns the error message for an item that would overwrite an earlier one. */
        default String duplicateProblem() {
            String field = "name";
            if (this instanceof State) {
                field = "key";
            } else if (this instanceof Row) {
                field = "rowKey";
            } else if (this instanceof IdempotencyKey) {
                field = "idempotencyKey";
            }
            return field + ": is a duplicate of an earlier line; remove one of the lines";
        }
    }

    record State(String key, byte[] state) implements Item {
        public State {
            require("state", state);
        }
    }

    record Row(String key, String table, byte[] rowKey, byte[] value) implements Item {
        public Row {
            require("table", table);
            require("rowKey", rowKey);
            require("value", value);
        }
    }

    /** A pending timer. {@code cause} is its stored {@link WorkCause} or its origin, in hexadecimal. */
    record Timer(
            String key,
            String name,
            Instant time,
            byte[] command,
            @Nullable Parking parked,
            @Nullable String cause) implements Item {
        public Timer {
            EntityStringValidator.checkKey("name", require("name", name), 1);
            require("time", time);
            checkCause(cause, true);
            require("command", command);
        }
    }

    /**
     * A task that has not finished.
     *
     * @param nextAttempt null if the task was given up and is parked
     */
    record Task(
            String key,
            String name,
            String taskType,
            byte[] input,
            String idempotencyKey,
            Instant started,
            @Nullable Instant nextAttempt,
            int failures,
            String reason)
            implements Item {
        public Task {
            StoredTask.checkName(require("name", name));
            require("taskType", taskType);
            require("input", input);
            EntityStringValidator.checkKey("idempotencyKey", require("idempotencyKey", idempotencyKey), 1);
            require("started", started);
            require("reason", reason);
        }
    }

    /**
     * The stored outcome of a command that had an idempotency key.
     *
     * @param commandClass the name of the command's class, or null if the outcome was stored before data format version
     *     9. In that case the result does not identify its schema
     * @param commandSchema the Base64 schema with which the command was encoded for {@code fingerprint}, or null if
     *     that is the current schema of the command's class
     */
    record IdempotencyKey(
            String key,
            String idempotencyKey,
            String fingerprint,
            @Nullable String commandClass,
            @Nullable String commandSchema,
            byte @Nullable [] result,
            @Nullable Refused refusal)
            implements Item {
        public IdempotencyKey {
            EntityStringValidator.checkKey("idempotencyKey", require("idempotencyKey", idempotencyKey), 1);
            requireHex("fingerprint", fingerprint);
            require("result", refusal == null ? result : refusal);
        }
    }

    /** A message that an entity has received but not yet processed. See {@link Letter} for the record components. */
    record Message(
            String key,
            String from,
            String fromType,
            @Nullable String fromShards,
            byte[] command,
            byte @Nullable [] refund,
            @Nullable Refused refundReason,
            int doublings,
            @Nullable Parking parked,
            @Nullable String cause)
            implements Item {
        public Message {
            EntityStringValidator.checkKey("from", require("from", from), 1);
            require("fromType", fromType);
            checkCause(cause, false);
            require("command", command);
        }
    }

    /** A placeholder for an exported item that could not be converted to the current schema. */
    record Unconvertible(String key, String error) implements Item {}

    /**
     * A line that says that a table has more rows than were returned. It occurs only when a single entity's data is
     * displayed.
     */
    record MoreRows(String key, String table) implements Item {}

    /** Identifies the freeze (a pause of all writes) that was in effect during the export. */
    record Frozen(String id, List<String> otherTypes) {
        public Frozen {
            requireHex("frozen.id", id);
            require("frozen.otherTypes", otherTypes);
            if (otherTypes.size() > 1024) {
                throw new IllegalArgumentException(
                        "frozen.otherTypes: has " + otherTypes.size() + " names, must have at most 1024");
            }
            otherTypes.forEach(type -> EntityStringValidator.name("frozen.otherTypes", String.valueOf(type)));
        }
    }

    /** The retry state of a parked (failed or paused) timer or message. */
    record Parking(Instant since, int attempts, int endedLeaders, String reason, Instant nextAttempt, boolean forced) {
        public Parking {
            require("parked.since", since);
            require("parked.reason", reason);
            require("parked.nextAttempt", nextAttempt);
        }
    }

    record Refused(String code, String message) {
        public Refused {
            EntityStringValidator.name("code", require("code", code));
            require("message", message);
        }

        public static @Nullable Refused of(@Nullable RequestFailureReason problem) {
            return problem == null ? null : new Refused(problem.code(), problem.text());
        }

        public static @Nullable RequestFailureReason toProblem(@Nullable Refused refused) {
            return refused == null ? null : RequestFailureReason.refused(refused.code, refused.message);
        }
    }

    private static <T> T require(String field, @Nullable T value) {
        if (value == null) {
            throw new IllegalArgumentException(field + ": is missing");
        }
        return value;
    }

    private static void checkCause(@Nullable String cause, boolean mayBeOrigin) {
        if (cause == null) {
            return;
        }
        boolean isOrigin = mayBeOrigin && cause.length() == 2 * WorkCause.ORIGIN_BYTES;
        if ((!isOrigin && cause.length() != 2 * WorkCause.HASH_BYTES)
                || !cause.chars().allMatch(HexFormat::isHexDigit)) {
            throw new IllegalArgumentException("cause: " + EntityStringValidator.quoted(cause)
                    + " is damaged; use the value that was exported, or remove the field");
        }
    }

    private static void requireHex(String field, String value) {
        if (require(field, value).length() != 16 || !value.chars().allMatch(HexFormat::isHexDigit)) {
            throw new IllegalArgumentException(
                    field + ": " + EntityStringValidator.quoted(value) + " must have 16 hexadecimal digits");
        }
    }
}
