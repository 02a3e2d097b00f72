package dev.coracle.internal.hosts.replicas;

import dev.coracle.StopReason;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.hosts.planner.Rooms;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.state.Footprint;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.wal.WalOptions;
import java.io.IOException;

/**
 * Gives up a replica that is being moved here, before it fills the heap or the disk. Thread-safe.
 *
 * <p>Invariant: the guard ends, and its mark is durably gone, before the replica has applied its own addition to the group. It cannot vote
 * until then, so no majority depends on a replica that is given up.
 */
final class ArrivalGuard implements Footprint.Listener {
    /** The cause of the stop of a replica that was given up. */
    static final class NoRoomException extends StorageException {
        private static final long serialVersionUID = 1L;

        NoRoomException(String reason) {
            super(reason);
        }
    }

    private final long memberId;
    private final Lifecycle lifecycle;
    private final HeapGauge heap;
    private final HostFiles files;
    private final LoadingMark mark;
    private final boolean watchesHeap;
    private volatile boolean ended;

    /** Used only by the applier. */
    private boolean marked;

    ArrivalGuard(ReplicaRow replica, boolean onDisk, Lifecycle lifecycle, HeapGauge heap, HostFiles files) {
        this.lifecycle = lifecycle;
        this.heap = heap;
        this.files = files;
        memberId = replica.memberId();
        mark = files.loadingMark(replica.key());
        watchesHeap = !onDisk && heap.maxBytes() > 0;
    }

    /** Whether a replica that is about to start has yet to load its group's state. */
    static boolean isNeeded(GroupRow row, ReplicaRow replica, HostFiles files) {
        return row.assignment() != null
                && !row.firstMembers().contains(replica.memberId())
                && ((row.isMoving(replica.host()) && files.extent(replica.key()).lastIndex() == 0)
                        || files.loadingMark(replica.key()).exists());
    }

    /** Leaves the other groups the space that they need to take commands. */
    void checkDisk() {
        long freeBytes = ended ? -1 : files.usableBytes();
        if (freeBytes >= 0 && freeBytes < (Rooms.MIN_DISK_BYTES + WalOptions.DEFAULTS.lowSpaceBytes()) / 2) {
            var unused = giveUp("only " + Rooms.text(freeBytes) + " of its host's disk were left");
        }
    }

    @Override
    public void beforeGrowth() {
        if (ended || !watchesHeap) {
            return;
        }
        if (!marked) {
            marked = true;
            try {
                mark.set();
            } catch (IOException e) {
                throw giveUp("no file can be created in " + mark.directory());
            }
        }
        if (heap.isFull()) {
            throw giveUp("it took its host's heap of " + Rooms.text(heap.maxBytes()) + " above "
                    + Rooms.MAX_HEAP_PERCENT + " %");
        }
    }

    @Override
    public void beforeConfiguration(ConfState configuration) {
        if (!ended && configuration.contains(memberId)) {
            beforeGrowth();
            try {
                mark.clear();
            } catch (IOException e) {
                throw giveUp("no file can be deleted in " + mark.directory());
            }
            ended = true;
        }
    }

    /** Returns what interrupts the state machine. */
    private RuntimeException giveUp(String reason) {
        String text = "the new replica was given up, since " + reason;
        lifecycle.stop(new StopReason(StopReason.Kind.FAILED, text, new NoRoomException(text)));
        return new IllegalStateException(text);
    }
}
