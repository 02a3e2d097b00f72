package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ExportImportRequest.Step;
import dev.coracle.entities.internal.format.ExportLine;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TableSchema;
import dev.coracle.entities.internal.schema.VersionedCodec;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Turn;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of a shard's export, with the values in the current schemas. The order of the items depends only on the
 * data, so the merged pages of any number of shards give the same file.
 */
final class ShardExporter {
    /**
     * The kinds of rows, in the order in which they are exported. An entity's timers, tasks and table rows are exported
     * right after its state.
     */
    private static final List<Byte> SECTIONS =
            List.of(RowKeys.STATE, RowKeys.KEPT, RowKeys.PARKED, RowKeys.WAITING, RowKeys.INBOX);

    /** The target size of an export page. It is small, because the client keeps one page per shard in memory. */
    private static final int PAGE_BYTES = 64 << 10;

    /**
     * How many bytes of one entity's timers and table rows are exported before the entity is continued on the next
     * page.
     */
    private static final int ENTITY_BYTES = 256 << 10;

    private static final int ROWS_PER_SCAN = 256;
    private static final int MAX_SHOWN = 100;
    private static final byte[] FINISHED = {};

    private final ShardSchemas schemas;
    private final UncommittedBatchState batch;
    private final boolean withCauses;
    private final boolean hasCurrentUntaggedCommands;
    private final List<ShardRowPage.Item> items = new ArrayList<>();

    /** For each length of entity keys, a row key below which the entities that are yet to be visited own no rows. */
    private final Map<Integer, byte[]> firstOwnedRows = new HashMap<>();

    /** The last row that has been read from the current section. */
    private byte[] lastRead = {0};

    private byte[] sortKey = {};
    private long bytes;

    ShardExporter(ShardSchemas schemas, UncommittedBatchState batch, boolean withCauses) {
        this.schemas = schemas;
        this.batch = batch;
        this.withCauses = withCauses;
        hasCurrentUntaggedCommands = schemas.recorded().hasCurrentUntaggedCommands();
    }

    /**
     * Returns the next page of the export. {@code cursor} is the key of the next row. If the previous page ended within
     * an entity, it is the last key read.
     */
    Step page(byte[] cursor, Turn<?, ?> turn) {
        byte[] from = cursor;
        if (cursor[0] == RowKeys.OWNED) {
            String key = RowKeys.entityOf(cursor);
            setSortKey(RowKeys.state(key));
            byte[] last = batch.timers.hasOwner(cursor) ? addOwned(key, RowKeys.numberOf(cursor), cursor, false) : null;
            return step(last == null ? RowKeys.after(RowKeys.state(key)) : last);
        }
        for (byte kind : SECTIONS.subList(SECTIONS.indexOf(cursor[0]), SECTIONS.size())) {
            from = from[0] == kind ? from : RowKeys.all(kind);
            ShardRowPage found;
            do {
                found = read(from, RowKeys.all(kind), ROWS_PER_SCAN, PAGE_BYTES);
                found.items().forEach(item -> lastRead = item.row());
                for (ShardRowPage.Item item : found.items()) {
                    setSortKey(item.row());
                    byte[] last = visit(item.row(), item.value(), false);
                    from = RowKeys.after(item.row());
                    boolean isLate = items.size() >= ShardExportImportHandler.MIN_STEP_ITEMS && turn.isOver();
                    if (last != null || bytes >= PAGE_BYTES || isLate) {
                        return step(last == null ? from : last);
                    }
                }
            } while (found.hasMore());
        }
        return step(FINISHED);
    }

    /**
     * Returns an entity's data for display: its state, timers, tasks, table rows and waiting messages. Long lists are
     * truncated.
     */
    Step show(String key) {
        byte[] state = batch.rows.get(RowKeys.state(key));
        if (state != null) {
            visit(RowKeys.state(key), state, true);
        }
        for (byte[] prefix : List.of(RowKeys.of(RowKeys.PARKED, key), RowKeys.of(RowKeys.WAITING, key))) {
            read(prefix, prefix, MAX_SHOWN, ENTITY_BYTES)
                    .items()
                    .forEach(item -> visit(item.row(), item.value(), true));
        }
        return step(FINISHED);
    }

