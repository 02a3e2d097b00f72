package dev.coracle.node.internal.apply;

import dev.coracle.node.internal.request.Request;
import dev.coracle.node.internal.work.ApplyWork;
import dev.coracle.node.internal.work.Channels;
import dev.coracle.raft.Check;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayDeque;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Queues work for the applier in execution order, and tracks the log index that the queued work will reach. Confined to
 * the loop.
 */
public final class ApplierQueue {
    /**
     * The maximum number of work items handed to the applier at once. Further items wait in a backlog, which is bounded
     * by the limits on committed entries and on open requests.
     */
    public static final int CAPACITY = 1024;

    private final SpscAtomicArrayQueue<ApplyWork> work;
    private final SpscAtomicArrayQueue<ApplyWork> done;
    private final Runnable wakeApplier;

    /** The work items that have not yet been handed to the applier, oldest first. */
    private final ArrayDeque<ApplyWork> backlog = new ArrayDeque<>();

    /** The number of items in the backlog that contain configuration changes. */
    private int changes;

    /**
     * The backlog size at which expired reads are removed from it. Otherwise they would pile up while the applier
     * hangs.
     */
    private int sweepSize = CAPACITY;

    /**
     * The number of items that the applier has been handed and has not returned. It is at most {@link #CAPACITY}, so
     * the queues to and from the applier never overflow.
     */
    private int outstanding;

    /** The applied index that the state machine will have reached after all queued work. */
    private long lastIndex;

    public ApplierQueue(Channels channels) {
        this.work = channels.applyWork();
        this.done = channels.applied();
        this.wakeApplier = channels.wakeApplier();
    }

    /** Returns the applied index that the state machine will have reached after all queued work. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Records that the entry at {@code index} is about to be queued. Entries must come without gaps. */
    public void advanceTo(long index) {
        Check.that(index == lastIndex + 1, "entry %d is committed after %d", index, lastIndex);
        lastIndex = index;
    }

    /** Adds a work item to the end of the backlog, from which {@link #feed} hands it to the applier. */
    public void add(ApplyWork newWork) {
        backlog.add(newWork);
        changes += changesMembers(newWork) ? 1 : 0;
        if (backlog.size() >= sweepSize) {
            backlog.removeIf(old -> old instanceof ApplyWork.Reads reads
                    && reads.reads().stream().noneMatch(Request::isOpen));
            sweepSize = CAPACITY + 2 * backlog.size();
        }
    }

    /** Tells whether the applier has work that it has not finished. */
    public boolean isBusy() {
        return outstanding > 0;
    }

    /** Tells whether a configuration change is waiting to be handed to the applier. */
    public boolean changesMembers() {
        return changes > 0;
    }

    private static boolean changesMembers(ApplyWork piece) {
        return piece instanceof ApplyWork.Entries entries && !entries.changes.isEmpty();
    }

    /** Queues the restore of the state machine from a durable snapshot. */
    public void restore(SnapshotMetadata snapshot) {
        lastIndex = snapshot.index();
        backlog.add(new ApplyWork.Restore(snapshot));
    }

    /** Moves as much of the backlog to the applier as its queue can hold, and wakes the applier. */
    public void feed() {
        boolean fed = false;
        while (!backlog.isEmpty() && outstanding < CAPACITY) {
            ApplyWork next = backlog.removeFirst();
            changes -= changesMembers(next) ? 1 : 0;
            Check.that(work.offer(next), "the applier's queue is full");
            outstanding++;
            fed = true;
        }
        if (fed) {
            wakeApplier.run();
        }
    }

    /** Returns the next work item that the applier has finished, or null if there is none. */
    @Nullable
    public ApplyWork takeDone() {
        ApplyWork next = done.poll();
        if (next != null) {
            outstanding--;
        }
        return next;
    }
}
