package dev.coracle.rocksdb;

import java.util.HexFormat;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * A write batch that rejects invalid operations as they are added. Without this check, RocksDB would fail halfway
 * through applying the batch, and then refuse all further writes to the database.
 */
final class ValidatingWriteBatch extends WriteBatch {
    private static final int MAX_QUOTED_BYTES = 64;

    private final StateMachineDatabaseOptions options;

    ValidatingWriteBatch(StateMachineDatabaseOptions options) {
        this.options = options;
    }

    @Override
    public void deleteRange(byte[] first, byte[] end) throws RocksDBException {
        requireDeletable(options, first, end);
        super.deleteRange(first, end);
    }

    static void requireDeletable(StateMachineDatabaseOptions options, byte[] first, byte[] end) {
        if (!options.hasBlockBasedTables()) {
            throw new IllegalArgumentException("deleteRange needs block-based tables, but configure has chosen "
                    + options.tableFactoryName() + ". Delete the keys one by one");
        }
        if (options.keyOrder().filter(order -> order.compare(first, end) > 0).isPresent()) {
            throw new IllegalArgumentException("deleteRange: the end key " + quote(end)
                    + " must not come before the start key " + quote(first) + ". Refuse such a command");
        }
    }

    @Override
    public void deleteRange(ColumnFamilyHandle family, byte[] first, byte[] end) throws RocksDBException {
        requireDeletable(options, first, end);
        super.deleteRange(family, first, end);
    }

    @Override
    public void merge(byte[] key, byte[] operand) throws RocksDBException {
        requireMergeOperator();
        super.merge(key, operand);
    }

    @Override
    public void merge(ColumnFamilyHandle family, byte[] key, byte[] operand) throws RocksDBException {
        requireMergeOperator();
        super.merge(family, key, operand);
    }

    private void requireMergeOperator() {
        if (!options.hasMergeOperator()) {
            throw new IllegalArgumentException("merge needs a merge operator; set one in configure");
        }
    }

    /**
     * Deletes a key with an ordinary delete. RocksDB's SingleDelete is unsafe for a key that was written more than
     * once, because a compaction can bring back an older value.
     */
    @Override
    public void singleDelete(byte[] key) throws RocksDBException {
        delete(key);
    }

    @Override
    public void singleDelete(ColumnFamilyHandle family, byte[] key) throws RocksDBException {
        delete(family, key);
    }

    private static String quote(byte[] key) {
        return "0x" + HexFormat.of().formatHex(key, 0, Math.min(key.length, MAX_QUOTED_BYTES))
                + (key.length > MAX_QUOTED_BYTES ? "..." : "");
    }
}
