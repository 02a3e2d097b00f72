package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.Inbox;
import dev.coracle.transport.grpc.internal.wire.SnapshotHead;
import dev.coracle.transport.grpc.internal.wire.SnapshotReply;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots that arrive, or wait for their senders to go on: one of each sender, and no more than a limit. One that
 * waits makes room for a newer one, and for anyone if there is no room left.
 */
public final class IncomingSnapshots {
    /** A connection to a snapshot, and what there was of it. */
    record Begun(IncomingSnapshot snapshot, SnapshotReply held) {}

    private final GrpcSettings config;
    private final Inbox inbox;
    private final TransferResources resources;

    /** By sender, the longest known first. */
    private final Map<Long, IncomingSnapshot> known = new LinkedHashMap<>();

    private boolean closed;

    public IncomingSnapshots(GrpcSettings config, Inbox inbox, TransferResources resources) {
        this.config = config;
        this.inbox = inbox;
        this.resources = resources;
    }

    /** Begins with the snapshot that a head announces, or goes on with it; null if too many others arrive. */
    @Nullable
    Begun begin(SnapshotHead head, SnapshotReceiver source) throws StorageException {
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
                    return new Begun(snapshot, held);
                }
            } finally {
                if (!done) {
                    snapshot.drop();
                }
            }
            // It was given up in the meantime.
        }
    }

    private @Nullable IncomingSnapshot findOrAdd(SnapshotHead head) {
        List<IncomingSnapshot> outdated;
        IncomingSnapshot added;
        synchronized (this) {
            IncomingSnapshot same = known.get(head.handshake().node());
            if (same != null && same.isOf(head)) {
                return same;
            }
            outdated = outdatedBy(head);
            if (closed || known.size() - outdated.size() >= config.maxIncomingSnapshots) {
                return null;
            }
            outdated.forEach(this::remove);
            added = new IncomingSnapshot(config, inbox, resources, head, this::remove);
            known.put(added.sender(), added);
        }
        outdated.forEach(
                one -> one.dropAndTell(Status.ABORTED.withDescription("another snapshot has taken its place")));
        return added;
    }

    private List<IncomingSnapshot> outdatedBy(SnapshotHead head) {
        List<IncomingSnapshot> outdated = new ArrayList<>();
        List<IncomingSnapshot> others = new ArrayList<>();
        for (IncomingSnapshot one : known.values()) {
            if (one.sender() == head.handshake().node()) {
                outdated.add(one);
            } else if (one.isWaiting()) {
                (one.index() <= head.message().snapshot().index() ? outdated : others).add(one);
            }
        }
        if (outdated.isEmpty() && !others.isEmpty() && known.size() >= config.maxIncomingSnapshots) {
            outdated.add(others.get(0));
        }
        return outdated;
    }

    private synchronized void remove(IncomingSnapshot snapshot) {
        known.remove(snapshot.sender(), snapshot);
    }

    /** Drops all, and begins no more. */
    public void close() {
        List<IncomingSnapshot> all;
        synchronized (this) {
            closed = true;
            all = List.copyOf(known.values());
        }
        all.forEach(one -> one.dropAndTell(Status.UNAVAILABLE.withDescription(Statuses.CLOSING)));
    }
}
