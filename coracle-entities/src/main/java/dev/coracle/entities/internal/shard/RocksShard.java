package dev.coracle.entities.internal.shard;

import dev.coracle.entities.internal.format.Answer;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Input;
import dev.coracle.entities.internal.leader.Neighbours;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.Schema;
import dev.coracle.node.StorageException;
import dev.coracle.rocksdb.RocksDbStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** A shard in RocksDB. */
final class RocksShard extends RocksDbStateMachine<Input, Answer> implements ShardMachine {
    private final ShardState state;

    RocksShard(Schema<?> schema, String group, Neighbours neighbours) {
        state = new ShardState(schema, group, new DiskRows(), neighbours);
    }

    @Override
    public ShardState state() {
        return state;
    }

    /** Most lookups of request keys, timers and lines find nothing, which a filter tells without a search of the write buffer. */
    @Override
    protected void configure(Options options) {
        options.setMemtableWholeKeyFiltering(true).setMemtablePrefixBloomSizeRatio(0.005);
    }

    @Override
    public synchronized void open(Path directory) throws IOException, StorageException {
        super.open(directory);
        try {
            state.load();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    @Override
    public void close() {
        state.close();
        super.close();
    }

    private final class DiskRows implements RowStore {
        @Override
        public byte @Nullable [] get(byte[] key) {
            return RocksShard.this.get(key);
        }

        /** Both bounds keep RocksDB from stepping over deleted rows outside the range. The lock keeps the database open. */
        @Override
        public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
            synchronized (RocksShard.this) {
                try (Slice low = new Slice(from);
                        Slice high = new Slice(end);
                        ReadOptions bounds =
                                new ReadOptions().setIterateLowerBound(low).setIterateUpperBound(high);
                        RocksIterator rows = db().newIterator(bounds)) {
                    Runnable begin = descending ? rows::seekToLast : rows::seekToFirst;
                    Runnable step = descending ? rows::prev : rows::next;
                    begin.run();
                    while (rows.isValid() && visitor.test(rows.key(), rows.value())) {
                        step.run();
                    }
                    rows.status();
                } catch (RocksDBException e) {
                    throw new UncheckedIOException(
                            "RocksDB cannot read " + db().getName() + " (" + e.getMessage()
                                    + "). Check the disk, then restart or repair this replica",
                            new IOException(e));
                }
            }
        }

        @Override
        public void write(List<Batch.Write> writes) {
            RocksShard.this.write(batch -> {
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
