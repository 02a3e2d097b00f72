package dev.coracle.entities.internal.work;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.entities.internal.format.WorkCause;
import dev.coracle.entities.internal.rows.RecentRowCache;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A shard's state including the uncommitted changes that the leader is collecting for its next log entry (a batch). A
 * new instance is created for each batch.
 */
public final class UncommittedBatchState {
    public final UncommittedRowOverlay rows;
    public final OutgoingEventsAndMessages outgoing = new OutgoingEventsAndMessages();
    public final ShardMessageInbox inbox;
    public final BlockedMessageQueues blockedMessages;
    public final ParkedJobStore parking;
    public final EntityTimerStore timers;
    public final EntityTaskStore tasks;
    public final ExpiredRowSweeper sweeper;
    public final long nowMillis;
    public final boolean storesCauses;
    public ShardCountersAndCursors.@Nullable Mark mark;
    public ShardFence fence;
    public final List<ShardCountersAndCursors.Suspicion> suspicions;
    public final DueTimeIndex timerIndex;
    public final DueTimeIndex retryIndex;
    public final DueTimeIndex lineIndex;

    /**
     * The index of the paused timers and messages. It is stored within the retry index. Paused items always count as
     * due, so that all of them can be examined when a pause ends.
     */
    public final DueTimeIndex pausedIndex;

    private final ShardMetadata metadata;
    private final DecidingStateMachine.Turn<?, ?> turn;
    private final DueTimeIndex choreIndex;
    private long lastId;

    public UncommittedBatchState(RowSource applied, ShardMetadata metadata, DecidingStateMachine.Turn<?, ?> turn) {
        ShardCountersAndCursors before = metadata.progress();
        this.metadata = metadata;
        this.turn = turn;
        nowMillis = turn.now().toEpochMilli();
        storesCauses = turn.requiredLevel() >= WorkCause.LEVEL;
        lastId = before.lastId();
        mark = before.mark();
        fence = metadata.fence();
        suspicions = new ArrayList<>(before.suspicions());
        rows = new UncommittedRowOverlay(new RecentRowCache(applied));
        timerIndex = new DueTimeIndex(RowKeys.TIMERS, before.timers(), rows, nowMillis);
        retryIndex = new DueTimeIndex(RowKeys.RETRIES, before.retries(), rows, nowMillis);
        pausedIndex = new DueTimeIndex(
                RowKeys.RETRIES,
                new ShardCountersAndCursors.Cursor(RowValueFormats.Parked.PAUSED_MILLIS, 0, 0),
                rows,
                2 * RowValueFormats.Parked.PAUSED_MILLIS);
        lineIndex = new DueTimeIndex(RowKeys.LINES, before.lines(), rows, nowMillis);
        choreIndex = new DueTimeIndex(RowKeys.CHORES, before.chores(), rows, nowMillis);
        inbox = new ShardMessageInbox(metadata, rows);
        blockedMessages = new BlockedMessageQueues(
                rows, lineIndex, inbox, this::nextId, before.counts().inLines());
        parking = new ParkedJobStore(rows, retryIndex, blockedMessages, before.parked());
        timers = new EntityTimerStore(rows, timerIndex, parking, before.counts().timers());
        tasks = new EntityTaskStore(rows, parking, before.tasks());
        sweeper = new ExpiredRowSweeper(
                rows,
                choreIndex,
                timers,
                tasks,
                this::nextId,
                nowMillis,
                before.counts().keys());
    }

    public long lastId() {
        return lastId;
    }

    /** Returns a separate batch without any rows, for changes that are never committed. */
    public UncommittedBatchState scratch() {
        return new UncommittedBatchState(RowSource.EMPTY, metadata, turn);
    }

    /** Returns the stored cause of a timer, or its origin. */
    public byte[] causeOf(byte[] row, RowValueFormats.Timer timer) {
        return timer.cause() != null ? timer.cause() : WorkCause.originOf(turn.source(), row, timer);
    }

    /**
     * Gives a cause to a message from before level 11. Call it before you move a message, because only the row in which
     * the message waited is the same after a restore.
     */
    public Letter withCause(byte[] row, Letter letter) {
        return storesCauses && letter.cause() == null
                ? letter.withCause(WorkCause.forWaitingMessage(turn.source(), row, letter))
                : letter;
    }

    public long nextId() {
        return ++lastId;
    }

    /**
     * Returns the sum of three counts: the messages in the shard's inbox, the given entity's blocked messages, and the
     * shard's failed or paused timers and messages.
     */
    public long waitingJobs(String entity) {
        return metadata.received() - inbox.taken + blockedMessages.length(entity) + parking.count;
    }

    public long bytes() {
        return rows.bytes() + outgoing.bytes();
    }

    /**
     * Returns true if there are uncommitted changes to the shard's state. An increase of the shard's ID counter alone
     * does not count, because commands that were rolled back also increase the counter.
     */
    public boolean hasChanges() {
        return bytes() > 0 || !progress(metadata.progress().lastId()).equals(metadata.progress());
    }

    /**
     * Returns the earliest future time at which a timer, a retry or a cleanup task may become due. Returns
     * {@code Long.MAX_VALUE} if none is scheduled.
     */
    public long nextDueMillis() {
        return Stream.of(timerIndex, retryIndex, choreIndex)
                .mapToLong(index -> index.position().timeMillis())
                .filter(time -> time > nowMillis)
                .reduce(Long.MAX_VALUE, Math::min);
    }

    public Batch toBatch() {
        return new Batch(
                metadata.basis(), progress(lastId), List.copyOf(rows.writes()), outgoing.events, outgoing.messages);
    }

    private ShardCountersAndCursors progress(long id) {
        return new ShardCountersAndCursors(
                id,
                inbox.takenIndex,
                inbox.takenBytes,
                parking.count,
                timerIndex.cursor(),
                retryIndex.cursor(),
                lineIndex.cursor(),
                choreIndex.cursor(),
                mark,
                new ShardCountersAndCursors.Counts(timers.count, sweeper.keys, inbox.taken, blockedMessages.count),
                List.copyOf(suspicions),
                tasks.counts,
                fence.equals(ShardFence.NONE) ? null : fence);
    }
}
