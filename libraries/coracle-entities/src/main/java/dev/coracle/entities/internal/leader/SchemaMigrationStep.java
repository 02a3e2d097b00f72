package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.MigrationProgress;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.schema.RecordedSchemas;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TaskDefinition;
import dev.coracle.entities.internal.schema.VersionedCodec;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Turn;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Performs one step of a schema migration, which converts a shard's states, table rows, timers and tasks to the current
 * schemas. The last step retires the schemas that no stored value uses any more.
 *
 * <p>Stored results and waiting messages are not converted, because they are removed in time anyway. Their schemas are
 * retired by a later migration, once no such value uses them.
 */
final class SchemaMigrationStep {
    /** The kinds of rows that contain the application's values, sorted by row key. */
    private static final byte[] KINDS = {
        RowKeys.INBOX, RowKeys.KEPT, RowKeys.PARKED, RowKeys.OWNED, RowKeys.STATE, RowKeys.WAITING
    };

    /**
     * A marker in {@code inUse} that stands for stored command results without a schema ID. It is unknown which command
     * class produced such a result.
     */
    private static final String UNTAGGED_OUTCOMES = "untagged outcomes";

    private static final int ROWS_PER_SCAN = 256;
    private static final int MAX_LISTED_FAILURES = 5;

    private final ShardSchemas schemas;
    private final RecordedSchemas recorded;
    private final UncommittedBatchState batch;

    private final List<String> failures;

    /** The schemas that stored values still use, each identified by its {@link #usageKey}. */
    private final Set<String> inUse;

    private byte[] cursor;
    private long scanned;
    private long rewritten;
    private long failed;

    SchemaMigrationStep(ShardSchemas schemas, UncommittedBatchState batch) {
        this.schemas = schemas;
        this.batch = batch;
        recorded = schemas.recorded();
        MigrationProgress before = Objects.requireNonNullElse(
                batch.rows.get(RowKeys.migration(), MigrationProgress.CODEC),
                new MigrationProgress(RowKeys.all(KINDS[0]), 0, 0, 0, List.of(), List.of()));
        cursor = before.cursor();
        scanned = before.scanned();
        rewritten = before.rewritten();
        failed = before.failed();
        failures = new ArrayList<>(before.failures());
        inUse = new TreeSet<>(before.remaining());
    }

    /**
     * Converts rows until the next log entry is full or the time for building it is up. Returns the shard's migration
     * progress.
     */
    MigrationProgress step(Turn<?, ?> turn) {
        for (byte kind : KINDS) {
            if (cursor[0] < kind) {
                cursor = RowKeys.all(kind);
            }
            while (cursor[0] == kind) {
                byte[] end = RowKeys.end(RowKeys.all(kind));
                ShardRowPage found =
                        batch.rows.list(cursor, end, false, ROWS_PER_SCAN, Batch.FULL_BYTES, (key, row) -> row);
                for (ShardRowPage.Item item : found.items()) {
                    visit(item.row(), item.value());
                    cursor = RowKeys.after(item.row());
                    scanned++;
                    if (batch.bytes() >= Batch.FULL_BYTES || turn.isOver()) {
                        MigrationProgress progress = progress(cursor, List.copyOf(inUse));
                        batch.rows.put(RowKeys.migration(), MigrationProgress.CODEC.encode(progress));
                        return progress;
                    }
                }
                cursor = found.hasMore() ? cursor : end;
            }
        }
        return finish();
    }

    private MigrationProgress progress(byte[] next, List<String> remaining) {
        return new MigrationProgress(next, scanned, rewritten, failed, failures, remaining);
    }

