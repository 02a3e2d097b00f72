package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.codec.CodecException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.transport.tcp.internal.frames.ServerFrameStream;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.ProgressWatchdog;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.HandshakeReply;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.SnapshotChunk;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import dev.coracle.transport.tcp.internal.wire.SnapshotReply;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server side of one connection of a snapshot transfer. It appends each chunk to an {@link IncomingSnapshot} as it
 * arrives, on the threads that may block on the disk.
 */
public final class SnapshotReceiver implements ServerFrameStream.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    private final TcpSettings config;
    private final LocalGroupRegistry groups;
    private final SnapshotTransferResources resources;
    private final PeerHandshakeValidator admission;
    private final IncomingSnapshots snapshots;
    private final ServerFrameStream call;
    private final AcceptedConnection caller;
    private volatile ProgressWatchdog watchdog;

    /**
     * Whether the stream has ended. Replies and the final status are sent only while holding this object's
     * lock.
     */
    private volatile boolean ended;

    /**
     * Whether the transfer is being resumed: this node has told the sender how much data it already has, and the sender
     * has not sent a chunk since.
     */
    private volatile boolean resuming;

    // The next two fields are written by the stream's callbacks, which run one at a time, and by retry(). No message
    // callback can run at the same time as retry(), because this class requests no message while it waits for a retry.
    private volatile @Nullable SnapshotHead head;
    private volatile @Nullable IncomingSnapshot snapshot;

    public SnapshotReceiver(
            TcpSettings config,
            LocalGroupRegistry groups,
            SnapshotTransferResources resources,
            PeerHandshakeValidator admission,
            IncomingSnapshots snapshots,
            ServerFrameStream call,
            AcceptedConnection caller) {
        this.config = config;
        this.groups = groups;
        this.resources = resources;
        this.admission = admission;
        this.snapshots = snapshots;
        this.call = call;
        this.caller = caller;
        watchdog = watch(config.snapshotStallTimeout);
    }

    private ProgressWatchdog watch(Duration limit) {
        return new ProgressWatchdog(resources.scheduler(), limit, () -> {
            CallStatus stall = StatusCode.DEADLINE_EXCEEDED.withText("no progress for " + limit.toMillis() + " ms");
            IncomingSnapshot transfer = snapshot;
            if (resuming && transfer != null) {
                // The transfer timed out while it was being resumed, and another attempt to resume would time out in
                // the same way. Discard the partial data, so that the next attempt starts from the beginning.
                resources.disk().execute(() -> {
                    transfer.dropIfPartial(this);
                    fail(stall);
                });
            } else {
                fail(stall);
            }
        });
    }

    private void watchAnew(Duration limit) {
        watchdog.stop();
        watchdog = watch(limit);
    }

    /** Requests the first message, the {@link SnapshotHead}. */
    public SnapshotReceiver begin() {
        call.request();
        return this;
    }

    @Override
    public void onMessage(byte[] frame) {
        if (ended) {
            return;
        }
        watchdog.progressed();
        guarded(() -> {
            IncomingSnapshot transfer = snapshot;
            if (transfer == null) {
                open(new SnapshotHead.Format(config.messageCodec()).decode(frame));
            } else {
                append(SnapshotChunk.CODEC.decode(frame), transfer);
                call.recycle(frame);
            }
        });
    }

    /** Tries again to start this connection's transfer, which was queued because too many transfers were running. */
    void retry() {
        if (!ended) {
            guarded(() -> attach(Objects.requireNonNull(head)));
        }
    }

    private interface Step {
        void run() throws CodecException, TransferException, StorageException, IOException;
    }

    private void guarded(Step step) {
        try {
            step.run();
        } catch (CodecException e) {
            fail(StatusCode.INVALID_ARGUMENT.withText(e.getMessage()));
        } catch (TransferException e) {
            fail(e.status());
        } catch (IOException e) {
            // The snapshot could not be written, perhaps because the disk is full. The node can keep running, because
            // it has not acknowledged the snapshot. Fail only this transfer.
            abort(StatusCode.INTERNAL.withText("the snapshot could not be stored: " + e));
        } catch (StorageException e) {
            abort(StatusCode.INTERNAL.withText("the snapshot could not be stored: " + e.getMessage()));
            storageFailed(e);
        } catch (RuntimeException e) {
            abort(StatusCode.INTERNAL.withText("the snapshot could not be stored: " + e));
            storageFailed(new StorageException("a snapshot from a peer could not be stored", e));
        }
    }

    /**
     * Reports a storage failure. If the snapshot belongs to the host's root group (or to a single member's only group),
     * the transport's listener is notified and stops the whole process. For any other Raft group, only this transfer
     * fails.
     */
    private void storageFailed(StorageException failure) {
        SnapshotHead opened = head;
        if (opened == null || opened.group() == LocalGroupRegistration.ROOT) {
            config.listener.storageFailed(failure);
        } else {
            LOG.error("a snapshot of group {} could not be stored", Long.toUnsignedString(opened.group()), failure);
        }
    }

    private void open(SnapshotHead newHead) throws StorageException, TransferException {
        if (!groups.root.inbox.isStarted()) {
            fail(StatusCode.UNAVAILABLE.withText(CallFailures.STARTING));
            return;
        }
        Verdict verdict = admission.checkHandshake(newHead.handshake(), call.caller(), caller);
        if (!verdict.isAccepted()) {
            reply(new SnapshotReply(new HandshakeReply(verdict, config.incarnation), 0, 0));
            return;
        }
        CallStatus fault = validate(newHead);
        if (fault != null) {
            fail(fault);
            return;
        }
        head = newHead;
        attach(newHead);
    }

    private void attach(SnapshotHead opened) throws StorageException, TransferException {
        LocalGroupRegistration group =
                opened.group() == LocalGroupRegistration.ROOT ? groups.root : groups.running(opened.group());
        if (group == null || group.member != opened.message().to()) {
            fail(StatusCode.NOT_FOUND.withText(
                    "member " + Long.toUnsignedString(opened.message().to()) + " of group "
                            + Long.toUnsignedString(opened.group()) + " does not run here"));
            return;
        }
        IncomingSnapshots.Attachment begin = snapshots.begin(group, opened, this);
        if (begin == null) {
            return;
        }
        snapshot = begin.snapshot();
        resuming = begin.held().heldBytes() > 0;
        // Extend the timeout in proportion to the data already received. When resuming, a sender that runs an older
        // release first rereads that data, and sends nothing in the meantime.
        watchAnew(SlowDiskTimeouts.allowFor(begin.held().heldBytes(), config.snapshotStallTimeout));
        send(begin.held());
        if (ended) {
            // The stream ended while retry() was starting the snapshot transfer. The call's cleanup may have missed
            // the transfer, so release it here.
            release(false);
        } else {
            call.request();
        }
    }

    private @Nullable CallStatus validate(SnapshotHead newHead) {
        Message message = newHead.message();
        CallStatus fault = groups.fault(message, newHead.handshake().node());
        if (fault != null) {
            return fault;
        }
        if (message.type() != MessageType.INSTALL_SNAPSHOT || message.snapshot().isEmpty()) {
            return StatusCode.INVALID_ARGUMENT.withText(
                    "SnapshotHead.message: it must be an InstallSnapshot with an index above 0");
        }
        return null;
    }

    private void append(SnapshotChunk chunk, IncomingSnapshot of)
            throws TransferException, StorageException, IOException {
        if (chunk.end()) {
            // Stop the stall timer: the sender has sent everything, and this node's sync may take any amount of time.
            watchdog.stop();
        } else if (resuming) {
            watchAnew(config.snapshotStallTimeout);
        }
        resuming = false;
        if (of.append(this, chunk)) {
            of.deliver();
        } else if (resources.throttle().acquire(chunk.data().remaining(), this::requestNextChunk)) {
            requestNextChunk();
        }
    }

    private void requestNextChunk() {
        watchdog.progressed();
        call.request();
    }

    private synchronized void send(SnapshotReply held) {
        if (!ended) {

            call.send(LazilySerializedPayload.of(SnapshotReply.CODEC, held));
        }
    }

    /** Sends the final reply: a refusal, or the acknowledgement that the snapshot is stored and delivered. */
    synchronized void reply(SnapshotReply last) {
        if (!ended) {
            send(last);
            ended = true;
            call.end(CallStatus.OK);
        }
    }

    private void abort(CallStatus status) {
        IncomingSnapshot transfer = snapshot;
        if (transfer != null) {
            transfer.drop();
        }
        fail(status);
    }

    synchronized void fail(CallStatus status) {
        if (!ended) {
            ended = true;
            IncomingSnapshot transfer = snapshot;
            if (transfer != null) {
                LOG.warn("snapshot {} from {}: {}", transfer.index(), transfer.senderName(), status.text());
            }
            call.end(status);
        }
    }

    @Override
    public void onHalfClose() {
        IncomingSnapshot transfer = snapshot;
        if (transfer != null && transfer.isIncomplete()) {
            fail(StatusCode.DATA_LOSS.withText("the stream ended before the last chunk"));
        }
    }

    @Override
    public void onComplete() {
        release(true);
    }

    @Override
    public void onCancel() {
        release(false);
        snapshots.onCancel(this);
    }

    private void release(boolean replySent) {
        ended = true;
        watchdog.stop();
        IncomingSnapshot transfer = snapshot;
        if (transfer != null) {
            transfer.detach(this, replySent);
        }
    }
}
