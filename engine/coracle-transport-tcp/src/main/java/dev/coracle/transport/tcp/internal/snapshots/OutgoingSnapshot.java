package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Message;
import dev.coracle.raft.Snapshot;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transfer of a snapshot to a peer. It uses dedicated connections, so that it does not delay heartbeats. The
 * snapshot stays open, and therefore readable, until the transfer ends. The result is reported exactly once.
 */
public abstract class OutgoingSnapshot {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);
    private static final long STORAGE_PAUSE_MILLIS = 1_000;

    protected final TcpSettings config;
    protected final SnapshotTransferResources resources;
    protected final Message.InstallSnapshot message;
    final LocalGroupRegistration group;
    private final Supplier<@Nullable String> address;
    private volatile Consumer<Boolean> onEnd = failed -> {};

    private SnapshotStore.@Nullable Source source;

    /** The reason of the first cancellation, or null. */
    private @Nullable String cancelReason;

    /** Whether no attempt is running: the transfer is queued or waits for a retry. */
    private boolean idle = true;

    private boolean ended;

    /** Whether the transfer was queued behind other transfers. */
    volatile boolean wasQueued;

    /**
     * Creates a transfer that has not started yet.
     *
     * @param address supplies the receiver's current address at each attempt
     */
    protected OutgoingSnapshot(
            TcpSettings config,
            SnapshotTransferResources resources,
            LocalGroupRegistration group,
            Message.InstallSnapshot message,
            Supplier<@Nullable String> address) {
        this.config = config;
        this.resources = resources;
        this.group = group;
        // Keep only the snapshot's metadata in the message. The snapshot's data is read from the snapshot store.
        this.message = new Message.InstallSnapshot(
                message.from(),
                message.to(),
                message.term(),
                Snapshot.of(message.snapshot().metadata()));
        this.address = address;
    }

    /** Sets the callback that is told, once, whether the transfer failed. Call before starting or cancelling. */
    final void onEnd(Consumer<Boolean> callback) {
        onEnd = callback;
    }

    /**
     * Starts an attempt to send the snapshot on a new connection. When that connection ends, the implementation must
     * either end the transfer or pause it for a retry. May block on disk I/O.
     */
    protected abstract void send(SnapshotStore.Source from, String target);

    /** Cancels the current connection, if there is one. */
    protected abstract void disconnect(String reason);

    /** Schedules the first attempt or a retry. */
    final void start() {
        resources.disk().execute(this::attempt);
    }

    /** Cancels the transfer. Thread-safe. */
    final void cancel(String reason) {
        boolean atOnce;
        synchronized (this) {
            if (cancelReason == null) {
                cancelReason = reason;
            }
            atOnce = idle;
        }
        if (atOnce) {
            end(reason);
        } else {
            disconnect(reason);
        }
    }

    /** Why the transfer was cancelled, or null if it was not. */
    protected final synchronized @Nullable String cancelReason() {
        return cancelReason;
    }

    private void attempt() {
        synchronized (this) {
            if (ended) {
                return;
            }
            idle = false;
        }
        try {
            SnapshotStore.Source open = source;
            if (open == null) {
                open = group.snapshots.openToSend(
                        config.group, message.snapshot().metadata().id(), message.to());
                source = open;
            }
            String target = address.get();
            if (target == null) {
                end("the receiver's address is unknown");
            } else if (cancelReason() != null) {
                end(cancelReason());
            } else {
                send(open, target);
            }
        } catch (StorageException e) {
            String failure = "the snapshot could not be opened: " + e.getMessage();
            if (config.host && wasQueued) {
                // The snapshot was probably replaced by a newer one while this transfer was queued. Fail immediately.
                // The usual delay after a failure would hold up the other queued transfers, whose snapshots could then
                // be replaced too.
                end(failure);
            } else {
                endAfterPause(failure);
            }
        } catch (RuntimeException e) {
            LOG.error("snapshot {} to {}: failed", index(), peer(), e);
            end("the transfer failed: " + e);
        }
    }

    /**
     * Suspends the transfer until {@link #start} is called again. If the transfer has been cancelled, ends it instead.
     */
    final void pause() {
        String reason;
        synchronized (this) {
            idle = true;
            reason = cancelReason;
        }
        if (reason != null) {
            end(reason);
        }
    }

    /**
     * Ends the transfer after a delay, because of a storage failure. Without the delay, the leader would start another
     * transfer at its next heartbeat.
     */
    final void endAfterPause(@Nullable String failure) {
        pause();
        resources.scheduler().later(() -> end(failure), STORAGE_PAUSE_MILLIS);
    }

    /** Ends the transfer, successfully if {@code failure} is null. Only the first call counts. */
    protected final void end(@Nullable String failure) {
        synchronized (this) {
            if (ended) {
                return;
            }
            ended = true;
        }
        if (failure == null) {
            LOG.info("snapshot {} to {}: delivered", index(), peer());
        } else {
            LOG.warn("snapshot {} to {}: {}", index(), peer(), failure);
        }
        closeSource();
        onEnd.accept(failure != null);
    }

    private void closeSource() {
        SnapshotStore.Source open = source;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                LOG.warn("snapshot {}: closing it failed: {}", index(), e.toString());
            }
        }
    }

    final long index() {
        return message.snapshot().index();
    }

    final String peer() {
        return group.nameOf(message.to());
    }

    /** Returns the ID of the node that runs the receiving member. */
    final long node() {
        return config.nodeOf(message.to());
    }
}
