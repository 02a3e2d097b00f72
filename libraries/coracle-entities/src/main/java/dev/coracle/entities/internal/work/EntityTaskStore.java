package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardCountersAndCursors.TaskCounts;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the entities' tasks. Each task is either in one of its type's queues, or parked.
 */
public final class EntityTaskStore {
    private final UncommittedRowOverlay rows;
    private final ParkedJobStore parking;

    /** The numbers of queued tasks by type. A type without such tasks is omitted. */
    Map<String, TaskCounts> counts;

    EntityTaskStore(UncommittedRowOverlay rows, ParkedJobStore parking, Map<String, TaskCounts> counts) {
        this.rows = rows;
        this.parking = parking;
        this.counts = counts;
    }

    public @Nullable StoredTask get(byte[] row) {
        return rows.get(row, StoredTask.CODEC);
    }

    public boolean hasRetries(String type) {
        TaskCounts ofType = counts.get(type);
        return ofType != null && ofType.retrying() > 0;
    }

    /** Returns the row key of the task with the given ID if it is in a retry queue, and otherwise null. */
    public byte @Nullable [] findFailing(ParkedJobId id) {
        RowValueFormats.State owner = rows.get(RowKeys.state(id.key()), RowValueFormats.STATE);
        if (owner == null) {
            return null;
        }
        List<byte[]> found = new ArrayList<>(1);
        byte[] prefix = RowKeys.tasks(id.key(), owner.incarnation());
        rows.scan(prefix, RowKeys.end(prefix), false, (row, value) -> {
            StoredTask task = StoredTask.CODEC.decode(value);
            if (task.id() == id.number() && task.isRetry() && !task.isParked()) {
                found.add(row);
            }
            return task.id() != id.number();
        });
        return found.isEmpty() ? null : found.get(0);
    }

    /**
     * Returns the row keys of the first tasks in the retry queues, sorted by the keys that they would have if parked.
     * Reads all queue entries, because their own order changes with each attempt and so cannot be used for paging.
     */
    public NavigableMap<byte[], byte[]> listFailing(byte[] after, int limit) {
        NavigableMap<byte[], byte[]> first = new TreeMap<>(Arrays::compareUnsigned);
        for (String type : counts.keySet()) {
            for (StoredTask.Queue queue : List.of(StoredTask.Queue.RETRIES, StoredTask.Queue.SUSPENDED)) {
                byte[] prefix = RowKeys.taskQueue(type, queue);
                rows.scan(prefix, RowKeys.end(prefix), false, (entry, row) -> {
                    byte[] key = RowKeys.of(
                            RowKeys.PARKED, RowKeys.entityOf(row), RowKeys.numberAt(entry, entry.length - Long.BYTES));
                    if (Arrays.compareUnsigned(key, after) > 0) {
                        first.put(key, row);
                    }
                    if (first.size() > limit) {
                        first.pollLastEntry();
                    }
                    return true;
                });
            }
        }
        return first;
    }

    /** Stores a task under the given row key, replacing any task that is stored there. */
    public void put(byte[] row, StoredTask task) {
        remove(row);
        rows.put(row, StoredTask.CODEC.encode(task));
        if (task.isParked()) {
            RowValueFormats.Failures failures =
                    new RowValueFormats.Failures(task.startedMillis(), task.failures(), 0, task.reason());
            parking.put(workIdOf(row, task), new RowValueFormats.Parked(task.dueMillis(), false, failures, null, row));
        } else {
            rows.put(queueKeyOf(task), row);
            count(task, 1);
        }
    }

    public void remove(byte[] row) {
        StoredTask task = get(row);
        if (task == null) {
            return;
        }
        rows.delete(row);
        if (task.isParked()) {
            parking.remove(workIdOf(row, task));
        } else {
            rows.delete(queueKeyOf(task));
            count(task, -1);
        }
    }

    private static ParkedJobId workIdOf(byte[] row, StoredTask task) {
        return new ParkedJobId(RowKeys.entityOf(row), task.id());
    }

    private static byte[] queueKeyOf(StoredTask task) {
        return RowKeys.with(RowKeys.with(RowKeys.taskQueue(task.type(), task.queue()), task.dueMillis()), task.id());
    }

    private void count(StoredTask task, int change) {
        TaskCounts before = counts.getOrDefault(task.type(), new TaskCounts(0, 0));
        TaskCounts after = new TaskCounts(before.queued() + change, before.retrying() + (task.isRetry() ? change : 0));
        // Copy the map before changing it, because it may be shared with the shard's applied state.
        counts = new TreeMap<>(counts);
        counts.compute(task.type(), (type, old) -> after.queued() == 0 ? null : after);
    }
}