    private Step step(byte[] cursor) {
        return new Step(items, cursor, 0, "");
    }

    private ShardRowPage read(byte[] from, byte[] prefix, int limit, int fullBytes) {
        return batch.rows.list(from, RowKeys.end(prefix), false, limit, fullBytes, (row, value) -> value);
    }

    private void setSortKey(byte[] row) {
        sortKey = ByteBuffer.allocate(1 + row.length)
                .put((byte) SECTIONS.indexOf(row[0]))
                .put(row)
                .array();
    }

    /**
     * Adds one row's data to the page. If the row is an entity that does not fit completely, returns the key of the
     * last row read, and otherwise null.
     */
    private byte @Nullable [] visit(byte[] row, byte[] value, boolean isShown) {
        switch (row[0]) {
            case RowKeys.STATE -> {
                String key = RowKeys.textAt(row, 1);
                RowValueFormats.State state = RowValueFormats.STATE.decode(value);
                byte[] stored = state.value();
                add(
                        key,
                        "the state",
                        () -> new ExportLine.State(
                                key, current(schemas.own.state, stored, () -> schemas.decodeState(stored))));
                return isShown || mayOwnRows(key) ? addOwned(key, state.incarnation(), null, isShown) : null;
            }
            case RowKeys.KEPT -> add(RowKeys.entityOf(row), "an idempotency key", () -> keptOutcome(row, value));
            case RowKeys.PARKED -> {
                RowValueFormats.Parked parked = RowValueFormats.PARKED.decode(value);
                Letter letter = parked.letter();
                if (letter != null) {
                    add(
                            letter.to(),
                            "the parked message " + RowKeys.workIdOf(row),
                            () -> message(batch.withCause(row, letter), parked));
                }
            }
            default -> {
                Letter letter = RowValueFormats.LETTER.decode(value);
                add(letter.to(), "a waiting message", () -> message(batch.withCause(row, letter), null));
            }
        }
        return null;
    }

    /**
     * Returns false if an entity has no timers, tasks or table rows. Those rows are sorted by the length of the entity's
     * key first, so one search covers all entities with keys of that length, up to the next that has such a row.
     */
    private boolean mayOwnRows(String key) {
        byte[] prefix = RowKeys.of(RowKeys.OWNED, key);
        byte[] end = RowKeys.end(prefix);
        byte[] first = firstOwnedRows.get(prefix.length);
        if (first == null || Arrays.compareUnsigned(first, prefix) < 0) {
            // The bound keeps each page from stepping over the deleted rows of all later pages.
            byte[] bound = RowKeys.with(Arrays.copyOf(prefix, RowKeys.ENTITY_OFFSET), RowKeys.entityOfState(lastRead));
            bound = Arrays.compareUnsigned(bound, end) < 0 ? end : bound;
            first = Objects.requireNonNullElse(batch.rows.firstKey(prefix, bound), bound);
            firstOwnedRows.put(prefix.length, first);
        }
        return Arrays.compareUnsigned(first, end) < 0;
    }

