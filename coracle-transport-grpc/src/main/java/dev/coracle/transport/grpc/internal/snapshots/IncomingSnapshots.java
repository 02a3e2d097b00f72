package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.Inbox;
import dev.coracle.transport.grpc.internal.wire.SnapshotHead;
import dev.coracle.transport.grpc.internal.wire.SnapshotReply;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots being received or waiting to be resumed: at most one per sender, and a limited number in total. A
 * waiting transfer is evicted by a snapshot that is at least as new, or by any snapshot when the limit is reached.
 *
 * <p>Invariant: all transfers are of one term. The node would ignore the snapshot of an earlier leader, and the disk may have
 * room for only one.
 */
public final class IncomingSnapshots {
    /** The transfer to which a connection was attached, and its progress at that time. */
    record Attachment(IncomingSnapshot snapshot, SnapshotReply held) {}

    private final GrpcSettings config;
    private final Inbox inbox;
    private final TransferResources resources;

    /** In order of arrival. */
    private final Map<Long, IncomingSnapshot> bySender = new LinkedHashMap<>();

    private boolean closed;

    public IncomingSnapshots(GrpcSettings config, Inbox inbox, TransferResources resources) {
        this.config = config;
        this.inbox = inbox;
        this.resources = resources;
    }

    /**
     * Starts or resumes the transfer that a head announces. Returns null at the limit, and after closing.
     *
     * @throws StatusException if a leader of a later term is sending one
     */
    @Nullable
    Attachment begin(SnapshotHead head, SnapshotReceiver source) throws StorageException, StatusException {
        while (true) {
            IncomingSnapshot snapshot = findOrAdd(head);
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

    private @Nullable IncomingSnapshot findOrAdd(SnapshotHead head) throws StatusException {
        List<IncomingSnapshot> outdated;
        IncomingSnapshot added;
        synchronized (this) {
            if (bySender.values().stream()
                    .anyMatch(transfer -> transfer.term() > head.message().term())) {
                throw Status.ABORTED
                        .withDescription("a leader of a later term is sending its snapshot")
                        .asException();
            }
            IncomingSnapshot same = bySender.get(head.handshake().node());
            if (same != null && same.matches(head)) {
                return same;
            }
            outdated = outdatedBy(head);
            if (closed || bySender.size() - outdated.size() >= config.maxIncomingSnapshots) {
                return null;
            }
            outdated.forEach(this::remove);
            added = new IncomingSnapshot(config, inbox, resources, head, this::remove);
            bySender.put(added.sender(), added);
        }
        outdated.forEach(
                transfer -> transfer.abort(Status.ABORTED.withDescription("another snapshot replaced this one")));
        return added;
    }

    private List<IncomingSnapshot> outdatedBy(SnapshotHead head) {
        List<IncomingSnapshot> outdated = new ArrayList<>();
        List<IncomingSnapshot> others = new ArrayList<>();
        for (IncomingSnapshot transfer : bySender.values()) {
            if (transfer.sender() == head.handshake().node()
                    || transfer.term() < head.message().term()) {
                outdated.add(transfer);
            } else if (transfer.isWaiting()) {
                (transfer.index() <= head.message().snapshot().index() ? outdated : others).add(transfer);
            }
        }
        if (outdated.isEmpty() && !others.isEmpty() && bySender.size() >= config.maxIncomingSnapshots) {
            outdated.add(others.get(0));
        }
        return outdated;
    }

    private synchronized void remove(IncomingSnapshot snapshot) {
        bySender.remove(snapshot.sender(), snapshot);
    }

    /** Drops all transfers and refuses new ones. */
    public void close() {
        List<IncomingSnapshot> all;
        synchronized (this) {
            closed = true;
            all = List.copyOf(bySender.values());
        }
        all.forEach(transfer -> transfer.abort(Status.UNAVAILABLE.withDescription(Statuses.CLOSING)));
    }
}
