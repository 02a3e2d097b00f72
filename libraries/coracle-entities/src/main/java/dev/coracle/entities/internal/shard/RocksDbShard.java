package dev.coracle.entities.internal.shard;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.leader.ScanBudget;
import dev.coracle.entities.internal.rows.InboxWriteBuffer;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.node.StorageException;
import dev.coracle.rocksdb.RocksDbStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.TablePropertiesCollectorFactory;

/** An entity shard that stores its rows in RocksDB. */
final class RocksDbShard extends RocksDbStateMachine<ShardRequest, ShardResponse> implements ShardStateMachine {
    private final InboxWriteBuffer rows = new InboxWriteBuffer(new DiskRows());
    private final ShardState state;
    private final RocksRangeScanner scanner = new RocksRangeScanner();

    /** The key of the last failed lookup since the last write. Indexes repeat that lookup for each new entity. */
    private byte @Nullable [] absentKey;

    RocksDbShard(EntitySchema<?> schema, String group, CrossShardPoisonJobTracker hostSuspects) {
        state = new ShardState(schema, group, rows, hostSuspects, ScanBudget.PROCESS);
    }

    @Override
    public ShardState state() {
        return state;
    }

    @Override
    protected void configure(Options options) {
        // Add a Bloom filter to RocksDB's memtable, because most lookups of idempotency keys and timers find nothing.
        options.setMemtableWholeKeyFiltering(true).setMemtablePrefixBloomSizeRatio(0.005);
        // Leave flushes to RocksRangeScanner, whose range deletions work only in a newer write buffer.
        options.setMemtableMaxRangeDeletions(0);
        // Make RocksDB compact files that contain many tombstones. A follower does not scan its rows, so its first scan
        // after becoming leader would otherwise be slow.
        try (var compactor = TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(50_000, 25_000, 0)) {
            options.setTablePropertiesCollectorFactory(List.of(compactor));
        }
    }

    @Override
    public synchronized void open(Path directory) throws IOException, StorageException {
        rows.clear();
        scanner.knownEmpty.clear();
        absentKey = null;
        super.open(directory);
        try {
            state.load();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    @Override
    public synchronized void checkpoint(Path target) throws IOException {
        rows.flush();
        super.checkpoint(target);
    }

    @Override
    public Optional<PinnedState> digest() {
        rows.flush();
        return super.digest();
    }

    @Override
    public void close() {
        state.close();
        super.close();
    }

    private final class DiskRows implements RowStore {
        @Override
        public byte @Nullable [] get(byte[] key) {
            synchronized (RocksDbShard.this) {
                byte[] value = Arrays.equals(key, absentKey) ? null : RocksDbShard.this.get(key);
                absentKey = value == null ? key : null;
                return value;
            }
        }

        /**
         * Scans a range of keys. If a subrange has many tombstones but no rows, writes a range deletion for it to speed
         * up later scans. The shard's lock is held throughout. No other thread can therefore close the database, or
         * write a row that the range deletion would erase.
         */
        @Override
        public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
            synchronized (RocksDbShard.this) {
                try {
                    for (RocksRangeScanner.Range empty : scanner.scan(db(), from, end, descending, visitor)) {
                        RocksDbShard.this.write(batch -> batch.deleteRange(empty.from(), empty.end()));
                    }
                } catch (RocksDBException e) {
                    throw new StorageFailedException(
                            "RocksDB cannot read " + db().getName() + " (" + e.getMessage()
                                    + "). Check the disk, then restart or repair this replica",
                            new IOException(e));
                }
            }
        }

        @Override
        public void write(List<Batch.Write> writes) {
            synchronized (RocksDbShard.this) {
                absentKey = null;
                store(writes);
                for (Batch.Write write : writes) {
                    if (write.value() != null) {
                        scanner.knownEmpty.onPut(write.key());
                    }
                }
            }
        }

        private void store(List<Batch.Write> writes) {
            RocksDbShard.this.write(batch -> {
                for (Batch.Write write : writes) {
                    byte[] value = write.value();
                    if (value == null) {
                        batch.delete(write.key());
                    } else {
                        batch.put(write.key(), value);
                    }
                }
            });
        }
    }
}
