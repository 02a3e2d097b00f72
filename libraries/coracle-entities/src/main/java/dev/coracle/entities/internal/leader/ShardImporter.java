package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ExportImportRequest.Step;
import dev.coracle.entities.internal.format.ExportLine;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.format.WorkCause;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TableSchema;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Turn;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Performs one step of an import on a shard's leader. An item is validated before any of its rows is written. */
final class ShardImporter {
    /**
     * The kinds of rows to scan, in this order, when deleting an earlier import. Other imported rows are deleted along
     * with these.
     */
    private static final List<Byte> CLEARED =
            List.of(RowKeys.OWNED, RowKeys.STATE, RowKeys.PARKED, RowKeys.WAITING, RowKeys.CHORES);

    /**
     * The time limit for storing items. It exceeds that of other batches, because the client must send the remaining
     * items again. An importing shard runs no commands, but those of other groups may wait for its thread.
     */
    private static final long STORE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int ROWS_PER_CLEAR = 2048;
    private static final int MAX_REASON_CHARS = 2 * EntityStringValidator.MAX_REASON_CHARS;
    private static final Instant LATEST = Instant.ofEpochMilli(Long.MAX_VALUE / 2);

    private final ShardSchemas schemas;
    private final UncommittedBatchState batch;

    /** The row that was last checked for a duplicate. */
    private byte[] uniqueRow = new byte[0];

    ShardImporter(ShardSchemas schemas, UncommittedBatchState batch) {
        this.schemas = schemas;
        this.batch = batch;
    }

    /** Deletes the next batch of rows left by an earlier import. Messages in the shard's inbox are kept. */
    Step clear(byte[] cursor) {
        ShardFence.Import run = Objects.requireNonNull(batch.fence.lastImport());
        // Delete nothing once this import has stored items: the request is then a late retry.
        int first = run.items() > 0 ? CLEARED.size() : CLEARED.indexOf(cursor[0]);
        for (byte kind : CLEARED.subList(first, CLEARED.size())) {
            byte[] from = cursor[0] == kind ? cursor : RowKeys.all(kind);
            ShardRowPage found = batch.rows.list(
                    from,
                    RowKeys.end(RowKeys.all(kind)),
                    false,
                    ROWS_PER_CLEAR,
                    ShardRowPage.FULL_BYTES,
                    (key, row) -> row);
            for (ShardRowPage.Item item : found.items()) {
                delete(item.row(), item.value());
                from = RowKeys.after(item.row());
                if (batch.bytes() >= Batch.FULL_BYTES) {
                    break;
                }
            }
            if (!found.items().isEmpty()) {
                return new Step(List.of(), from, 0, "");
            }
        }
        return new Step(List.of(), new byte[0], 0, "");
    }

    private void delete(byte[] row, byte[] value) {
        if (row[0] == RowKeys.OWNED && RowKeys.isTimer(row)) {
            batch.timers.remove(row);
        } else if (row[0] == RowKeys.OWNED && RowKeys.isTask(row)) {
            batch.tasks.remove(row);
        } else if (row[0] == RowKeys.PARKED) {
            batch.parking.remove(RowKeys.workIdOf(row));
        } else if (row[0] == RowKeys.WAITING) {
            batch.blockedMessages.removeFirst(RowKeys.entityOf(row));
        } else {
            batch.rows.delete(row);
            if (row[0] == RowKeys.CHORES && value[0] == RowKeys.KEPT) {
                batch.sweeper.removeKey(value);
            }
        }
    }

