package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * An index of rows by due time, for use while one batch of commands is built. An entry that is added during the batch
 * cannot become due before the next batch.
 *
 * <p>RocksDB has to step over each deleted entry until a compaction removes it, so searches avoid the ranges where
 * deleted entries are likely. A search starts at a stored position that lies after all finished entries. It ends
 * shortly after the current time, because many later entries may have been canceled. Searches look further ahead only
 * if they find nothing.
 */
public final class DueTimeIndex {
    private static final int PAGE = 64;

    /**
     * The number of consecutive empty searches after which a search looks ahead without limit. The look-ahead starts at
     * one second, and is multiplied by 16 after each empty search.
     */
    private static final int MAX_MISSES = 4;

    /** An index entry: its own key, and the key of the row that it refers to. */
    record Due(byte[] key, byte[] row) {
        long timeMillis() {
            return RowKeys.numberAt(key, 1);
        }

        long id() {
            return RowKeys.numberAt(key, 1 + Long.BYTES);
        }
    }

    private final byte kind;
    private final UncommittedRowOverlay rows;
    private final long nowMillis;

    /**
     * The index entries that have been read from storage and are waiting to be processed. Reading continues at the
     * position {@link #unread}.
     */
    private final Deque<Due> page = new ArrayDeque<>();

    private ShardCountersAndCursors.Cursor unread;
    private ShardCountersAndCursors.Cursor firstAdded = ShardCountersAndCursors.Cursor.END;
    private ShardCountersAndCursors.Cursor firstSkipped = ShardCountersAndCursors.Cursor.END;

    DueTimeIndex(byte kind, ShardCountersAndCursors.Cursor cursor, UncommittedRowOverlay rows, long nowMillis) {
        this.kind = kind;
        this.rows = rows;
        this.nowMillis = nowMillis;
        unread = cursor;
    }

    void add(long timeMillis, long id, byte[] row) {
        rows.put(RowKeys.indexed(kind, timeMillis, id), row);
        firstAdded = firstAdded.min(new ShardCountersAndCursors.Cursor(timeMillis, id, 0));
    }

    public void remove(long timeMillis, long id) {
        rows.delete(RowKeys.indexed(kind, timeMillis, id));
    }

    /** Returns the first entry if it is due. It remains the first until it is removed or skipped. */
    @Nullable
    Due firstDue() {
        while (first() == null && unread.timeMillis() <= nowMillis) {
            read();
        }
        Due first = page.peek();
        return first != null && first.timeMillis() <= nowMillis ? first : null;
    }

    public byte @Nullable [] firstDueRow() {
        Due due = firstDue();
        return due == null ? null : due.row;
    }

    /**
     * Skips the entry that {@link #firstDue} last returned, so that the search continues after it. The entry stays in
     * the index.
     */
    public void skipFirst() {
        firstSkipped = firstSkipped.min(position());
        page.removeFirst();
    }

    /**
     * Makes the search continue at a {@link #position} that was saved while an earlier batch of commands was built.
     * Must be called before this object's first search.
     */
    public void seek(ShardCountersAndCursors.Cursor position) {
        firstSkipped = unread;
        unread = position;
    }

    public boolean hasSkipped() {
        return !firstSkipped.equals(ShardCountersAndCursors.Cursor.END);
    }

    private @Nullable Due first() {
        while (!page.isEmpty() && rows.hasDeleted(page.getFirst().key)) {
            page.removeFirst();
        }
        return page.peek();
    }

    private void read() {
        long endMillis = unread.misses() >= MAX_MISSES ? Long.MAX_VALUE : nowMillis + (1000L << (4 * unread.misses()));
        rows.source()
                .scan(
                        RowKeys.indexed(kind, unread.timeMillis(), unread.id()),
                        RowKeys.indexed(kind, endMillis, 0),
                        false,
                        (key, row) -> {
                            page.add(new Due(key, row));
                            return !isPageComplete();
                        });
        unread = isPageComplete()
                ? new ShardCountersAndCursors.Cursor(
                        page.getLast().timeMillis(), page.getLast().id() + 1, 0)
                : new ShardCountersAndCursors.Cursor(endMillis, 0, page.isEmpty() ? unread.misses() + 1 : 0);
    }

    private boolean isPageComplete() {
        return page.size() == PAGE || (!page.isEmpty() && page.getLast().timeMillis() > nowMillis);
    }

    /**
     * Returns the position at which future searches may start. Unlike {@code position()}, it never lies beyond an entry
     * that was skipped and is still in the index.
     */
    ShardCountersAndCursors.Cursor cursor() {
        return position().min(firstSkipped);
    }

    /** Returns the position at which a later search can continue. Only skipped entries can lie before that position. */
    public ShardCountersAndCursors.Cursor position() {
        Due first = first();
        return (first == null ? unread : new ShardCountersAndCursors.Cursor(first.timeMillis(), first.id(), 0))
                .min(firstAdded);
    }
}
