package dev.coracle.entities.internal.rows;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A layer of uncommitted row changes on top of another row source. The layers are stacked: the applied rows are at the
 * bottom, the changes of the current batch of commands lie above them, and the changes of the running command are on
 * top.
 */
public final class UncommittedRowOverlay implements RowSource {
    /** An upper bound on the size of a write's length fields in a log entry. */
    private static final int WRITE_OVERHEAD_BYTES = 8;

    private final RowSource source;
    private final NavigableMap<byte[], Batch.Write> writes = new TreeMap<>(Arrays::compareUnsigned);
    private long bytes;
    private @Nullable Consumer<Batch.Write> stateListener;

    public UncommittedRowOverlay(RowSource source) {
        this.source = source;
    }

    /** Returns the underlying rows, without this overlay's changes. */
    public RowSource source() {
        return source;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        Batch.Write own = writes.get(key);
        return own == null ? source.get(key) : own.value();
    }

    public boolean hasDeleted(byte[] key) {
        Batch.Write own = writes.get(key);
        return own != null && own.value() == null;
    }

    public void put(byte[] key, byte[] value) {
        add(new Batch.Write(key, value));
    }

    public void delete(byte[] key) {
        add(new Batch.Write(key, null));
    }

    /** Sets a listener that sees each change of an entity's state before the change takes effect. */
    public void beforeStateWrite(Consumer<Batch.Write> listener) {
        stateListener = listener;
    }

    public void add(Batch.Write write) {
        if (stateListener != null && write.key()[0] == RowKeys.STATE) {
            stateListener.accept(write);
        }
        Batch.Write replaced = writes.put(write.key(), write);
        bytes += bytesOf(write) - (replaced == null ? 0 : bytesOf(replaced));
    }

    /** Forgets the change of a row, and returns whether there was one. */
    boolean discard(byte[] key) {
        Batch.Write removed = writes.remove(key);
        bytes -= removed == null ? 0 : bytesOf(removed);
        return removed != null;
    }

    private static long bytesOf(Batch.Write write) {
        byte[] value = write.value();
        return (long) WRITE_OVERHEAD_BYTES + write.key().length + (value == null ? 0 : value.length);
    }

    /** Returns the last change of each row, in key order. */
    public Collection<Batch.Write> writes() {
        return writes.values();
    }

    public long bytes() {
        return bytes;
    }

    @Override
    public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
        NavigableMap<byte[], Batch.Write> range = writes.subMap(from, true, end, false);
        Merge merge = new Merge(
                (descending ? range.descendingMap() : range).values().iterator(), descending ? -1 : 1, visitor);
        source.scan(from, end, descending, merge::onSourceRow);
        merge.visitOwnUpTo(null);
    }

    private static final class Merge {
        private final Iterator<Batch.Write> own;
        private final int direction;
        private final BiPredicate<byte[], byte[]> visitor;
        private Batch.@Nullable Write next;
        private boolean goesOn = true;

        Merge(Iterator<Batch.Write> own, int direction, BiPredicate<byte[], byte[]> visitor) {
            this.own = own;
            this.direction = direction;
            this.visitor = visitor;
            next = own.hasNext() ? own.next() : null;
        }

        boolean onSourceRow(byte[] key, byte[] value) {
            if (!visitOwnUpTo(key) && goesOn) {
                goesOn = visitor.test(key, value);
            }
            return goesOn;
        }

        /**
         * Passes the overlay's changed rows to the visitor, up to and including {@code key}. If {@code key} is null,
         * passes all remaining changed rows. Returns whether the overlay has a change for {@code key} itself.
         */
        boolean visitOwnUpTo(byte @Nullable [] key) {
            boolean replaced = false;
            while (goesOn
                    && next != null
                    && (key == null || direction * Arrays.compareUnsigned(next.key(), key) <= 0)) {
                byte[] value = next.value();
                replaced = Arrays.equals(next.key(), key);
                goesOn = value == null || visitor.test(next.key(), value);
                next = own.hasNext() ? own.next() : null;
            }
            return replaced;
        }
    }
}
