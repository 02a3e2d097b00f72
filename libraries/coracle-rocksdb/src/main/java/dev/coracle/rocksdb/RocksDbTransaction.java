package dev.coracle.rocksdb;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Changes to a {@link RocksDbStateMachine} that are written together or not at all. Reads see the transaction's own
 * changes, and a scan also sees those that its visitor makes to later keys. The changes stay on the heap until the
 * transaction ends.
 *
 * <p>A transaction is not thread-safe. Using it after {@link RocksDbStateMachine#transaction} has returned throws an
 * {@link IllegalStateException}.
 */
// RocksDB's WriteBatchWithIndex is not used, because it cannot delete ranges, and needs a family to exist before the
// transaction is known to succeed.
public final class RocksDbTransaction implements RocksDbReader {
    private final RocksDbStateMachine<?, ?> machine;
    private final StateMachineDatabase database;
    private final Comparator<byte[]> order;
    private final Map<String, FamilyChanges> changes = new TreeMap<>();
    private boolean ended;

    RocksDbTransaction(RocksDbStateMachine<?, ?> machine, StateMachineDatabase database) {
        this.machine = machine;
        this.database = database;
        order = database.options
                .keyOrder()
                .orElseThrow(() -> new IllegalStateException(
                        "a transaction cannot call the native comparator that configure has set; use write instead"));
    }

    @Override
    public byte @Nullable [] get(String family, byte[] key) {
        FamilyChanges pending = changesOf(family);
        byte[] value = pending.rows.get(key);
        if (value != null) {
            return value.clone();
        }
        return pending.hidesStored(key) ? null : machine.get(family, key);
    }

    @Override
    public void scan(String family, byte[] first, BiPredicate<byte[], byte[]> visitor) {
        MergingScan scan = new MergingScan(changesOf(family), first, visitor);
        machine.scan(family, first, scan::visitStored);
        scan.visitChangedUpTo(null);
    }

    /** Sets the value of a key. */
    public void put(byte[] key, byte[] value) {
        put(ColumnFamilies.DEFAULT, key, value);
    }

    /** Sets the value of a key in a column family. */
    public void put(String family, byte[] key, byte[] value) {
        changesOf(family).set(key, value.clone());
    }

    /** Deletes a key, if it exists. */
    public void delete(byte[] key) {
        delete(ColumnFamilies.DEFAULT, key);
    }

    /** Deletes a key from a column family, if it exists. */
    public void delete(String family, byte[] key) {
        changesOf(family).set(key, null);
    }

    /**
     * Deletes the keys from {@code first}, inclusive, to {@code end}, exclusive.
     *
     * @throws IllegalArgumentException if the range ends before it starts, or the table format cannot delete ranges
     */
    public void deleteRange(byte[] first, byte[] end) {
        deleteRange(ColumnFamilies.DEFAULT, first, end);
    }

    /**
     * Deletes a column family's keys from {@code first}, inclusive, to {@code end}, exclusive.
     *
     * @throws IllegalArgumentException if the range ends before it starts, or the table format cannot delete ranges
     */
    public void deleteRange(String family, byte[] first, byte[] end) {
        FamilyChanges pending = changesOf(family);
        ValidatingWriteBatch.requireDeletable(database.options, first, end);
        pending.deleteRange(first.clone(), end.clone());
    }

    private FamilyChanges changesOf(String family) {
        if (ended) {
            throw new IllegalStateException("the transaction has ended; use it only in the function that received it");
        }
        database.families.requireDeclared(family);
        return changes.computeIfAbsent(family, unused -> new FamilyChanges());
    }

    void end() {
        ended = true;
    }

    /** Adds all changes to a batch, and creates the families that they need. */
    void addTo(WriteBatch batch) throws RocksDBException {
        for (Map.Entry<String, FamilyChanges> family : changes.entrySet()) {
            FamilyChanges pending = family.getValue();
            if (pending.rows.isEmpty() && pending.deletedRanges.isEmpty()) {
                continue;
            }
            ColumnFamilyHandle handle = machine.familyForWriting(family.getKey());
            for (Map.Entry<byte[], byte[]> range : pending.deletedRanges.entrySet()) {
                batch.deleteRange(handle, range.getKey(), range.getValue());
            }
            for (Map.Entry<byte[], byte @Nullable []> row : pending.rows.entrySet()) {
                byte[] value = row.getValue();
                if (value == null) {
                    batch.delete(handle, row.getKey());
                } else {
                    batch.put(handle, row.getKey(), value);
                }
            }
        }
    }

    /** The changes to one column family. The rows take precedence over the deleted ranges. */
    private final class FamilyChanges {
        /** The new value of each changed key, or null for a deletion. */
        final NavigableMap<byte[], byte @Nullable []> rows = new TreeMap<>(order);

        /** The end of each deleted range, by its first key. Ranges that overlap are merged. */
        final NavigableMap<byte[], byte[]> deletedRanges = new TreeMap<>(order);

        void set(byte[] key, byte @Nullable [] value) {
            // Replace the key too, as RocksDB does if its comparator treats different bytes as equal.
            rows.remove(key);
            rows.put(key.clone(), value);
        }

        void deleteRange(byte[] first, byte[] end) {
            rows.subMap(first, end).clear();
            Map.Entry<byte[], byte[]> atFirst = deletedRangeAt(first);
            Map.Entry<byte[], byte[]> atEnd = deletedRangeAt(end);
            deletedRanges.subMap(first, true, end, true).clear();
            deletedRanges.put(atFirst == null ? first : atFirst.getKey(), atEnd == null ? end : atEnd.getValue());
        }

        boolean hidesStored(byte[] key) {
            return rows.containsKey(key) || deletedRangeAt(key) != null;
        }

        private Map.@Nullable Entry<byte[], byte[]> deletedRangeAt(byte[] key) {
            Map.Entry<byte[], byte[]> range = deletedRanges.floorEntry(key);
            return range != null && order.compare(key, range.getValue()) < 0 ? range : null;
        }
    }

    /** Merges a family's changes into a scan of its stored rows. */
    private final class MergingScan {
        private final FamilyChanges pending;
        private final BiPredicate<byte[], byte[]> visitor;

        /** The changed rows that the scan has not passed yet. This is a live view, so the visitor may change them. */
        private NavigableMap<byte[], byte @Nullable []> ahead;

        private boolean continues = true;

        MergingScan(FamilyChanges pending, byte[] first, BiPredicate<byte[], byte[]> visitor) {
            this.pending = pending;
            this.visitor = visitor;
            ahead = pending.rows.tailMap(first.clone(), true);
        }

        boolean visitStored(byte[] key, byte[] value) {
            visitChangedUpTo(key);
            if (continues && !pending.hidesStored(key)) {
                visit(key, value);
            }
            return continues;
        }

        /** Visits the changed rows up to and including a key, or all of them if it is null. */
        void visitChangedUpTo(byte @Nullable [] last) {
            while (continues) {
                Map.Entry<byte[], byte @Nullable []> row = ahead.firstEntry();
                if (row == null || (last != null && order.compare(row.getKey(), last) > 0)) {
                    return;
                }
                visit(row.getKey(), row.getValue());
            }
        }

        private void visit(byte[] key, byte @Nullable [] value) {
            ahead = pending.rows.tailMap(key, false);
            continues = value == null || visitor.test(key.clone(), value.clone());
        }
    }
}
