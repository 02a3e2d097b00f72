package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import org.jspecify.annotations.Nullable;

/**
 * Stores the parked timers and messages, which are those that have failed or are paused. Each one also has exactly one
 * entry in {@code retries}, the index by retry time.
 */
public final class ParkedJobStore {
    private final UncommittedRowOverlay rows;
    private final DueTimeIndex retries;
    private final BlockedMessageQueues blockedMessages;
    long count;

    ParkedJobStore(UncommittedRowOverlay rows, DueTimeIndex retries, BlockedMessageQueues blockedMessages, long count) {
        this.rows = rows;
        this.retries = retries;
        this.blockedMessages = blockedMessages;
        this.count = count;
    }

    public RowValueFormats.@Nullable Parked get(ParkedJobId id) {
        return count == 0 ? null : rows.get(RowKeys.parked(id), RowValueFormats.PARKED);
    }

    public void put(ParkedJobId id, RowValueFormats.Parked work) {
        RowValueFormats.Parked before = get(id);
        if (before != null) {
            retries.remove(before.retryMillis(), id.number());
        } else {
            count++;
            if (work.blocksLine()) {
                blockedMessages.block(id.key());
            }
        }
        rows.put(RowKeys.parked(id), RowValueFormats.PARKED.encode(work));
        retries.add(work.retryMillis(), id.number(), RowKeys.parked(id));
    }

    public void force(ParkedJobId id, RowValueFormats.Parked work, long timeMillis) {
        put(id, new RowValueFormats.Parked(timeMillis, true, work.failures(), work.letter(), work.timerRow()));
    }

    /** Removes a parked timer or message. Does nothing if it does not exist. */
    public void remove(ParkedJobId id) {
        RowValueFormats.Parked work = get(id);
        if (work != null) {
            count--;
            rows.delete(RowKeys.parked(id));
            retries.remove(work.retryMillis(), id.number());
            if (work.blocksLine()) {
                blockedMessages.unblock(id.key());
            }
        }
    }
}
