package dev.coracle.node.internal.storage;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.node.internal.work.Channels;
import dev.coracle.node.internal.work.WriteWork;
import dev.coracle.raft.Check;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The writes that are out with the storage writer, and what they tell of the disk: whether it has room for more, and
 * whether it hangs. The loop's.
 *
 * <p>A commit index that moves is no reason to wake the storage writer. It is only a head start for restarts, so it is
 * postponed: to the next write, to the record of a snapshot, which must not reach further than it, or to the next tick.
 */
public final class OutstandingWrites {
    private final SpscAtomicArrayQueue<WriteWork> writes;
    private final SpscAtomicArrayQueue<WriteWork> written;
    private final Runnable wakeStorage;
    private final Ticks ticks;
    private final int maxOutstanding;
    private final long hangTicks;

    /** Those added and not taken back; at most one more than {@code maxOutstanding}, since who adds asks for room first. */
    private int count;

    /** What the storage writer was last given, of term and vote. */
    private HardState state;

    /** The newest state that the storage writer has not been given, whose commit index alone is new; or null. */
    private @Nullable HardState postponed;

    /** Whether all that came back is durable, too: what nobody waits for need not be. */
    private boolean allDurable = true;

    /** A commit index that is on the disk for certain. */
    private long durableCommit;

    /** Whether a hard state was ever written, and whether one is durable: a restart then sees that the node has run. */
    private boolean stateWritten;

    private boolean stateDurable;

    /** When the disk last showed that it works: a write came back, or there was none to come back. */
    private long lastProgressTick;

    public OutstandingWrites(
            NodeSettings settings, HardState recovered, long storedCommit, Channels channels, Ticks ticks) {
        this.state = recovered;
        this.stateDurable = !recovered.isEmpty();
        this.durableCommit = storedCommit;
        // A commit index raised by recovery must be durable before a snapshot or a configuration relies on it.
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

    public boolean hasRoom() {
        return count < maxOutstanding;
    }

    /** Entries leave the other half to what a slow disk must not delay: heartbeats, votes, reads. */
    public boolean hasRoomForEntries() {
        return count < maxOutstanding / 2;
    }

    /** In ticks and not in time, since a process that was stopped says nothing about its disk. */
    public boolean diskHangs() {
        return count > 0 && ticks.now() - lastProgressTick > hangTicks;
    }

    public boolean hasDurableState() {
        return stateDurable;
    }

    /** Postpones a write if that can be, which is as good as done then. */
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

    /** Hands over what was postponed, if there is something. */
    public void addPostponed() {
        HardState next = postponed;
        if (next != null && hasRoom()) {
            add(new Message.StorageAppend(RawNode.NONE, next, List.of(), Snapshot.EMPTY, List.of()));
        }
    }

    /** Hands the storage writer one of the core's writes; there must be room. */
    public void add(Message.StorageAppend append) {
        HardState next = append.hardState().isEmpty() ? postponed : append.hardState();
        postponed = null;
        if (next == null) {
            submit(new WriteWork.Append(append));
            return;
        }
        state = next;
        submit(new WriteWork.Append(new Message.StorageAppend(
                append.from(), next, append.entries(), append.snapshot(), append.responses())));
    }

    /** A commit index that is on the disk for certain; it may know a higher one. */
    long durableCommit() {
        return durableCommit;
    }

    /**
     * Hands the storage writer the newest commit index, to be made durable; one such write may exceed the room.
     *
     * @param atLeast what the core has committed for certain
     */
    void addCommit(long atLeast) {
        state = postponed == null ? state : postponed;
        postponed = null;
        Check.that(state.commit() >= atLeast, "%d is handed over, though %d is committed", state.commit(), atLeast);
        submit(new WriteWork.Commit(state));
    }

    /** Hands the storage writer the record of a snapshot; there must be room. */
    public void add(SnapshotMetadata snapshot) {
        HardState next = postponed == null ? HardState.EMPTY : postponed;
        state = postponed == null ? state : postponed;
        postponed = null;
        submit(new WriteWork.Record(snapshot, next));
    }

    private void submit(WriteWork work) {
        Check.that(writes.offer(work), "the storage writer's queue is full");
        if (count == 0) {
            lastProgressTick = ticks.now();
        }
        count++;
        wakeStorage.run();
    }

    /**
     * Takes back the next one that is done, in the order of the writes; null if there is none. None is left out, as the core
     * needs it: a write that fails stops the node.
     */
    @Nullable
    public WriteWork takeDone() {
        WriteWork done = written.poll();
        if (done != null) {
            count--;
            lastProgressTick = ticks.now();
            if (done instanceof WriteWork.Commit commit) {
                durableCommit = commit.state().commit();
            }
            allDurable = !(done instanceof WriteWork.Append append)
                    || !append.message().responses().isEmpty()
                    || !append.message().snapshot().isEmpty();
            stateWritten |= done instanceof WriteWork.Append append
                    && !append.message().hardState().isEmpty();
            stateDurable |= stateWritten && allDurable;
        }
        return done;
    }
}