    /**
     * Adds an entity's timers, tasks and table rows that follow the row {@code after}. Returns the last row read if the page is
     * full, or null if the entity is finished.
     */
    private byte @Nullable [] addOwned(String key, long incarnation, byte @Nullable [] after, boolean isShown) {
        long fullBytes = bytes + ENTITY_BYTES;
        Comparator<String> byCurrentName = Comparator.comparing((String stored) ->
                        Objects.requireNonNullElse(schemas.recorded().tableStoredAs(stored), stored))
                .thenComparing(Comparator.naturalOrder());
        List<String> tables = storedTables(key, incarnation);
        tables.sort(byCurrentName);
        for (String stored : tables) {
            byte[] prefix = RowKeys.table(key, incarnation, stored);
            boolean isWork = RowKeys.isTimer(prefix) || RowKeys.isTask(prefix);
            int order = after == null ? 1 : byCurrentName.compare(stored, RowKeys.tableOf(after));
            String table = isWork ? "" : schemas.recorded().tableStoredAs(stored);
            if (order < 0 || schemas.recorded().dropsTable(stored)) {
                continue;
            } else if (table == null) {
                add(new ExportLine.Unconvertible(
                        key, "the table " + stored + ": this version does not have the table"));
                continue;
            }
            byte[] from = after != null && order == 0 ? RowKeys.after(after) : prefix;
            ShardRowPage found = read(from, prefix, isShown ? MAX_SHOWN : Integer.MAX_VALUE, ENTITY_BYTES);
            int count = 0;
            if (!isShown && RowKeys.isTimer(prefix) && Arrays.equals(from, prefix) && !found.hasMore()) {
                // Sort the timers to preserve their order. After an import, timers with equal due times run in the
                // order in which the file lists them.
                found.items().stream()
                        .sorted(Comparator.comparingLong(
                                row -> RowValueFormats.TIMER.decode(row.value()).id()))
                        .forEach(row -> addOwnedRow(key, table, prefix, row));
                count = found.items().size();
            }
            for (; count < found.items().size() && bytes < fullBytes; count++) {
                addOwnedRow(key, table, prefix, found.items().get(count));
            }
            boolean hasMore = found.hasMore() || count < found.items().size();
            if (!isShown && (hasMore || bytes >= fullBytes)) {
                return count == 0 ? after : found.items().get(count - 1).row();
            } else if (hasMore && !isWork) {
                add(new ExportLine.MoreRows(key, table));
            }
        }
        return null;
    }

    /**
     * Returns the names of the tables in which an entity has rows, including the internal tables for its timers and
     * tasks.
     */
    private List<String> storedTables(String key, long incarnation) {
        List<String> names = new ArrayList<>();
        byte[] end = RowKeys.of(RowKeys.OWNED, key, incarnation + 1);
        byte[] row = batch.rows.firstKey(RowKeys.of(RowKeys.OWNED, key, incarnation), end);
        while (row != null) {
            names.add(RowKeys.tableOf(row));
            row = batch.rows.firstKey(RowKeys.end(RowKeys.table(key, incarnation, RowKeys.tableOf(row))), end);
        }
        return names;
    }

    private void addOwnedRow(String key, String table, byte[] prefix, ShardRowPage.Item row) {
        if (RowKeys.isTask(prefix)) {
            addTask(key, RowKeys.nameOfTask(row.row()), StoredTask.CODEC.decode(row.value()));
            return;
        } else if (RowKeys.isTimer(prefix)) {
            String name = RowKeys.nameOfTimer(row.row());
            RowValueFormats.Timer timer = RowValueFormats.TIMER.decode(row.value());
            ExportLine.Parking parked = parking(batch.parking.get(new ParkedJobId(key, timer.id())));
            add(
                    key,
                    "the timer " + name,
                    () -> new ExportLine.Timer(
                            key,
                            name,
                            Instant.ofEpochMilli(timer.timeMillis()),
                            command(timer.command()),
                            parked,
                            cause(batch.causeOf(row.row(), timer))));
            return;
        }
        TableSchema<?, ?> listed = schemas.type.tableNamed(table);
        SchemaVersion.TableCodecs codecs = Objects.requireNonNull(schemas.own.tables.get(table));
        Object rowKey = listed.keyOf(prefix, row.row());
        add(
                key,
                "the row " + rowKey + " of " + table,
                () -> new ExportLine.Row(
                        key,
                        table,
                        SchemaTaggedValue.byId(
                                codecs.keys().schema.id, codecs.keys().plain.encode(rowKey)),
                        current(codecs.rows(), row.value(), () -> schemas.decodeRow(table, row.value()))));
    }

    private void addTask(String key, String name, StoredTask task) {
        if (schemas.own.dropsTask(task.type())) {
            return;
        }
        add(key, "the task " + name, () -> {
            Object input = schemas.decodeTaskInput(task);
            return new ExportLine.Task(
                    key,
                    name,
                    Objects.requireNonNull(schemas.own.taskNamed(task.type())).name(),
                    schemas.encode(Objects.requireNonNull(schemas.own.inputOfTask(task.type())), input),
                    task.idempotencyKey(),
                    Instant.ofEpochMilli(task.startedMillis()),
                    task.isParked() ? null : Instant.ofEpochMilli(task.dueMillis()),
                    task.failures(),
                    task.reason());
        });
    }