    private void visit(byte[] row, byte[] value) {
        switch (row[0]) {
            case RowKeys.STATE -> {
                RowValueFormats.State state = RowValueFormats.STATE.decode(value);
                rewrite(
                        row,
                        state.value(),
                        SchemaHistory.STATE,
                        schemas.own.state.schema,
                        () -> schemas.encode(schemas.own.state, schemas.decodeState(state.value())),
                        next -> batch.rows.put(
                                row,
                                RowValueFormats.STATE.encode(new RowValueFormats.State(state.incarnation(), next))));
            }
            case RowKeys.OWNED -> {
                if (RowKeys.isTask(row)) {
                    visitTask(row, StoredTask.CODEC.decode(value));
                } else {
                    visitOwned(row, value);
                }
            }
            case RowKeys.KEPT -> noteOutcome(RowValueFormats.KEPT.decode(value));
            case RowKeys.PARKED ->
                noteMessage(RowValueFormats.PARKED.decode(value).letter());
            default -> noteMessage(RowValueFormats.LETTER.decode(value));
        }
    }

    private void visitTask(byte[] row, StoredTask task) {
        if (schemas.own.dropsTask(task.type())) {
            batch.tasks.remove(row);
            rewritten++;
            return;
        }
        TaskDefinition<?, ?> type = schemas.own.taskNamed(task.type());
        VersionedCodec input = schemas.own.inputOfTask(task.type());
        String role = SchemaHistory.TASK + task.type();
        if (type == null || input == null) {
            onFailure(row, task.input(), role, "this version does not have the task type");
            return;
        }
        rewrite(
                row,
                task.input(),
                role,
                type.name().equals(task.type()) ? input.schema : null,
                () -> schemas.encode(input, schemas.decodeTaskInput(task)),
                next -> batch.tasks.put(row, task.withInput(type.name(), next)));
    }

    private void visitOwned(byte[] row, byte[] value) {
        if (RowKeys.isTimer(row)) {
            RowValueFormats.Timer timer = RowValueFormats.TIMER.decode(value);
            String role = ShardSchemas.roleOfRequest(timer.command());
            SchemaVersion.RequestClass command = schemas.own.classNamed(role.substring(SchemaHistory.REQUEST.length()));
            rewrite(
                    row,
                    timer.command(),
                    role,
                    command == null ? null : command.schema(),
                    () -> schemas.encodeTimer(schemas.decodeRequest(timer.command())),
                    next -> batch.rows.put(row, RowValueFormats.TIMER.encode(timer.withCommand(next))));
            return;
        }
        String stored = RowKeys.tableOf(row);
        String table = recorded.tableStoredAs(stored);
        if (table != null) {
            VersionedCodec rows = schemas.rowsOf(table);
            rewrite(
                    row,
                    value,
                    SchemaHistory.ROW + stored,
                    rows.schema,
                    () -> schemas.encode(rows, schemas.decodeRow(table, value)),
                    next -> batch.rows.put(row, next));
        } else if (recorded.dropsTable(stored)) {
            batch.rows.delete(row);
            rewritten++;
        } else {
            onFailure(row, value, SchemaHistory.ROW + stored, "this version does not have the table");
        }
    }

    /**
     * Rewrites a row unless its value already has the current schema.
     *
     * @param conversion returns the value in the current schema. It runs the application's code, and may throw anything
     * @param store adds the row with the converted value to the batch
     */
    private void rewrite(
            byte[] row,
            byte[] value,
            String role,
            @Nullable ValueSchema current,
            Supplier<byte[]> conversion,
            Consumer<byte[]> store) {
        if (current != null && new SchemaTaggedValue(value).schemaId() == current.id) {
            return;
        }
        byte[] converted;
        try {
            converted = conversion.get();
        } catch (Throwable e) {
            onFailure(row, value, role, EntityStringValidator.describe(e));
            return;
        }
        if (converted.length > Batch.MAX_COMMAND_BYTES + SchemaTaggedValue.ID_TAG_BYTES) {
            onFailure(row, value, role, "the converted value has " + converted.length + " bytes, which is too large");
        } else {
            store.accept(converted);
            rewritten++;
        }
    }

