package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One line of an export file. <b>The names of these records and of their components are the file's format.</b> A
 * component of type {@code byte[]} is a {@link SchemaTaggedValue}, which the file contains as JSON.
 *
 * <p>To add a kind of item, add a record here, read it in {@code ShardExporter}, and store and clear it in
 * {@code ShardImporter}. If it has a new kind of value, also extend {@code ExportLineJsonMapper.roleOf}.
 */
public sealed interface ExportLine {
    Codec<ExportLine> CODEC = Codec.records(ExportLine.class);

    /**
     * The first line of an export.
     *
     * @param schemas the schemas of the file's values, by role
     */
    record Header(int version, String type, @Nullable Frozen frozen, List<String> paused, Map<String, byte[]> schemas)
            implements ExportLine {
        public static final int VERSION = 1;

        public Header {
            require("type", type);
            require("paused", paused);
            require("schemas", schemas);
        }
    }

    /** The last line of an export. A user who edits the file can remove the number of items. */
    record End(@Nullable Long items) implements ExportLine {}

    /** A line that belongs to one entity. */
    sealed interface Item extends ExportLine {
        String key();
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

    record Timer(
            String key,
            String name,
            Instant time,
            byte[] command,
            @Nullable Parking parked) implements Item {
        public Timer {
            EntityStringValidator.checkKey("name", require("name", name), 1);
            require("time", time);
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
     * @param commandClass null if the outcome was stored before level 9. The result then has no tag
     * @param commandSchema in Base64, the schema of the fingerprinted bytes if it is not the class's current schema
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

    /** A received message that has not run yet. The components are those of a {@link Letter}. */
    record Message(
            String key,
            String from,
            String fromType,
            @Nullable String fromShards,
            byte[] command,
            byte @Nullable [] refund,
            @Nullable Refused refundReason,
            int doublings,
            @Nullable Parking parked)
            implements Item {
        public Message {
            EntityStringValidator.checkKey("from", require("from", from), 1);
            require("fromType", fromType);
            require("command", command);
        }
    }

    /** Stands in for an item that the leader could not convert to its current schema. */
    record Unconvertible(String key, String error) implements Item {}

    /** Tells that a request for one entity has left out further rows of a table. */
    record MoreRows(String key, String table) implements Item {}

    /** The freeze during which a file was exported. */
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

    /** The retry state of a parked timer or message. */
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

    private static void requireHex(String field, String value) {
        if (require(field, value).length() != 16 || !value.chars().allMatch(HexFormat::isHexDigit)) {
            throw new IllegalArgumentException(
                    field + ": " + EntityStringValidator.quoted(value) + " must have 16 hexadecimal digits");
        }
    }
}
