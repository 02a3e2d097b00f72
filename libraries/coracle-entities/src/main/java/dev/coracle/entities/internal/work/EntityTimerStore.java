package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;

/**
 * Stores the entities' timers. Each timer is either listed in the index of due times, or has been set aside ("parked")
 * because it failed or is paused.
 */
public final class EntityTimerStore {
    private final UncommittedRowOverlay rows;
    private final DueTimeIndex index;
    private final ParkedJobStore parking;
    long count;

    EntityTimerStore(UncommittedRowOverlay rows, DueTimeIndex index, ParkedJobStore parking, long count) {
        this.rows = rows;
        this.index = index;
        this.parking = parking;
        this.count = count;
    }

    public long count() {
        return count;
    }

    public void put(byte[] row, RowValueFormats.Timer timer) {
        remove(row);
        rows.put(row, RowValueFormats.TIMER.encode(timer));
        count++;
        index.add(timer.timeMillis(), timer.id(), row);
    }

    /** Removes a timer. Does nothing if it does not exist. */
    public void remove(byte[] row) {
        RowValueFormats.Timer timer = rows.get(row, RowValueFormats.TIMER);
        if (timer != null) {
            remove(row, timer);
        }
    }

    /** Removes a timer that the caller has just read. */
    public void remove(byte[] row, RowValueFormats.Timer timer) {
        rows.delete(row);
        count--;
        index.remove(timer.timeMillis(), timer.id());
        if (parking.count > 0) {
            parking.remove(new ParkedJobId(RowKeys.entityOf(row), timer.id()));
        }
    }

    /**
     * Returns whether the entity that scheduled a timer still exists. A new entity with the same key does not count.
     */
    public boolean hasOwner(byte[] row) {
        RowValueFormats.State state = rows.get(RowKeys.state(RowKeys.entityOf(row)), RowValueFormats.STATE);
        return state != null && state.incarnation() == RowKeys.numberOf(row);
    }
}
