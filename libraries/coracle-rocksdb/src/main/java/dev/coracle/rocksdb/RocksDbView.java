package dev.coracle.rocksdb;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.StampedLock;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/**
 * A fixed state of all column families of a {@link RocksDbStateMachine}. Any number of threads may read a view
 * concurrently, while commands continue.
 *
 * <p>Close a view after use, because it keeps overwritten and deleted rows on disk. The state machine closes its views
 * when the member stops or restores a snapshot. Reading a closed view throws an {@link IllegalStateException}, also in
 * a scan that is already running.
 *
 * @see RocksDbStateMachine#openView
 * @see RocksDbStateMachine#readView
 */
public final class RocksDbView implements RocksDbReader, AutoCloseable {
    private final StateMachineDatabase database;
    private final Function<RocksDBException, RuntimeException> failures;
    private final Snapshot snapshot;
    private final ReadOptions options;
    private final Set<RocksIterator> scans = ConcurrentHashMap.newKeySet();

    /**
     * Held shared during each native call, and exclusively to free the native objects. It is never held while a visitor
     * runs, so that the application cannot delay a restore.
     */
    private final StampedLock nativeObjects = new StampedLock();

    /** Why the view was closed, or null while it is open. */
    private volatile @Nullable String closed;

    private interface NativeCall<T> {
        @Nullable
        T call() throws RocksDBException;
    }

    RocksDbView(StateMachineDatabase database, Function<RocksDBException, RuntimeException> failures) {
        this.database = database;
        this.failures = failures;
        snapshot = database.db.getSnapshot();
        options = database.options.newReadOptions().setSnapshot(snapshot);
    }

    @Override
    public byte @Nullable [] get(String family, byte[] key) {
        return whileOpen(() -> {
            ColumnFamilyHandle handle = database.families.find(family);
            return handle == null ? null : database.db.get(handle, options, key);
        });
    }

    @Override
    public void scan(String family, byte[] first, BiPredicate<byte[], byte[]> visitor) {
        RocksIterator rows = whileOpen(() -> {
            ColumnFamilyHandle handle = database.families.find(family);
            if (handle == null) {
                return null;
            }
            RocksIterator opened = database.db.newIterator(handle, options);
            scans.add(opened);
            return opened;
        });
        if (rows == null) {
            return;
        }
        try {
            Map.Entry<byte[], byte[]> row = move(rows, () -> rows.seek(first));
            while (row != null && visitor.test(row.getKey(), row.getValue())) {
                row = move(rows, rows::next);
            }
        } finally {
            long stamp = nativeObjects.readLock();
            try {
                scans.remove(rows);
                rows.close();
            } finally {
                nativeObjects.unlockRead(stamp);
            }
        }
    }

    /** Moves an iterator and returns its row, or null at the end. */
    private Map.@Nullable Entry<byte[], byte[]> move(RocksIterator rows, Runnable step) {
        return whileOpen(() -> {
            step.run();
            if (rows.isValid()) {
                return Map.entry(rows.key(), rows.value());
            }
            rows.status();
            return null;
        });
    }

    private <T> @Nullable T whileOpen(NativeCall<T> call) {
        long stamp = nativeObjects.readLock();
        try {
            if (closed != null) {
                throw new IllegalStateException(
                        "the view of " + database.directory + " was closed " + closed + "; read from a new view");
            }
            return call.call();
        } catch (RocksDBException e) {
            throw failures.apply(e);
        } finally {
            nativeObjects.unlockRead(stamp);
        }
    }

    boolean isScanning() {
        return !scans.isEmpty();
    }

    /** Releases the view's state. Any thread may call this method, also more than once. */
    @Override
    public void close() {
        close("by the application");
    }

    /** Once this method returns, the view no longer uses the database. */
    void close(String reason) {
        if (closed == null) {
            closed = reason;
        }
        long stamp = nativeObjects.writeLock();
        try {
            if (options.isOwningHandle()) {
                scans.forEach(RocksIterator::close);
                options.close();
                database.db.releaseSnapshot(snapshot);
            }
        } finally {
            nativeObjects.unlockWrite(stamp);
        }
        database.views.remove(this);
    }
}