    /**
     * Imports the given items, skipping those already stored. Stops early if an item is invalid, or if the write batch
     * reaches its size or time limit.
     */
    Step store(long first, List<byte[]> items, Turn<?, ?> turn) {
        ShardFence.Import run = Objects.requireNonNull(batch.fence.lastImport());
        long stored = run.items();
        String failure = "";
        try {
            for (boolean hasRoom = true; hasRoom && stored < first + items.size(); stored++) {
                store(ExportLine.CODEC.decode(items.get(Math.toIntExact(stored - first))));
                boolean isLate = stored - run.items() >= ShardExportImportHandler.MIN_STEP_ITEMS
                        && turn.elapsedNanos() >= STORE_NANOS;
                hasRoom = batch.bytes() < Batch.FULL_BYTES && !isLate;
            }
        } catch (IllegalArgumentException e) {
            failure = EntityStringValidator.shortened(String.valueOf(e.getMessage()), MAX_REASON_CHARS);
        } finally {
            batch.fence = batch.fence.withImport(new ShardFence.Import(run.runId(), run.phase(), stored, 0, 0));
        }
        return new Step(List.of(), new byte[0], stored, failure);
    }

    /** Imports each item into a scratch batch. Stops early if an item is invalid, or at the batch's time limit. */
    Step check(long first, List<byte[]> items, Turn<?, ?> turn) {
        List<ShardRowPage.Item> rows = new ArrayList<>();
        String failure = "";
        try {
            while (rows.size() < items.size()
                    && (rows.size() < ShardExportImportHandler.MIN_STEP_ITEMS || !turn.isOver())) {
                ExportLine line = ExportLine.CODEC.decode(items.get(rows.size()));
                ShardImporter scratch = new ShardImporter(schemas, batch.scratch());
                if (line instanceof ExportLine.Item item && !(line instanceof ExportLine.State)) {
                    // The client checks that an earlier line has this state.
                    scratch.batch.rows.put(
                            RowKeys.state(item.key()),
                            RowValueFormats.STATE.encode(new RowValueFormats.State(1, new byte[0])));
                }
                scratch.store(line);
                rows.add(new ShardRowPage.Item(scratch.uniqueRow, new byte[0]));
            }
        } catch (IllegalArgumentException e) {
            failure = EntityStringValidator.shortened(String.valueOf(e.getMessage()), MAX_REASON_CHARS);
        }
        return new Step(rows, new byte[0], first + rows.size(), failure);
    }

    private void store(ExportLine line) {
        if (line instanceof ExportLine.State state) {
            byte[] value = convert(
                    "state",
                    () -> schemas.encode(
                            schemas.own.state,
                            schemas.decodeState(schemas.requireImportable(schemas.own.state, state.state()))));
            batch.rows.put(
                    unused(state, RowKeys.state(state.key())),
                    RowValueFormats.STATE.encode(new RowValueFormats.State(batch.nextId(), value)));
        } else if (line instanceof ExportLine.Row row) {
            storeRow(row);
        } else if (line instanceof ExportLine.Timer timer) {
            storeTimer(timer);
        } else if (line instanceof ExportLine.Task task) {
            storeTask(task);
        } else if (line instanceof ExportLine.IdempotencyKey outcome) {
            storeOutcome(outcome);
        } else if (line instanceof ExportLine.Message message) {
            storeMessage(message);
        } else {
            throw new IllegalArgumentException("kind: the line has no data, so the file is not a complete export");
        }
    }

    @SuppressWarnings("unchecked") // Safe: the table's own codec decodes the key.
    private void storeRow(ExportLine.Row row) {
        String name = schemas.own.formerTables.getOrDefault(row.table(), row.table());
        if (name.isEmpty()) {
            return; // The application has declared that this table is dropped.
        }
        TableSchema<Object, ?> table = (TableSchema<Object, ?>) schemas.type.tableNamed(name);
        SchemaVersion.TableCodecs codecs = Objects.requireNonNull(schemas.own.tables.get(name));
        byte[] prefix =
                RowKeys.table(row.key(), incarnationOf(row), schemas.recorded().storedName(name));
        byte[] key = convert("rowKey", () -> table.rowOf(prefix, schemas.decodeRowKey(name, row.rowKey())));
        batch.rows.put(
                unused(row, key),
                convert(
                        "value",
                        () -> schemas.encode(
                                codecs.rows(),
                                schemas.decodeRow(name, schemas.requireImportable(codecs.rows(), row.value())))));
    }