    private ExportLine.Item keptOutcome(byte[] row, byte[] value) {
        RowValueFormats.Kept kept = RowValueFormats.KEPT.decode(value);
        String key = RowKeys.entityOf(row);
        String commandClass = null;
        String formerSchema = null;
        byte[] result = kept.refusal() == null ? kept.result() : null;
        if (kept.commandSchema() != 0) {
            ValueSchema schema = Objects.requireNonNull(CommandFingerprint.schemaOf(kept, "", schemas));
            commandClass = schemas.own.currentName(schema.type.fields.get(0).name());
            SchemaVersion.RequestClass own = schemas.own.classNamed(commandClass);
            formerSchema = own != null && own.schema().id == schema.id
                    ? null
                    : Base64.getEncoder().encodeToString(schema.bytes);
            result = result == null ? null : schemas.toCurrentResult(commandClass, result);
        } else if (!hasCurrentUntaggedCommands) {
            throw new IllegalArgumentException(
                    "it was stored before level 9, and the commands have changed since. Wait until it has expired");
        }
        return new ExportLine.IdempotencyKey(
                key,
                RowKeys.textAt(row, RowKeys.of(RowKeys.KEPT, key).length),
                HexFormat.of().toHexDigits(kept.fingerprint()),
                commandClass,
                formerSchema,
                result,
                ExportLine.Refused.of(kept.refusal()));
    }

    private ExportLine.Item message(Letter letter, RowValueFormats.@Nullable Parked parked) {
        byte[] refund = letter.refund();
        if (refund != null && letter.fromType().equals(schemas.own.typeName)) {
            refund = sentCommand(refund);
        } else if (refund != null && !new SchemaTaggedValue(refund).isTagged()) {
            throw new IllegalArgumentException(
                    "its compensating command was sent before level 9. Let the message run, or discard it");
        }
        return new ExportLine.Message(
                letter.to(),
                letter.from(),
                letter.fromType(),
                letter.fromShards().isEmpty() ? null : letter.fromShards(),
                sentCommand(letter.command()),
                refund,
                ExportLine.Refused.of(letter.reason()),
                letter.doublings(),
                parking(parked),
                cause(letter.cause()));
    }

    private @Nullable String cause(byte @Nullable [] stored) {
        return withCauses && stored != null ? HexFormat.of().formatHex(stored) : null;
    }

    /**
     * Converts a message's command to the current schema, unless the command includes its sender's schema. Such a
     * command may come from a newer application version, and be impossible to decode here.
     */
    private byte[] sentCommand(byte[] command) {
        return new SchemaTaggedValue(command).isInline() ? command : command(command);
    }

    private byte[] command(byte[] stored) {
        Object command = schemas.decodeRequest(stored);
        return SchemaTaggedValue.byId(
                schemas.own.classOf(command).schema().id,
                schemas.type.requests().encode(command));
    }

    private static byte[] current(VersionedCodec codec, byte[] stored, Supplier<Object> decoder) {
        return new SchemaTaggedValue(stored).schemaId() == codec.schema.id
                ? stored
                : SchemaTaggedValue.byId(codec.schema.id, codec.plain.encode(decoder.get()));
    }

    private static ExportLine.@Nullable Parking parking(RowValueFormats.@Nullable Parked parked) {
        return parked == null
                ? null
                : new ExportLine.Parking(
                        Instant.ofEpochMilli(parked.failures().sinceMillis()),
                        parked.failures().attempts(),
                        parked.failures().endedLeaders(),
                        parked.failures().reason(),
                        Instant.ofEpochMilli(parked.retryMillis() % RowValueFormats.Parked.PAUSED_MILLIS),
                        parked.forced());
    }

    /**
     * Runs a conversion, and adds the resulting item to the page. If the application's code throws during the
     * conversion, adds an error item instead.
     */
    private void add(String key, String subject, Supplier<ExportLine.Item> conversion) {
        try {
            add(conversion.get());
        } catch (Throwable e) {
            add(new ExportLine.Unconvertible(key, subject + ": " + EntityStringValidator.describe(e)));
        }
    }

    private void add(ExportLine.Item item) {
        byte[] encoded = ExportLine.CODEC.encode(item);
        items.add(new ShardRowPage.Item(sortKey, encoded));
        bytes += sortKey.length + encoded.length;
    }
}
