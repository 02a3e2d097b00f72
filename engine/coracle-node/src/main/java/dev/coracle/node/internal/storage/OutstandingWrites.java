package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.work.LogWriteTask;
import dev.coracle.node.internal.work.WorkerQueues;
import dev.coracle.raft.Check;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Submits writes to the storage writer and tracks the unfinished ones, to apply back-pressure and to detect a hung
 * disk. Used only by the node's event loop.
 *
 * <p>A write that only advances the commit index is postponed, since a stored commit index merely speeds up a restart.
 * The postponed index is submitted with the next write, or at the next tick. It is also submitted with a snapshot's
 * metadata, because a snapshot must never be ahead of the stored commit index.
 */
public final class OutstandingWrites {
    /**
     * While the log store is freeing disk space, a write may take this many times longer before the disk counts as
     * hung.
     */
    private static final int ROOM_PATIENCE = 5;

    private static final int QUIET_TICKS = 3;

    private final Queue<LogWriteTask> writes;
    private final Queue<LogWriteTask> written;
    private final Runnable wakeStorage;
    private final RaftTickClock ticks;
    private final int maxOutstanding;
    private final long hangTicks;

    /**
     * The number of submitted writes that {@link #takeDone} has not returned yet. It is normally at most
     * {@code maxOutstanding}, because callers check {@link #hasRoom} first. It can be one more, because
     * {@link #addCommit} may be called without that check.
     */
    private int count;

    private long finished;

    /** The last hard state that was submitted to the storage writer. */
    private HardState state;

    /** A hard state whose write was postponed because only its commit index has changed, or null. */
    private @Nullable HardState postponed;

    /**
     * Whether all finished writes have also been synced. The storage writer may skip the sync after an append if no
     * message, such as an acknowledgement, is waiting for that append to become durable.
     */
    private boolean allDurable = true;

    /** A commit index that is known to be durable. The disk may hold a higher one. */
    private long durableCommit;

    /**
     * Whether a hard state has been written since this node started, even if it is not synced yet. If so, the next sync
     * sets {@link #stateDurable}.
     */
    private boolean stateWritten;

    /**
     * Whether the disk holds a synced hard state, written either since this node started or earlier. Until then, a
     * restart would make the node look like a new node.
     */
    private boolean stateDurable;

    /** The tick at which a write last finished, or at which a write was submitted to an idle storage writer. */
    private long lastProgressTick;

    /**
     * The last observed value of {@code LogStore.progressTowardsRoom()}, which increases while the log store frees disk
     * space. {@code roomProgressTick} is the tick at which the value last changed.
     */
    private long roomProgress;

    private long roomProgressTick;

    public OutstandingWrites(
            NodeSettings settings, HardState recovered, long storedCommit, WorkerQueues channels, RaftTickClock ticks) {
        this.state = recovered;
        this.stateDurable = !recovered.isEmpty();
        this.durableCommit = storedCommit;
        // The recovery at startup may have derived a higher commit index than the one on disk. If so, write the higher
        // index later, because a snapshot or a configuration change may require it to be on disk.
        this.postponed = recovered.commit() > storedCommit ? recovered : null;
        this.writes = channels.writes();
        this.written = channels.written();
        this.wakeStorage = channels.wakeStorage();
        this.ticks = ticks;
        this.maxOutstanding = settings.maxOutstandingWrites;
        this.hangTicks = 2L * settings.electionTicks;
    }

    public int count() {
        return count;
    }

    /** Returns the number of writes that {@link #takeDone} has returned. */
    long finished() {
        return finished;
    }

    public boolean hasRoom() {
        return count < maxOutstanding;
    }

    /**
     * Tells whether more entries may be written. Entries may use only half of the queue of disk writes, so that a slow
     * disk does not hold up heartbeats, votes and reads.
     */
    public boolean hasRoomForEntries() {
        return count < maxOutstanding / 2;
    }

    /**
     * Returns whether the disk seems to hang: writes are outstanding, and none has finished for two election timeouts.
     * The time is counted in ticks, so that a pause of the process is not mistaken for a hung disk.
     *
     * <p>The timeout is longer while the log store is making progress in freeing disk space. A leader with a hung disk
     * steps down, and equally loaded hosts tend to run out of space together, so all leaders could step down at once.
     */
    public boolean diskHangs() {
        boolean makesRoom = roomProgress != 0 && ticks.now() - roomProgressTick <= hangTicks;
        return count > 0 && ticks.now() - lastProgressTick > (makesRoom ? ROOM_PATIENCE * hangTicks : hangTicks);
    }

