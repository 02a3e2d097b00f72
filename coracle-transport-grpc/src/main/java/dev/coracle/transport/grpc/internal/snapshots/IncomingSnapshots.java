package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.LocalGroup;
import dev.coracle.transport.grpc.internal.wire.SnapshotHead;
import dev.coracle.transport.grpc.internal.wire.SnapshotReply;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots being received or waiting to be resumed: at most one per group and sender, and a limited number in
 * total. A waiting transfer is evicted by a snapshot of its group that is at least as new, or by any snapshot when the
 * limit is reached.
 *
 * <p>Invariant: all transfers of a group belong to one term. The node would ignore the snapshot of an earlier leader,
 * and the disk may have space for only one.
 *
 * <p>A newly joined host receives snapshots of many groups from several hosts concurrently, so it queues connections
 * that exceed the limit. If it refused them, the sender whose transfer had just ended would always get the free slot.
 */
public final class IncomingSnapshots {
    /** The transfer to which a connection was attached, and its progress at that time. */
    record Attachment(IncomingSnapshot snapshot, SnapshotReply held) {}

    /**
     * The maximum number of queued connections. Few are needed, because each sender runs only a few transfers
     * concurrently.
     */
    private static final int MAX_QUEUED = 64;

    /** How long an interrupted transfer keeps its slot before a queued connection may take it. */
    private static final long RESUME_GRACE_MILLIS = 2_000;

    private final GrpcSettings config;
    private final TransferResources resources;

    // Both lists are in order of arrival.
    private final List<IncomingSnapshot> transfers = new ArrayList<>();
    private final List<SnapshotReceiver> queued = new ArrayList<>();

    private boolean closed;

    public IncomingSnapshots(GrpcSettings config, TransferResources resources) {
        this.config = config;
        this.resources = resources;
    }

    /**
     * Starts or resumes the transfer that a header announces. Returns null if the connection was queued; it is later
     * told to {@linkplain SnapshotReceiver#retry retry}.
     *
     * @throws StatusException if the limit is reached, this object is closed, or a leader of a later term is sending a
     *     snapshot
     */
    @Nullable
    Attachment begin(LocalGroup group, SnapshotHead head, SnapshotReceiver source)
            throws StorageException, StatusException {
        while (true) {
            IncomingSnapshot snapshot = findOrAdd(group, head, source);
            if (snapshot == null) {
                return null;
            }
            boolean done = false;
            try {
                SnapshotReply held = snapshot.attach(source, head);
                done = true;
                if (held != null) {
                    return new Attachment(snapshot, held);
                }
            } finally {
                if (!done) {
                    snapshot.drop();
                }
            }
            // The transfer was dropped concurrently, so retry.
        }
    }

    private @Nullable IncomingSnapshot findOrAdd(LocalGroup group, SnapshotHead head, SnapshotReceiver source)
            throws StatusException {
        List<IncomingSnapshot> outdated;
        IncomingSnapshot added;
        synchronized (this) {
            if (transfers.stream()
                    .anyMatch(transfer -> transfer.group.equals(group)
                            && transfer.term() > head.message().term())) {
                throw Status.ABORTED
                        .withDescription("a leader of a later term is sending its snapshot")
                        .asException();
            }
            for (IncomingSnapshot transfer : transfers) {
                if (transfer.group.equals(group) && transfer.matches(head)) {
                    return transfer;
                }
            }
            if (closed || group.inbox.isClosed()) {
                throw Status.UNAVAILABLE.withDescription(Statuses.CLOSING).asException();
            }
            outdated = outdatedBy(group, head);
            if (transfers.size() - outdated.size() >= config.maxIncomingSnapshots) {
                if (config.host && queued.size() < MAX_QUEUED) {
                    queued.add(source);
                    return null;
                }
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("more than " + config.maxIncomingSnapshots + " snapshots are arriving")
                        .asException();
            }
            transfers.removeAll(outdated);
            added = new IncomingSnapshot(config, group, resources, head, this::remove);
            transfers.add(added);
        }
        outdated.forEach(
                transfer -> transfer.abort(Status.ABORTED.withDescription("another snapshot replaced this one")));
        return added;
    }

    private List<IncomingSnapshot> outdatedBy(LocalGroup group, SnapshotHead head) {
        List<IncomingSnapshot> outdated = new ArrayList<>();
        List<IncomingSnapshot> others = new ArrayList<>();
        for (IncomingSnapshot transfer : transfers) {
            boolean sameGroup = transfer.group.equals(group);
            if (sameGroup
                    && (transfer.sender() == head.message().from()
                            || transfer.term() < head.message().term())) {
                outdated.add(transfer);
            } else if (transfer.isWaiting()) {
                (sameGroup && transfer.index() <= head.message().snapshot().index() ? outdated : others).add(transfer);
            }
        }
        if (outdated.isEmpty() && !others.isEmpty() && transfers.size() >= config.maxIncomingSnapshots) {
            outdated.add(others.get(0));
        }
        return outdated;
    }

    private synchronized void remove(IncomingSnapshot snapshot) {
        transfers.remove(snapshot);
        retryQueuedAfter(0);
    }

    /**
     * Handles a broken connection. If it held a transfer slot, a queued connection gets the slot unless the sender
     * reconnects in time.
     */
    synchronized void onCancel(SnapshotReceiver source) {
        if (!queued.remove(source)) {
            retryQueuedAfter(RESUME_GRACE_MILLIS);
        }
    }

    private void retryQueuedAfter(long millis) {
        if (!queued.isEmpty() && !closed) {
            resources.scheduler().later(() -> resources.disk().execute(this::retryQueued), millis);
        }
    }

    /** Retries all queued connections. Connections that find no free slot are queued again in the same order. */
    private void retryQueued() {
        List<SnapshotReceiver> all;
        synchronized (this) {
            all = List.copyOf(queued);
            queued.clear();
        }
        all.forEach(SnapshotReceiver::retry);
    }

    /** Drops the transfers of a group whose inbox was closed. Waits while one of them writes to the disk. */
    public void drop(LocalGroup group) {
        abortIf(transfer -> transfer.group.equals(group));
    }

    /** Drops all transfers and refuses new ones. */
    public void close() {
        synchronized (this) {
            closed = true;
        }
        abortIf(transfer -> true);
    }

    private void abortIf(Predicate<IncomingSnapshot> concerned) {
        List<IncomingSnapshot> chosen;
        synchronized (this) {
            chosen = transfers.stream().filter(concerned).toList();
        }
        chosen.forEach(transfer -> transfer.abort(Status.UNAVAILABLE.withDescription(Statuses.CLOSING)));
    }
}
