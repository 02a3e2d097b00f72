package dev.coracle.node.internal.apply;

import dev.coracle.node.internal.request.Request;
import dev.coracle.node.internal.work.ApplyWork;
import dev.coracle.node.internal.work.Channels;
import dev.coracle.raft.Check;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayDeque;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/** The applier's work, in the order in which it is to be done, and how far it takes the applier. The loop's. */
public final class ApplierQueue {
    /** How much work the applier may have queued; more waits here, limited by the core and by the open requests. */
    public static final int CAPACITY = 1024;

    private final SpscAtomicArrayQueue<ApplyWork> work;
    private final SpscAtomicArrayQueue<ApplyWork> done;
    private final Runnable wakeApplier;

    /** What is behind the work that is out. */
    private final ArrayDeque<ApplyWork> backlog = new ArrayDeque<>();

    /** How many pieces of the backlog change members. */
    private int changes;

    /** At which size the backlog is cleared of reads that have ended: they would pile up behind an applier that hangs. */
    private int sweepSize = CAPACITY;

    /** The work that is out; at most {@link #CAPACITY}, so that the queues to and from the applier hold it. */
    private int outstanding;

    /** The last index whose entry, or whose snapshot, is queued: the applier has reached it when it has done all this. */
    private long lastIndex;

    public ApplierQueue(Channels channels) {
        this.work = channels.applyWork();
        this.done = channels.applied();
        this.wakeApplier = channels.wakeApplier();
    }

    /** The last index whose entry, or whose snapshot, is queued. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Notes that an entry is about to be queued. */
    public void advanceTo(long index) {
        Check.that(index == lastIndex + 1, "entry %d is committed after %d", index, lastIndex);
        lastIndex = index;
    }

    /** Queues work behind all else. */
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

    /** Tells whether members change by what waits to be handed over. */
    public boolean changesMembers() {
        return changes > 0;
    }

    private static boolean changesMembers(ApplyWork piece) {
        return piece instanceof ApplyWork.Entries entries && !entries.changes.isEmpty();
    }

    /** Queues that the state is replaced by a durable snapshot's. */
    public void restore(SnapshotMetadata snapshot) {
        lastIndex = snapshot.index();
        backlog.add(new ApplyWork.Restore(snapshot));
    }

    /** Hands the applier as much as it may have. */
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

    /** Takes back the next piece that is done; null if there is none. */
    @Nullable
    public ApplyWork takeDone() {
        ApplyWork next = done.poll();
        if (next != null) {
            outstanding--;
        }
        return next;
    }
}