    /** Returns whether no outstanding write has finished for one election timeout. */
    public boolean diskStalls() {
        return count > 0 && ticks.now() - lastProgressTick > hangTicks / 2;
    }

    /**
     * Records the current value of {@code LogStore.progressTowardsRoom()}, a counter that increases while the log frees
     * disk space. Called at each tick.
     */
    public void onRoomProgress(long progress) {
        if (progress != roomProgress) {
            roomProgress = progress;
            roomProgressTick = ticks.now();
        }
    }

    public boolean hasDurableState() {
        return stateDurable;
    }

    /**
     * Postpones a disk write if it changes only the commit index.
     *
     * <p>Postponing a write releases its attached response messages immediately. Those must not be sent before all
     * earlier writes are durable, so a write that has responses is postponed only if that is already the case.
     *
     * @return true if the write was postponed, in which case the caller treats it as finished
     */
    public boolean maybePostpone(Message.StorageAppend append) {
        HardState next = append.hardState();
        boolean movesCommitAlone = append.entries().isEmpty()
                && append.snapshot().isEmpty()
                && (next.isEmpty() || (next.term() == state.term() && next.vote() == state.vote()));
        boolean mayRespondNow = append.responses().isEmpty() || (count == 0 && allDurable);
        if (!movesCommitAlone || !mayRespondNow) {
            return false;
        }
        if (!next.isEmpty()) {
            postponed = next;
        }
        return true;
    }

    /**
     * Submits the postponed commit index to the storage writer, if there is one and the write queue is not full.
     *
     * @param onlyIfQuiet whether to skip the write while appends are frequent, since the next append will carry the
     *     commit index
     */
    public void addPostponed(boolean onlyIfQuiet) {
        HardState next = postponed;
        if (next != null && hasRoom() && (!onlyIfQuiet || ticks.now() - lastProgressTick > QUIET_TICKS)) {
            add(new Message.StorageAppend(RawNode.NONE, next, List.of(), Snapshot.EMPTY, List.of()));
        }
    }

    /**
     * Submits a write from the Raft core, together with any postponed commit index. The caller must have checked
     * {@link #hasRoom}.
     */
    public void add(Message.StorageAppend append) {
        HardState next = append.hardState().isEmpty() ? postponed : append.hardState();
        postponed = null;
        if (next == null) {
            submit(new LogWriteTask.Append(append));
            return;
        }
        state = next;
        submit(new LogWriteTask.Append(new Message.StorageAppend(
                append.from(), next, append.entries(), append.snapshot(), append.responses())));
    }

    /** Returns a commit index that is known to be durable. The disk may hold a higher one. */
    long durableCommit() {
        return durableCommit;
    }

    /**
     * Submits the newest commit index to be written and synced. Unlike other writes, this one may be submitted when
     * {@link #hasRoom} is false.
     *
     * @param atLeast an index that the Raft core has committed, which the written commit index must cover
     */
    void addCommit(long atLeast) {
        state = postponed == null ? state : postponed;
        postponed = null;
        Check.that(state.commit() >= atLeast, "%d is handed over, though %d is committed", state.commit(), atLeast);
        submit(new LogWriteTask.Commit(state));
    }

    /**
     * Submits a snapshot's metadata to be written to the log, together with any postponed commit index. The caller must
     * have checked {@link #hasRoom}.
     */
    public void add(SnapshotMetadata snapshot) {
        HardState next = postponed == null ? HardState.EMPTY : postponed;
        state = postponed == null ? state : postponed;
        postponed = null;
        submit(new LogWriteTask.Record(snapshot, next));
    }

    private void submit(LogWriteTask work) {
        Check.that(count <= maxOutstanding && writes.offer(work), "the storage writer's queue is full");
        if (count == 0) {
            lastProgressTick = ticks.now();
        }
        count++;
        wakeStorage.run();
    }

    /**
     * Returns the next finished write, or null if there is none. Writes finish in order and none is skipped, as the
     * Raft core requires; a failed write stops the node.
     */
    @Nullable
    public LogWriteTask takeDone() {
        LogWriteTask done = count == 0 ? null : written.poll();
        if (done != null) {
            count--;
            finished++;
            lastProgressTick = ticks.now();
            if (done instanceof LogWriteTask.Commit commit) {
                durableCommit = commit.state().commit();
            }
            allDurable = !(done instanceof LogWriteTask.Append append)
                    || !append.message().responses().isEmpty()
                    || !append.message().snapshot().isEmpty();
            stateWritten |= done instanceof LogWriteTask.Append append
                    && !append.message().hardState().isEmpty();
            stateDurable |= stateWritten && allDurable;
        }
        return done;
    }
}
