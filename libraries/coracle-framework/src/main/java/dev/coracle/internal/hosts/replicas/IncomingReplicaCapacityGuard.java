package dev.coracle.internal.hosts.replicas;

import dev.coracle.StopReason;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.planner.HostFreeCapacityCalculator;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.state.machine.ReplicaSizeTracker;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.wal.WalOptions;
import java.io.IOException;

/**
 * Protects a host from running out of heap or disk space while a replica is being moved to it. The guard stops the
 * replica if the group's state is about to exhaust either. Thread-safe.
 *
 * <p>The guard is disabled just before the replica applies the log entry that adds it to the group. It then durably
 * deletes its {@link ReplicaLoadingMarkerFile}. A guarded replica cannot vote yet, so stopping it never costs the group
 * its majority.
 */
final class IncomingReplicaCapacityGuard implements ReplicaSizeTracker.Listener {
    /** The exception that stops an incoming replica when the host lacks the heap or disk space for it. */
    static final class NoRoomException extends StorageException {
        private static final long serialVersionUID = 1L;

        NoRoomException(String reason) {
            super(reason);
        }
    }

    private final long memberId;
    private final MemberLifecycle lifecycle;
    private final HeapGauge heap;
    private final HostWideReplicaStorage files;
    private final ReplicaLoadingMarkerFile mark;
    private final boolean watchesHeap;
    private volatile boolean ended;

    /**
     * Whether the "loading" marker file has been created. The file shows that the replica is still loading its state.
     * Used only on the state machine's thread.
     */
    private boolean marked;

    IncomingReplicaCapacityGuard(
            ReplicaMetadata replica,
            boolean onDisk,
            MemberLifecycle lifecycle,
            HeapGauge heap,
            HostWideReplicaStorage files) {
        this.lifecycle = lifecycle;
        this.heap = heap;
        this.files = files;
        memberId = replica.memberId();
        mark = files.loadingMark(replica.key());
        watchesHeap = !onDisk && heap.maxBytes() > 0;
    }

    /**
     * Returns whether a replica that is about to start needs this guard. It does if it is being moved to this host and
     * has not finished loading its group's state.
     */
    static boolean isNeeded(GroupMetadata group, ReplicaMetadata replica, HostWideReplicaStorage files) {
        return group.assignment() != null
                && !group.firstMembers().contains(replica.memberId())
                && ((group.isMoving(replica.host())
                                && files.extent(replica.key()).lastIndex() == 0)
                        || files.loadingMark(replica.key()).exists());
    }

    /**
     * Stops the incoming replica if the disk is so full that the host's other groups might soon have to refuse
     * commands.
     */
    void checkDisk() {
        long freeBytes = ended ? -1 : files.usableBytes();
        if (freeBytes >= 0
                && freeBytes < (HostFreeCapacityCalculator.MIN_DISK_BYTES + WalOptions.DEFAULTS.lowSpaceBytes()) / 2) {
            var unused = giveUp("only " + HostFreeCapacityCalculator.text(freeBytes) + " of its host's disk were left");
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
            throw giveUp("it took its host's heap of " + HostFreeCapacityCalculator.text(heap.maxBytes()) + " above "
                    + HostFreeCapacityCalculator.MAX_HEAP_PERCENT + " %");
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

    /** Stops the replica, and returns an exception to throw in order to interrupt its state machine. */
    private RuntimeException giveUp(String reason) {
        String text = "the new replica was abandoned, because " + reason;
        lifecycle.stop(new StopReason(StopReason.Kind.FAILED, text, new NoRoomException(text)));
        return new IllegalStateException(text);
    }
}
