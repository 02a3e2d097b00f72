package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.Progress;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * An index of rows by due time, as one batch sees it. Entries that the batch adds become due in the next batch.
 *
 * <p>Searches avoid deleted entries, because RocksDB has to step over each one until it is compacted. A search
 * therefore starts at a stored cursor, after all finished entries. It ends shortly after the current time, because many
 * later entries may have been canceled, and looks further ahead only if it finds nothing.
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
     * The index entries that have been read so far. This includes every applied entry before the position
     * {@link #unread} that the current batch has not removed.
     */
    private final Deque<Due> page = new ArrayDeque<>();

    private Progress.Cursor unread;
    private Progress.Cursor firstAdded = Progress.Cursor.END;
    private Progress.Cursor firstSkipped = Progress.Cursor.END;

    DueTimeIndex(byte kind, Progress.Cursor cursor, UncommittedRowOverlay rows, long nowMillis) {
        this.kind = kind;
        this.rows = rows;
        this.nowMillis = nowMillis;
        unread = cursor;
    }

    void add(long timeMillis, long id, byte[] row) {
        rows.put(RowKeys.indexed(kind, timeMillis, id), row);
        firstAdded = firstAdded.min(new Progress.Cursor(timeMillis, id, 0));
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

    /** Steps over the entry that {@link #firstDue} has returned, and leaves it in the index. */
    public void skipFirst() {
        firstSkipped = firstSkipped.min(position());
        page.removeFirst();
    }

    /**
     * Moves the search position to a {@link #position} saved from an earlier batch. Must be called before the first
     * search.
     */
    public void seek(Progress.Cursor position) {
        firstSkipped = unread;
        unread = position;
    }

    public boolean hasSkipped() {
        return !firstSkipped.equals(Progress.Cursor.END);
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
                ? new Progress.Cursor(
                        page.getLast().timeMillis(), page.getLast().id() + 1, 0)
                : new Progress.Cursor(endMillis, 0, page.isEmpty() ? unread.misses() + 1 : 0);
    }

    private boolean isPageComplete() {
        return page.size() == PAGE || (!page.isEmpty() && page.getLast().timeMillis() > nowMillis);
    }

    /** Returns the cursor to store, which is before all entries, including skipped ones. */
    Progress.Cursor cursor() {
        return position().min(firstSkipped);
    }

    /** Returns a position that is before all entries that were not skipped. */
    public Progress.Cursor position() {
        Due first = first();
        return (first == null ? unread : new Progress.Cursor(first.timeMillis(), first.id(), 0)).min(firstAdded);
    }
}
