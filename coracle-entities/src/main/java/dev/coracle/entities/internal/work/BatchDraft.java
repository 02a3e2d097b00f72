package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Head;
import dev.coracle.entities.internal.format.Progress;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.rows.Overlay;
import dev.coracle.entities.internal.rows.RowSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The shard as it will be if one batch is accepted. Nothing of it outlives the turn but that batch. */
public final class BatchDraft {
    public final Overlay rows;
    public final Outgoing outgoing = new Outgoing();
    public final Inbox inbox;
    public final Lines lines;
    public final Parking parking;
    public final TimerRows timers;
    public final Chores chores;
    public final long nowMillis;
    public Progress.@Nullable Mark mark;
    public final List<Progress.Suspicion> suspicions;

    private final Head head;
    private final Agenda timerIndex;
    private final Agenda retryIndex;
    private final Agenda lineIndex;
    private final Agenda choreIndex;
    private long lastId;

    public BatchDraft(RowSource applied, Head head, long nowMillis) {
        Progress before = head.progress();
        this.head = head;
        this.nowMillis = nowMillis;
        lastId = before.lastId();
        mark = before.mark();
        suspicions = new ArrayList<>(before.suspicions());
        rows = new Overlay(applied);
        timerIndex = new Agenda(RowKeys.TIMERS, before.timers(), rows, nowMillis);
        retryIndex = new Agenda(RowKeys.RETRIES, before.retries(), rows, nowMillis);
        lineIndex = new Agenda(RowKeys.LINES, before.lines(), rows, nowMillis);
        choreIndex = new Agenda(RowKeys.CHORES, before.chores(), rows, nowMillis);
        inbox = new Inbox(head, rows);
        lines = new Lines(rows, lineIndex, inbox, this::nextId, before.counts().inLines());
        parking = new Parking(rows, retryIndex, lines, before.parked());
        timers = new TimerRows(rows, timerIndex, parking, before.counts().timers());
        chores = new Chores(
                rows,
                choreIndex,
                timers,
                this::nextId,
                nowMillis,
                before.counts().keys());
    }

    public long nextId() {
        return ++lastId;
    }

    /** How many messages wait, and how many jobs are parked. */
    public long waitingJobs() {
        return head.received() - inbox.taken + lines.count + parking.count;
    }

    public long bytes() {
        return rows.bytes() + outgoing.bytes();
    }

    /** The ids that discarded commands have taken are no change. */
    public boolean hasChanges() {
        return bytes() > 0 || !progress(head.progress().lastId()).equals(head.progress());
    }

    /** The next time in the future at which something may be due. */
    public OptionalLong nextDueMillis() {
        return Stream.of(timerIndex, retryIndex, choreIndex)
                .mapToLong(index -> index.cursor().timeMillis())
                .filter(time -> time > nowMillis && time != Long.MAX_VALUE)
                .min();
    }

    public Batch toBatch() {
        return new Batch(
                head.basis(), progress(lastId), List.copyOf(rows.writes()), outgoing.events, outgoing.messages);
    }

    private Progress progress(long id) {
        return new Progress(
                id,
                inbox.takenIndex,
                inbox.takenBytes,
                parking.count,
                timerIndex.cursor(),
                retryIndex.cursor(),
                lineIndex.cursor(),
                choreIndex.cursor(),
                mark,
                new Progress.Counts(timers.count, chores.keys, inbox.taken, lines.count),
                List.copyOf(suspicions));
    }
}
