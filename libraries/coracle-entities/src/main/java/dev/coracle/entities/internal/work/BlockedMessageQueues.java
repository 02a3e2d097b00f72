package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The per-entity queues ("lines") of messages that wait behind a parked message, which is one that has failed or is
 * paused. A queue is limited only by disk space. An entity has a queue exactly while some message to it is parked or
 * waiting.
 */
public final class BlockedMessageQueues {
    /**
     * The due time that is given to a queue when it is unblocked. It is earlier than any real time, so the queue is
     * processed immediately.
     */
    private static final long ALWAYS = Long.MIN_VALUE;

    private static final RowValueFormats.Line EMPTY = new RowValueFormats.Line(0, 0, 0);

    private final UncommittedRowOverlay rows;
    private final DueTimeIndex ready;
    private final ShardMessageInbox inbox;
    private final LongSupplier ids;
    long count;

    BlockedMessageQueues(
            UncommittedRowOverlay rows, DueTimeIndex ready, ShardMessageInbox inbox, LongSupplier ids, long count) {
        this.rows = rows;
        this.ready = ready;
        this.inbox = inbox;
        this.ids = ids;
        this.count = count;
    }

    public boolean exists(String entity) {
        return rows.get(RowKeys.of(RowKeys.LINE, entity)) != null;
    }

    public long length(String entity) {
        RowValueFormats.Line line = of(entity);
        return line.end() - line.first();
    }

    public void append(Letter letter) {
        RowValueFormats.Line line = of(letter.to());
        byte[] value = RowValueFormats.LETTER.encode(letter);
        rows.put(RowKeys.of(RowKeys.WAITING, letter.to(), line.end()), value);
        if (line.end() - line.first() >= ShardCountersAndCursors.LINE_PREFIX) {
            inbox.takenBytes -= value.length;
        }
        count++;
        set(letter.to(), new RowValueFormats.Line(line.first(), line.end() + 1, line.readyId()));
    }

    /** Adds a message to its recipient's queue. If this creates the queue, marks the queue as ready to be processed. */
    public void setAside(Letter letter) {
        boolean isNew = !exists(letter.to());
        append(letter);
        if (isNew) {
            unblock(letter.to());
        }
    }

    /** Returns the row key of the first message in a queue that is no longer blocked, or null if there is none. */
    public byte @Nullable [] firstReady() {
        byte[] line = ready.firstDueRow();
        if (line == null) {
            return null;
        }
        String entity = RowKeys.entityOf(line);
        return RowKeys.of(RowKeys.WAITING, entity, of(entity).first());
    }

    public void removeFirst(String entity) {
        RowValueFormats.Line line = of(entity);
        rows.delete(RowKeys.of(RowKeys.WAITING, entity, line.first()));
        count--;
        if (line.end() - line.first() > ShardCountersAndCursors.LINE_PREFIX) {
            inbox.takenBytes += Objects.requireNonNull(rows.get(
                            RowKeys.of(RowKeys.WAITING, entity, line.first() + ShardCountersAndCursors.LINE_PREFIX)))
                    .length;
        }
        if (line.first() + 1 < line.end()) {
            set(entity, new RowValueFormats.Line(line.first() + 1, line.end(), line.readyId()));
        } else {
            ready.remove(ALWAYS, line.readyId());
            rows.delete(RowKeys.of(RowKeys.LINE, entity));
        }
    }

    void block(String entity) {
        RowValueFormats.Line line = of(entity);
        if (line.readyId() != 0) {
            ready.remove(ALWAYS, line.readyId());
        }
        set(entity, new RowValueFormats.Line(line.first(), line.end(), 0));
    }

    void unblock(String entity) {
        RowValueFormats.Line line = of(entity);
        byte[] row = RowKeys.of(RowKeys.LINE, entity);
        if (line.first() == line.end()) {
            rows.delete(row);
        } else {
            long id = ids.getAsLong();
            ready.add(ALWAYS, id, row);
            set(entity, new RowValueFormats.Line(line.first(), line.end(), id));
        }
    }

    private RowValueFormats.Line of(String entity) {
        return Objects.requireNonNullElse(rows.get(RowKeys.of(RowKeys.LINE, entity), RowValueFormats.LINE), EMPTY);
    }

    private void set(String entity, RowValueFormats.Line line) {
        rows.put(RowKeys.of(RowKeys.LINE, entity), RowValueFormats.LINE.encode(line));
    }
}