    private void onFailure(byte[] row, byte[] value, String role, String reason) {
        inUse.add(usageKey(new SchemaTaggedValue(value).schemaId(), role));
        if (failed++ < MAX_LISTED_FAILURES) {
            String entity = row[0] == RowKeys.STATE ? RowKeys.textAt(row, 1) : RowKeys.entityOf(row);
            failures.add("the " + role + " of " + EntityStringValidator.quoted(entity) + ": "
                    + EntityStringValidator.shortened(reason, EntityStringValidator.MAX_REASON_CHARS));
        }
    }

    /**
     * Marks the schemas of a stored result and of its command as in use. Both are needed to answer a retry of the
     * command.
     */
    private void noteOutcome(RowValueFormats.Kept kept) {
        ValueSchema command = kept.commandSchema() == 0 ? null : CommandFingerprint.schemaOf(kept, "", schemas);
        if (command == null) {
            inUse.add(UNTAGGED_OUTCOMES);
        } else {
            String name = command.type.fields.get(0).name();
            inUse.add(usageKey(command.id, SchemaHistory.REQUEST + name));
            long resultSchema = new SchemaTaggedValue(kept.result()).schemaId();
            inUse.add(usageKey(resultSchema, SchemaHistory.RESULT + name));
            // The result may come from a later version, in which the command was renamed or replaced by any other.
            inUse.add(usageKey(resultSchema, SchemaHistory.RESULT + schemas.own.currentName(name)));
            if (schemas.own.classNamed(name) == null) {
                recorded.history.entries().stream()
                        .filter(entry ->
                                entry.schemaId() == resultSchema && entry.role().startsWith(SchemaHistory.RESULT))
                        .forEach(entry -> inUse.add(usageKey(entry)));
            }
        }
    }

    private void noteMessage(@Nullable Letter message) {
        if (message != null) {
            message.commandsOf(schemas.own.typeName).forEach(this::noteCommand);
        }
    }

    private void noteCommand(byte[] command) {
        String key = usageKey(new SchemaTaggedValue(command).schemaId(), ShardSchemas.roleOfRequest(command));
        // A message may use a schema that only its sender knows. To keep inUse small, add only schemas that this shard
        // has recorded.
        if (!inUse.contains(key)
                && recorded.history.entries().stream().anyMatch(entry -> key.equals(usageKey(entry)))) {
            inUse.add(key);
        }
    }

    /** Returns the key of a schema in {@link #inUse}. */
    private static String usageKey(long schemaId, String role) {
        return role + " " + schemaId;
    }

    private boolean isInUse(Entry entry) {
        return inUse.contains(usageKey(entry))
                || (entry.isUntagged()
                        && inUse.contains(UNTAGGED_OUTCOMES)
                        && RecordedSchemas.classOf(entry.role()) != null);
    }

    private static String usageKey(Entry entry) {
        return usageKey(entry.isUntagged() ? 0 : entry.schemaId(), entry.role());
    }

    private MigrationProgress finish() {
        schemas.own.roles(recorded::storedName).forEach(role -> inUse.add(usageKey(role.schema().id, role.name())));
        SchemaHistory before = recorded.history;
        List<Entry> entries = before.entries().stream()
                .map(entry -> isInUse(entry) ? entry : entry.retired())
                .toList();
        List<Long> others =
                before.versions().stream().filter(id -> id != schemas.own.id).toList();
        batch.rows.put(
                RowKeys.schemaHistory(),
                SchemaHistory.CODEC.encode(new SchemaHistory(
                        before.current(), true, entries, before.versions(), others, before.tables())));
        batch.rows.delete(RowKeys.migration());
        return progress(
                new byte[0],
                entries.stream()
                        .filter(Entry::isLive)
                        .flatMap(entry -> entry.declarations().stream().map(name -> name + " in the " + entry.role()))
                        .distinct()
                        .toList());
    }
}
