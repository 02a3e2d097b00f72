package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Message;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.SnapshotChunk;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving side of a snapshot transfer. If the connection breaks, the partial data is kept for a limited time, so
 * that the sender can resume on a new connection. Once the snapshot is complete, verified and durable, the local Raft
 * node is notified. Only then does the sender get its acknowledgment.
 *
 * <p>Disk writes hold this object's lock, so a connection cannot write after a newer one has replaced it.
 */
final class IncomingSnapshot {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);
    private static final int OFFER_RETRY_MILLIS = 5;

    private enum Stage {
        RECEIVING,
        STORED,
        DELIVERED,
        DROPPED
    }

    private final TcpSettings config;
    final LocalGroupRegistration group;
    private final SnapshotTransferResources resources;
    private final Consumer<IncomingSnapshot> onEnd;
    private final long sender;
    private final long incarnation;
    private final SnapshotMetadata metadata;
    private final long sizeBytes;

    private final CRC32C checksum = new CRC32C();
    private SnapshotStore.@Nullable Sink sink;
    private long heldBytes;
    private volatile long term;
    private volatile Stage stage = Stage.RECEIVING;
    private @Nullable ScheduledFuture<?> resumeTimer;

    /** The connection on which the snapshot is arriving, or null while the sender is not connected. */
    private volatile @Nullable SnapshotReceiver source;

    /**
     * Whether the sender has ever connected. While {@link #source} is null, this flag distinguishes an interrupted
     * transfer from a new one. It must be set after that field, because {@code isWaiting} reads both without locking.
     */
    private volatile boolean wasAttached;

    /**
     * Whether the sender's end-of-snapshot chunk has arrived on the current connection. The snapshot must not be
     * acknowledged before then, even if an earlier connection has delivered all its data. A sender that has just
     * reconnected expects to be told where to resume, and could mistake an early acknowledgment for that reply.
     */
    private boolean lastChunkReceived;

    /**
     * Whether the snapshot is stored, but the local Raft node has not been told about it yet. The node must be told
     * even if this transfer is aborted in the meantime.
     */
    private volatile boolean unannounced;

    /**
     * Creates a snapshot transfer. Call {@code attach} to give it a connection.
     *
     * @param onEnd called once, when the transfer ends for any reason; it must not call back into this object
     */
    IncomingSnapshot(
            TcpSettings config,
            LocalGroupRegistration group,
            SnapshotTransferResources resources,
            SnapshotHead head,
            Consumer<IncomingSnapshot> onEnd) {
        this.config = config;
        this.group = group;
        this.resources = resources;
        this.onEnd = onEnd;
        sender = head.message().from();
        incarnation = head.handshake().incarnation();
        metadata = head.message().snapshot().metadata();
        sizeBytes = head.sizeBytes();
        term = head.message().term();
    }

    long sender() {
        return sender;
    }

    String senderName() {
        return group.nameOf(sender);
    }

    long index() {
        return metadata.index();
    }

    long term() {
        return term;
    }

    /**
     * Checks whether a transfer header announces this same snapshot from the same sender, so that the transfer can
     * resume.
     */
    boolean matches(SnapshotHead head) {
        return sender == head.message().from()
                && incarnation == head.handshake().incarnation()
                && metadata.equals(head.message().snapshot().metadata())
                && sizeBytes == head.sizeBytes();
    }

    /** Whether the transfer is waiting for the sender to reconnect. */
    boolean isWaiting() {
        return wasAttached && source == null && stage != Stage.STORED;
    }

    /** Returns whether the snapshot is still being received. */
    boolean isIncomplete() {
        return stage == Stage.RECEIVING;
    }

    /**
     * Continues this transfer on a new connection, which replaces the previous one.
     *
     * @return the reply that tells the sender how much has been received, or null if the transfer has already ended
     */
    synchronized @Nullable SnapshotReply attach(SnapshotReceiver newSource, SnapshotHead head) throws StorageException {
        if (stage == Stage.DROPPED) {
            return null;
        }
        cancelResumeTimer();
        SnapshotReceiver previous = source;
        source = newSource;
        wasAttached = true;
        lastChunkReceived = false;
        if (previous != null) {
            previous.fail(StatusCode.ABORTED.withText("the sender resumed on another connection"));
        }
        term = head.message().term();
        if (stage == Stage.RECEIVING && sink == null) {
            sink = group.snapshots.create(config.group, metadata);
        }
        if (heldBytes > 0) {
            LOG.info("snapshot {} from {}: {} of {} bytes were received", index(), senderName(), heldBytes, sizeBytes);
        }
        return reply();
    }

    private SnapshotReply reply() {
        return new SnapshotReply(
                new HandshakeReply(Verdict.ACCEPTED, config.incarnation), heldBytes, checksum.getValue());
    }

    /**
     * Appends a chunk of snapshot data.
     *
     * @return true if the snapshot is complete and durable, and so ready for {@link #deliver}
     * @throws TransferException if {@code from} is no longer the current connection, or if the chunk is invalid for this
     *     transfer. An invalid chunk also aborts the transfer
     */
    synchronized boolean append(SnapshotReceiver from, SnapshotChunk chunk)
            throws TransferException, StorageException, IOException {
        if (from != source || stage == Stage.DROPPED) {
            throw new TransferException(StatusCode.ABORTED, "the receiver abandoned the transfer");
        }
        if (chunk.position() == 0 && heldBytes > 0 && stage == Stage.RECEIVING) {
            restart();
        }
        if (chunk.position() != heldBytes) {
            throw damaged(
                    "SnapshotChunk.position: " + chunk.position() + ", but " + heldBytes + " bytes were received");
        }
        if (chunk.end()) {
            return complete(chunk.checksum());
        }
        ByteBuffer data = chunk.data();
        if (data.remaining() > sizeBytes - heldBytes) {
            throw damaged("more data than the announced " + sizeBytes + " bytes");
        }
        SnapshotStore.Sink open = sink;
        if (open != null) {
            open.data().write(data.array(), data.arrayOffset() + data.position(), data.remaining());
            checksum.update(data.array(), data.arrayOffset() + data.position(), data.remaining());
            heldBytes += data.remaining();
        }
        return false;
    }

    private void restart() throws StorageException {
        closeSink();
        checksum.reset();
        heldBytes = 0;
        sink = group.snapshots.create(config.group, metadata);
    }

    private boolean complete(long expectedChecksum) throws TransferException, StorageException, IOException {
        if (heldBytes != sizeBytes) {
            throw damaged("SnapshotHead.size_bytes: " + sizeBytes + ", but " + heldBytes + " bytes arrived");
        }
        if (checksum.getValue() != expectedChecksum) {
            throw damaged("SnapshotChunk.checksum: " + Long.toHexString(expectedChecksum)
                    + " does not match the data's checksum " + Long.toHexString(checksum.getValue()));
        }
        SnapshotStore.Sink open = sink;
        if (open != null) {
            open.commit();
            closeSink();
            stage = Stage.STORED;
            unannounced = true;
            LOG.info("snapshot {} from {}: stored", index(), senderName());
        }
        lastChunkReceived = true;
        return true;
    }

    private TransferException damaged(String text) {
        drop();
        return new TransferException(StatusCode.DATA_LOSS, text);
    }

    /**
     * Passes an InstallSnapshot message for the stored snapshot to the local Raft node, retrying until the node accepts
     * the message. Then acknowledges the snapshot to its sender.
     */
    void deliver() {
        if (unannounced) {
            try {
                // Pass only the snapshot's metadata to the node, because the data is already in the snapshot store. Any
                // data that the sender embedded in its message is ignored.
                if (!group.inbox.offer(
                        new Message.InstallSnapshot(sender, group.member, term, Snapshot.of(metadata)))) {
                    if (!group.inbox.isClosed()) {
                        resources.scheduler().later(this::deliver, OFFER_RETRY_MILLIS);
                    }
                    return;
                }
                unannounced = false;
            } catch (RuntimeException e) {
                LOG.error("the node failed to process a snapshot from {}", senderName(), e);
                abort(StatusCode.INTERNAL.withText("the node failed to process the request: " + e));
                return;
            }
        }
        synchronized (this) {
            if (stage == Stage.DROPPED) {
                return;
            }
            stage = Stage.DELIVERED;
            SnapshotReceiver receiver = source;
            if (receiver != null && lastChunkReceived) {
                receiver.reply(reply());
            } else if (receiver == null && resumeTimer != null && resumeTimer.isDone()) {
                drop();
            }
        }
    }

    /**
     * Handles the end of a connection.
     *
     * @param replySent whether all replies on the connection were sent
     */
    synchronized void detach(SnapshotReceiver ended, boolean replySent) {
        if (source != ended) {
            return;
        }
        source = null;
        if (replySent && stage == Stage.DELIVERED) {
            drop();
        } else if (stage != Stage.DROPPED) {
            resumeTimer = resources
                    .scheduler()
                    .schedule(
                            () -> resources.disk().execute(this::onResumeTimeout),
                            config.snapshotResumeTimeout.toMillis());
        }
    }

    /** Aborts this transfer if the snapshot is incomplete, unless a newer connection has replaced {@code from}. */
    synchronized void dropIfPartial(SnapshotReceiver from) {
        if (source == from && stage == Stage.RECEIVING) {
            drop();
        }
    }

    private synchronized void onResumeTimeout() {
        if (isWaiting() && stage != Stage.DROPPED) {
            if (stage == Stage.RECEIVING) {
                LOG.warn(
                        "snapshot {} from {}: {} of {} bytes are dropped, because the sender did not resume within {} ms",
                        index(),
                        senderName(),
                        heldBytes,
                        sizeBytes,
                        config.snapshotResumeTimeout.toMillis());
            }
            drop();
        }
    }

    /** Ends the transfer, and fails its current connection if there is one. */
    void abort(CallStatus reason) {
        SnapshotReceiver receiver = source;
        drop();
        if (receiver != null) {
            receiver.fail(reason);
        }
    }

    /** Ends the transfer, and discards the received data unless the complete snapshot has been stored. */
    synchronized void drop() {
        if (stage != Stage.DROPPED) {
            stage = Stage.DROPPED;
            cancelResumeTimer();
            closeSink();
            onEnd.accept(this);
        }
    }

    private void closeSink() {
        if (sink != null) {
            sink.close();
            sink = null;
        }
    }

    private void cancelResumeTimer() {
        if (resumeTimer != null) {
            resumeTimer.cancel(false);
            resumeTimer = null;
        }
    }
}
