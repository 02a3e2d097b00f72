package dev.coracle.entities.internal.schema;

import dev.coracle.entities.Table;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.RowKeys;
import org.jspecify.annotations.Nullable;

/** Implements {@link Table}, and encodes its keys and values. */
public final class TableSchema<K, V> implements Table<K, V> {
    private final String name;
    private final Class<K> keyClass;
    private final Class<V> valueClass;
    private final EntityValueCodec<V> values;

    public TableSchema(String name, Class<K> keyClass, Class<V> valueClass) {
        this.name = EntityStringValidator.name("table", name);
        if (!keyClass.equals(Long.class) && !keyClass.equals(String.class)) {
            throw new IllegalArgumentException(
                    "keys: " + keyClass.getTypeName() + " of the table \"" + name + "\" must be Long or String");
        }
        this.keyClass = keyClass;
        this.valueClass = valueClass;
        values = new EntityValueCodec<>("row of " + name, valueClass);
    }

    @Override
    public String name() {
        return name;
    }

    public EntityValueCodec<V> values() {
        return values;
    }

    EntityValueCodec<K> keys() {
        return new EntityValueCodec<>("key of " + name, keyClass);
    }

    public byte[] rowOf(byte[] prefix, K key) {
        if (key instanceof Long number) {
            return RowKeys.with(prefix, number);
        }
        EntityStringValidator.checkKey("the key of a row", (String) key, 0);
        return RowKeys.with(prefix, (String) key);
    }

    public K keyOf(byte[] prefix, byte[] row) {
        return keyClass.cast(
                keyClass.equals(Long.class)
                        ? RowKeys.numberAt(row, prefix.length)
                        : RowKeys.textAt(row, prefix.length));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TableSchema<?, ?> table
                && name.equals(table.name)
                && keyClass.equals(table.keyClass)
                && valueClass.equals(table.valueClass);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    @Override
    public String toString() {
        return name;
    }
}
