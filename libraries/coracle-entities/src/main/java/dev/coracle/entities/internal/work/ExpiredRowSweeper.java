package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Removes expired idempotency keys, and the tables and timers of deleted entities. */
public final class ExpiredRowSweeper {
    private static final int ROWS_PER_SWEEP = 256;

    private final UncommittedRowOverlay rows;
    private final DueTimeIndex index;
    private final EntityTimerStore timers;
    private final EntityTaskStore tasks;
    private final LongSupplier ids;
    private final long nowMillis;
    long keys;

    ExpiredRowSweeper(
            UncommittedRowOverlay rows,
            DueTimeIndex index,
            EntityTimerStore timers,
            EntityTaskStore tasks,
            LongSupplier ids,
            long nowMillis,
            long keys) {
        this.rows = rows;
        this.index = index;
        this.timers = timers;
        this.tasks = tasks;
        this.ids = ids;
        this.nowMillis = nowMillis;
        this.keys = keys;
    }

    /**
     * Schedules the removal of an idempotency key's row. The removal time is rounded up to a whole second, so that many
     * keys are removed together. The key stays valid until its row is removed.
     */
    public void expireAfter(Duration time, byte[] row) {
        index.add(((nowMillis + time.toMillis()) / 1000 + 1) * 1000, ids.getAsLong(), row);
        keys++;
    }

    /** Schedules the removal of a deleted entity's rows. {@code from} is the row key at which the removal starts. */
    public void sweepLater(byte[] from) {
        index.add(nowMillis, ids.getAsLong(), from);
    }

    /** Runs one cleanup task that is due, and returns whether there was one. */
    public boolean step() {
        DueTimeIndex.Due due = index.firstDue();
        if (due == null) {
            return false;
        }
        index.remove(due.timeMillis(), due.id());
        if (due.row()[0] == RowKeys.KEPT) {
            removeKey(due.row());
        } else {
            sweep(due.row());
        }
        return true;
    }

    /** Removes an idempotency key's row. The caller must remove the key from the index of scheduled removals. */
    public void removeKey(byte[] row) {
        rows.delete(row);
        keys--;
    }

    private void sweep(byte[] from) {
        byte[] end = RowKeys.of(RowKeys.OWNED, RowKeys.entityOf(from), RowKeys.numberOf(from) + 1);
        ShardRowPage found = rows.list(from, end, false, ROWS_PER_SWEEP, Batch.FULL_BYTES, (key, value) -> value);
        for (ShardRowPage.Item item : found.items()) {
            if (RowKeys.isTimer(item.row())) {
                timers.remove(item.row());
            } else if (RowKeys.isTask(item.row())) {
                tasks.remove(item.row());
            } else {
                rows.delete(item.row());
            }
        }
        if (found.hasMore()) {
            sweepLater(found.items().get(found.items().size() - 1).row());
        }
    }
}
