package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.node.StorageException;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot transfers that this node is receiving, including interrupted ones that may resume. There is at most one
 * transfer per Raft group and sender, and the total number is limited. An interrupted transfer is discarded in two
 * cases: an equal or newer snapshot of its group arrives, or another transfer needs its place under the limit.
 *
 * <p>Only the transfers from a group's latest term are kept. The node would ignore an earlier leader's snapshot, and
 * the disk may have space for only one snapshot.
 *
 * <p>A multi-group host queues the connections that exceed the limit, so that senders are served in order. If they were
 * refused and had to retry, the sender whose transfer had just ended would always start the next one first.
 */
public final class IncomingSnapshots {
    /** The snapshot transfer that a connection has started or resumed, and how much data had already been received. */
    record Attachment(IncomingSnapshot snapshot, SnapshotReply held) {}

    /**
     * The maximum number of queued connections. Few are needed, because each sender runs only a few transfers
     * concurrently.
     */
    private static final int MAX_QUEUED = 64;

    /**
     * How long an interrupted transfer may wait for its sender to reconnect before a queued transfer may take its
     * place.
     */
    private static final long RESUME_GRACE_MILLIS = 2_000;

    private final TcpSettings config;
    private final SnapshotTransferResources resources;

    // The current transfers, and the connections that are waiting to start one. Both lists are in order of arrival.
    private final List<IncomingSnapshot> transfers = new ArrayList<>();
    private final List<SnapshotReceiver> queued = new ArrayList<>();

    private boolean closed;

    public IncomingSnapshots(TcpSettings config, SnapshotTransferResources resources) {
        this.config = config;
        this.resources = resources;
    }

    /**
     * Starts or resumes the transfer that a header announces. Returns null if the connection was queued; it is later
     * told to {@linkplain SnapshotReceiver#retry retry}.
     *
     * @throws TransferException if the limit is reached, this object is closed, or a leader of a later term is sending a
     *     snapshot
     */
    @Nullable
    Attachment begin(LocalGroupRegistration group, SnapshotHead head, SnapshotReceiver source)
            throws StorageException, TransferException {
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

    private @Nullable IncomingSnapshot findOrAdd(
            LocalGroupRegistration group, SnapshotHead head, SnapshotReceiver source) throws TransferException {
        List<IncomingSnapshot> outdated;
        IncomingSnapshot added;
        synchronized (this) {
            if (transfers.stream()
                    .anyMatch(transfer -> transfer.group.equals(group)
                            && transfer.term() > head.message().term())) {
                throw new TransferException(StatusCode.ABORTED, "a leader of a later term is sending its snapshot");
            }
            for (IncomingSnapshot transfer : transfers) {
                if (transfer.group.equals(group) && transfer.matches(head)) {
                    return transfer;
                }
            }
            if (closed || group.inbox.isClosed()) {
                throw new TransferException(StatusCode.UNAVAILABLE, CallFailures.CLOSING);
            }
            outdated = outdatedBy(group, head);
            if (transfers.size() - outdated.size() >= config.maxIncomingSnapshots) {
                if (config.host && queued.size() < MAX_QUEUED) {
                    queued.add(source);
                    return null;
                }
                throw new TransferException(
                        StatusCode.RESOURCE_EXHAUSTED,
                        "more than " + config.maxIncomingSnapshots + " snapshots are arriving");
            }
            transfers.removeAll(outdated);
            added = new IncomingSnapshot(config, group, resources, head, this::remove);
            transfers.add(added);
        }
        outdated.forEach(transfer -> transfer.abort(StatusCode.ABORTED.withText("another snapshot replaced this one")));
        return added;
    }

    private List<IncomingSnapshot> outdatedBy(LocalGroupRegistration group, SnapshotHead head) {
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
     * Handles a broken connection. If it was transferring a snapshot, the sender gets a grace period to reconnect.
     * After that period, a connection that is waiting to start a transfer may replace the interrupted one.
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

    /**
     * Tries again to start the transfers of all queued connections. Connections that still exceed the limit on
     * concurrent transfers are queued again in the same order.
     */
    private void retryQueued() {
        List<SnapshotReceiver> all;
        synchronized (this) {
            all = List.copyOf(queued);
            queued.clear();
        }
        all.forEach(SnapshotReceiver::retry);
    }

    /**
     * Discards the incoming snapshots of a Raft group that has been closed. Waits if one of them is being written to
     * disk.
     */
    public void drop(LocalGroupRegistration group) {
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
        chosen.forEach(transfer -> transfer.abort(StatusCode.UNAVAILABLE.withText(CallFailures.CLOSING)));
    }
}
