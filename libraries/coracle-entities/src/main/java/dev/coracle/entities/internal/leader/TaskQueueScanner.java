package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.services.TaskConcurrencyLimit;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * A leader's position in one queue of tasks, which is ordered by due time.
 * A task stays in its queue while it runs, so a new leader starts from the beginning.
 */
final class TaskQueueScanner {
    /** The longest backoff, plus a margin for clock skew. A task that is due even later was scheduled by a wrong clock. */
    private static final long MAX_WAIT_MILLIS = StoredTask.SUSPENSION_MILLIS + 60_000;

    private static final int PAGE = 16;

    final String type;
    final TaskConcurrencyLimit.Requester requester;
    private final byte[] prefix;

    /** The queue's entries from {@link #position} on, as far as they have been read for the current batch. */
    private final Deque<ShardRowPage.Item> page = new ArrayDeque<>();

    /** The row key at which the next scan of the queue starts. No task with a lower key needs to be started. */
    private byte[] position;

    /** A lower bound on the due times of the tasks that have not been scanned yet. */
    private long dueMillis = Long.MIN_VALUE;

    /** The number of attempts that this leader has begun from this queue. */
    long starts;

    TaskQueueScanner(String type, StoredTask.Queue queue, Runnable wake) {
        this.type = type;
        requester = new TaskConcurrencyLimit.Requester(this, queue != StoredTask.Queue.FIRST_ATTEMPTS, wake);
        prefix = RowKeys.taskQueue(type, queue);
        position = prefix;
    }

    long dueMillis() {
        return dueMillis;
    }

    /** Drops the entries that were read for an earlier batch, since which the queue may have changed. */
    void beginBatch() {
        page.clear();
    }

    /** Returns the key of the next task's row, or an empty array if no task is due. */
    byte[] firstDue(RowSource applied, long nowMillis) {
        if (!isDue(nowMillis)) {
            return new byte[0];
        }
        if (page.isEmpty()) {
            page.addAll(
                    applied.list(position, RowKeys.end(prefix), false, PAGE, ShardRowPage.FULL_BYTES, (key, row) -> row)
                            .items());
        }
        ShardRowPage.Item first = page.peek();
        position = first == null ? RowKeys.end(prefix) : first.row();
        dueMillis = first == null ? Long.MAX_VALUE : RowKeys.numberAt(position, prefix.length);
        return first != null && isDue(nowMillis) ? first.value() : new byte[0];
    }

    private boolean isDue(long nowMillis) {
        return dueMillis <= nowMillis || (dueMillis != Long.MAX_VALUE && dueMillis > nowMillis + MAX_WAIT_MILLIS);
    }

    void skipFirst() {
        position = RowKeys.after(page.removeFirst().row());
    }

    /**
     * Handles a newly written row key. If it belongs to this queue and precedes the scan position, moves the position
     * back to it.
     */
    void onAdded(byte[] key) {
        if (Arrays.equals(key, 0, Math.min(prefix.length, key.length), prefix, 0, prefix.length)
                && Arrays.compareUnsigned(key, position) < 0) {
            position = key;
            dueMillis = RowKeys.numberAt(key, prefix.length);
        }
    }
}
