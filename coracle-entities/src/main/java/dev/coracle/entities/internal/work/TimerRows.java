package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.Stored;
import dev.coracle.entities.internal.format.WorkId;
import dev.coracle.entities.internal.rows.Overlay;

/** Stores the entities' timers. Invariant: each timer is either in the timer index, or parked under its ID. */
public final class TimerRows {
    private final Overlay rows;
    private final Agenda index;
    private final Parking parking;
    long count;

    TimerRows(Overlay rows, Agenda index, Parking parking, long count) {
        this.rows = rows;
        this.index = index;
        this.parking = parking;
        this.count = count;
    }

    public void put(byte[] row, Stored.Timer timer) {
        remove(row);
        rows.put(row, Stored.TIMER.encode(timer));
        count++;
        index.add(timer.timeMillis(), timer.id(), row);
    }

    /** Removes a timer. Does nothing if it does not exist. */
    public void remove(byte[] row) {
        Stored.Timer timer = rows.get(row, Stored.TIMER);
        if (timer != null) {
            rows.delete(row);
            count--;
            index.remove(timer.timeMillis(), timer.id());
            parking.remove(new WorkId(RowKeys.entityOf(row), timer.id()));
        }
    }

    /** Returns whether a timer's entity still exists. False once it has been deleted, even if it was created again. */
    public boolean hasOwner(byte[] row) {
        Stored.State state = rows.get(RowKeys.state(RowKeys.entityOf(row)), Stored.STATE);
        return state != null && state.incarnation() == RowKeys.numberOf(row);
    }
}