    private void storeTimer(ExportLine.Timer timer) {
        byte[] command = convert(
                "command",
                () -> schemas.encodeTimer(
                        schemas.decodeRequest(schemas.requireImportable(schemas.own.requests, timer.command()))));
        byte[] row = unused(timer, RowKeys.with(RowKeys.timers(timer.key(), incarnationOf(timer)), timer.name()));
        long id = batch.nextId();
        batch.timers.put(row, new RowValueFormats.Timer(millisOf(timer.time()), id, command, causeOf(timer.cause())));
        if (timer.parked() != null) {
            batch.timerIndex.remove(millisOf(timer.time()), id);
            park(new ParkedJobId(timer.key(), id), timer.parked(), null, row);
        }
    }

    private void storeTask(ExportLine.Task item) {
        if (schemas.own.dropsTask(item.taskType())) {
            return;
        }
        StoredTask task = new StoredTask(
                item.taskType(),
                item.input(),
                item.idempotencyKey(),
                batch.nextId(),
                millisOf(item.started()),
                item.nextAttempt() == null ? StoredTask.GIVEN_UP : millisOf(item.nextAttempt()),
                Math.max(0, item.failures()),
                EntityStringValidator.shortened(item.reason(), MAX_REASON_CHARS));
        byte[] input = convert("input", () -> {
            schemas.requireImportable(schemas.own.inputOfTask(task.type()), task.input());
            Object decoded = schemas.decodeTaskInput(task);
            return schemas.encode(Objects.requireNonNull(schemas.own.inputOfTask(task.type())), decoded);
        });
        batch.tasks.put(
                unused(item, RowKeys.with(RowKeys.tasks(item.key(), incarnationOf(item)), item.name())),
                task.withInput(
                        Objects.requireNonNull(schemas.own.taskNamed(task.type()))
                                .name(),
                        input));
    }

    private void storeOutcome(ExportLine.IdempotencyKey item) {
        String commandClass = item.commandClass();
        byte[] result = Objects.requireNonNullElse(item.result(), new byte[0]);
        long schemaId = 0;
        byte[] formerSchema = null;
        if (commandClass == null && !schemas.recorded().hasCurrentUntaggedCommands()) {
            throw new IllegalArgumentException("commandClass: is missing, and the type's commands have changed since"
                    + " its shards were created. Import into new shards");
        } else if (commandClass != null) {
            SchemaVersion.RequestClass own = schemas.own.classNamed(commandClass);
            if (item.commandSchema() != null) {
                formerSchema = convert(
                        "commandSchema",
                        () -> ValueSchema.decode(Base64.getDecoder().decode(item.commandSchema())).bytes);
            } else if (own == null) {
                throw new IllegalArgumentException("commandClass: " + EntityStringValidator.quoted(commandClass)
                        + " is not a command of the type");
            }
            schemaId = formerSchema == null ? Objects.requireNonNull(own).schema().id : ValueSchema.hash(formerSchema);
            if (item.refusal() == null) {
                result = convert(
                        "result",
                        () -> schemas.toCurrentResult(
                                commandClass,
                                schemas.requireImportable(
                                        own == null ? null : own.result(), Objects.requireNonNull(item.result()))));
            }
        }
        byte[] row = unused(item, RowKeys.with(RowKeys.of(RowKeys.KEPT, item.key()), item.idempotencyKey()));
        batch.rows.put(
                row,
                RowValueFormats.KEPT.encode(new RowValueFormats.Kept(
                        HexFormat.fromHexDigitsToLong(item.fingerprint()),
                        result,
                        ExportLine.Refused.toProblem(item.refusal()),
                        schemaId,
                        formerSchema)));
        batch.sweeper.expireAfter(schemas.type.keyTime(), row);
    }

