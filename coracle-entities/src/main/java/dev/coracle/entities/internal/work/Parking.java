package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.Stored;
import dev.coracle.entities.internal.format.WorkId;
import dev.coracle.entities.internal.rows.Overlay;
import org.jspecify.annotations.Nullable;

/**
 * Stores the parked timers and messages: those that have failed or are paused. Invariant: each has one entry in the
 * retry index.
 */
public final class Parking {
    private final Overlay rows;
    private final Agenda retries;
    private final Lines lines;
    long count;

    Parking(Overlay rows, Agenda retries, Lines lines, long count) {
        this.rows = rows;
        this.retries = retries;
        this.lines = lines;
        this.count = count;
    }

    public Stored.@Nullable Parked get(WorkId id) {
        return count == 0 ? null : rows.get(RowKeys.parked(id), Stored.PARKED);
    }

    public void put(WorkId id, Stored.Parked work) {
        Stored.Parked before = get(id);
        if (before != null) {
            retries.remove(before.retryMillis(), id.number());
        } else {
            count++;
            if (work.blocksLine()) {
                lines.block(id.key());
            }
        }
        rows.put(RowKeys.parked(id), Stored.PARKED.encode(work));
        retries.add(work.retryMillis(), id.number(), RowKeys.parked(id));
    }

    public void force(WorkId id, Stored.Parked work, long timeMillis) {
        put(id, new Stored.Parked(timeMillis, true, work.failures(), work.letter(), work.timerRow()));
    }

    /** Removes a parked timer or message. Does nothing if it does not exist. */
    public void remove(WorkId id) {
        Stored.Parked work = get(id);
        if (work != null) {
            count--;
            rows.delete(RowKeys.parked(id));
            retries.remove(work.retryMillis(), id.number());
            if (work.blocksLine()) {
                lines.unblock(id.key());
            }
        }
    }
}
