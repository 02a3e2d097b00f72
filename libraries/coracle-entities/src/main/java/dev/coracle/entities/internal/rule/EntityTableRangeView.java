package dev.coracle.entities.internal.rule;

import dev.coracle.entities.Page;
import dev.coracle.entities.Table;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TableSchema;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** Implements {@link Table.View} as a key range of one entity's table. */
class EntityTableRangeView<K, V> implements Table.View<K, V> {
    /**
     * The key prefix under which one entity's table is stored, with the objects needed to access its rows.
     *
     * @param check throws an exception if the table may no longer be used
     */
    record Place<K, V>(
            TableSchema<K, V> table,
            ShardSchemas schemas,
            byte[] prefix,
            String entity,
            RowSource rows,
            HandlerExecutionScope scope,
            Runnable check) {}

    /** A modifiable view of all rows of one entity's table. */
    static final class Writable<K, V> extends EntityTableRangeView<K, V> implements Table.Rows<K, V> {
        private final Consumer<Batch.Write> writes;

        Writable(Place<K, V> place, Consumer<Batch.Write> writes) {
            super(place);
            this.writes = writes;
        }

        @Override
        public void put(K key, V value) {
            writes.accept(new Batch.Write(
                    rowOf(key),
                    place.schemas.encode(
                            place.schemas.rowsOf(place.table.name()), Objects.requireNonNull(value, "value"))));
        }

        @Override
        public void remove(K key) {
            writes.accept(new Batch.Write(rowOf(key), null));
        }
    }

    final Place<K, V> place;
    private final byte[] from;
    private final byte[] end;

    EntityTableRangeView(Place<K, V> place) {
        this(place, place.prefix, RowKeys.end(place.prefix));
    }

    private EntityTableRangeView(Place<K, V> place, byte[] from, byte[] end) {
        this.place = place;
        this.from = from;
        this.end = end;
    }

    @Override
    public Optional<V> get(K key) {
        byte[] row = rowOf(key);
        return isBefore(row, from) || !isBefore(row, end)
                ? Optional.empty()
                : Optional.ofNullable(place.rows.get(row)).map(this::decode);
    }

    @Override
    public Table.View<K, V> from(K key) {
        return within(rowOf(key), end);
    }

    @Override
    public Table.View<K, V> after(K key) {
        return within(RowKeys.after(rowOf(key)), end);
    }

    @Override
    public Table.View<K, V> upTo(K key) {
        return within(from, RowKeys.after(rowOf(key)));
    }

    @Override
    public Table.View<K, V> before(K key) {
        return within(from, rowOf(key));
    }

    @Override
    public Page<K, V> first(int limit) {
        return read(limit, false);
    }

    @Override
    public Page<K, V> last(int limit) {
        return read(limit, true);
    }

    final byte[] rowOf(K key) {
        place.check.run();
        if (key instanceof String text) {
            KeyArguments.check("the key of a row", text, 0);
        }
        return place.table.rowOf(place.prefix, key);
    }

    private Table.View<K, V> within(byte[] low, byte[] high) {
        return new EntityTableRangeView<>(place, isBefore(from, low) ? low : from, isBefore(high, end) ? high : end);
    }

    private static boolean isBefore(byte[] row, byte[] other) {
        return Arrays.compareUnsigned(row, other) < 0;
    }

    private Page<K, V> read(int limit, boolean descending) {
        place.check.run();
        EntityStringValidator.checkLimit(limit);
        ShardRowPage found = place.rows.list(
                from, end, descending, limit, EntityHandlerRunner.MAX_READ_BYTES, (key, value) -> value);
        if (found.hasMore() && found.items().size() < limit) {
            throw place.scope.fail(
                    RequestFailureReason.Kind.TOO_LARGE,
                    "limit: " + limit + " rows of \"" + place.table + "\" must not exceed "
                            + EntityHandlerRunner.MAX_READ_BYTES + " bytes, which "
                            + found.items().size() + " have; read fewer at a time");
        }
        return new Page<>(
                found.items().stream()
                        .map(item ->
                                new Page.Entry<>(place.table.keyOf(place.prefix, item.row()), decode(item.value())))
                        .toList(),
                found.hasMore());
    }

    @SuppressWarnings("unchecked") // The cast is safe: the table's codec decodes values of type V.
    private V decode(byte[] value) {
        return (V) place.scope.decode(
                () -> place.schemas.decodeRow(place.table.name(), value),
                place.table.values().role(),
                place.entity,
                place.schemas::onUndecodable);
    }
}