    private void storeMessage(ExportLine.Message message) {
        byte[] refund = message.refund() == null ? null : withInlineSchema(message.refund());
        if (refund != null && refund.length + RowKeys.state(message.key() + message.from()).length > Letter.MAX_BYTES) {
            throw new IllegalArgumentException("refund: must not exceed " + Letter.MAX_BYTES + " bytes");
        }
        boolean isFromOwnType = message.fromShards() == null && message.refundReason() == null;
        Letter letter = new Letter(
                message.key(),
                withInlineSchema(message.command()),
                message.from(),
                isFromOwnType ? schemas.own.typeName : message.fromType(),
                Objects.requireNonNullElse(message.fromShards(), ""),
                refund,
                ExportLine.Refused.toProblem(message.refundReason()),
                message.doublings(),
                causeOf(message.cause()));
        for (byte[] command : letter.commandsOf(schemas.own.typeName)) {
            convert("command or refund", () -> schemas.requireImportable(schemas.own.requests, command));
        }
        // Only an entity's first waiting message may be imported as parked (set aside after failing). Compensating
        // commands are exempt from this rule.
        if (message.parked() != null && (letter.reason() != null || !batch.blockedMessages.exists(message.key()))) {
            park(new ParkedJobId(message.key(), batch.nextId()), message.parked(), letter, null);
        } else {
            batch.blockedMessages.setAside(letter);
        }
    }

    private byte @Nullable [] causeOf(@Nullable String exported) {
        if (exported != null && !batch.storesCauses) {
            throw new IllegalArgumentException("cause: needs level " + WorkCause.LEVEL
                    + ". Run `coracle cluster require --level " + WorkCause.LEVEL + "`, or import into a new cluster");
        }
        return exported == null ? null : HexFormat.of().parseHex(exported);
    }

    private byte[] withInlineSchema(byte[] command) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(command);
        return schemas.writerOf(tagged, "", schemas.own.requests.schema).inline(tagged.value());
    }

    private void park(ParkedJobId id, ExportLine.Parking parked, @Nullable Letter letter, byte @Nullable [] timerRow) {
        String reason = EntityStringValidator.shortened(parked.reason(), MAX_REASON_CHARS);
        var failures = new RowValueFormats.Failures(
                millisOf(parked.since()), Math.max(0, parked.attempts()), parked.endedLeaders(), reason);
        batch.parking.put(
                id,
                new RowValueFormats.Parked(
                        millisOf(parked.nextAttempt()), parked.forced(), failures, letter, timerRow));
    }

    private static long millisOf(Instant time) {
        return time.isBefore(Instant.EPOCH)
                ? 0
                : (time.isAfter(LATEST) ? LATEST : time.plusNanos(999_999)).toEpochMilli();
    }

    private long incarnationOf(ExportLine.Item item) {
        RowValueFormats.State state = batch.rows.get(RowKeys.state(item.key()), RowValueFormats.STATE);
        if (state == null) {
            throw new IllegalArgumentException(item.missingStateProblem());
        }
        return state.incarnation();
    }

    private byte[] unused(ExportLine.Item item, byte[] row) {
        uniqueRow = row;
        if (batch.rows.get(row) != null) {
            throw new IllegalArgumentException(item.duplicateProblem());
        }
        return row;
    }

    /** Runs a conversion of one field. A conversion runs the application's code, which may throw anything. */
    private static byte[] convert(String field, Supplier<byte[]> conversion) {
        byte[] value;
        try {
            value = conversion.get();
        } catch (Throwable e) {
            throw new IllegalArgumentException(field + ": " + EntityStringValidator.describe(e), e);
        }
        if (value.length > Batch.MAX_COMMAND_BYTES + SchemaTaggedValue.ID_TAG_BYTES) {
            throw new IllegalArgumentException(field + ": has " + value.length + " bytes, must not exceed "
                    + Batch.MAX_COMMAND_BYTES + "; move a part of the value into a table");
        }
        return value;
    }
}
