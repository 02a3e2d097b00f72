package dev.coracle.entities.internal.rows;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps newly received messages in memory, because most of them are run and deleted within milliseconds. The underlying
 * store is complete only after a {@link #flush}.
 *
 * <p>Used on the applier thread. Other threads may only look up rows other than the inbox and the metadata.
 */
public final class InboxWriteBuffer implements RowStore {
    /** Enough for several hundred small messages. */
    private static final long MAX_BYTES = 64 << 10;

    private final RowStore store;
    private UncommittedRowOverlay buffer;

    public InboxWriteBuffer(RowStore store) {
        this.store = store;
        buffer = new UncommittedRowOverlay(store);
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return mayBeBuffered(key) ? buffer.get(key) : store.get(key);
    }

    @Override
    public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
        buffer.scan(from, end, descending, visitor);
    }

    @Override
    public void write(List<Batch.Write> writes) {
        List<Batch.Write> needed = new ArrayList<>(writes.size());
        for (Batch.Write write : writes) {
            boolean wasBuffered = mayBeBuffered(write.key()) && buffer.discard(write.key());
            if (!wasBuffered || write.value() != null) {
                needed.add(write);
            }
        }
        store.write(needed);
    }

    @Override
    public void addMessage(Batch.Write metadata, Batch.Write message) {
        buffer.add(metadata);
        buffer.add(message);
        if (buffer.bytes() > MAX_BYTES) {
            flush();
        }
    }

    private static boolean mayBeBuffered(byte[] key) {
        return key[0] == RowKeys.INBOX || key[0] == RowKeys.HEAD;
    }

    /** Writes the buffered rows to the underlying store. */
    public void flush() {
        if (buffer.bytes() > 0) {
            store.write(List.copyOf(buffer.writes()));
            clear();
        }
    }

    /** Drops the buffered rows, because the contents of the underlying store are being replaced. */
    public void clear() {
        buffer = new UncommittedRowOverlay(store);
    }
}
