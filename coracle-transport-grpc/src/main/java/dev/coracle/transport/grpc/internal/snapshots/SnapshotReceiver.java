package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.codec.CodecException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.transport.grpc.Verdict;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.Inbox;
import dev.coracle.transport.grpc.internal.local.PeerAdmission;
import dev.coracle.transport.grpc.internal.support.Logs;
import dev.coracle.transport.grpc.internal.support.Watchdog;
import dev.coracle.transport.grpc.internal.wire.HandshakeReply;
import dev.coracle.transport.grpc.internal.wire.Payload;
import dev.coracle.transport.grpc.internal.wire.SnapshotChunk;
import dev.coracle.transport.grpc.internal.wire.SnapshotHead;
import dev.coracle.transport.grpc.internal.wire.SnapshotReply;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection on which a snapshot arrives. Its data is written as it comes, one chunk at a time, on the threads that may
 * wait for a disk.
 */
public final class SnapshotReceiver extends ServerCall.Listener<byte[]> {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    private final GrpcSettings config;
    private final Inbox inbox;
    private final TransferResources resources;
    private final PeerAdmission admission;
    private final IncomingSnapshots snapshots;
    private final ServerCall<byte[], Payload> call;
    private final Watchdog watchdog;

    /** Whether the end was said. What is said is said under the lock. */
    private volatile boolean ended;

    private boolean begun;

    // gRPC runs the callbacks one after the other; others only look.
    private volatile @Nullable IncomingSnapshot snapshot;

    public SnapshotReceiver(
            GrpcSettings config,
            Inbox inbox,
            TransferResources resources,
            PeerAdmission admission,
            IncomingSnapshots snapshots,
            ServerCall<byte[], Payload> call) {
        this.config = config;
        this.inbox = inbox;
        this.resources = resources;
        this.admission = admission;
        this.snapshots = snapshots;
        this.call = call;
        watchdog = new Watchdog(
                resources.scheduler(),
                config.snapshotStallTimeout,
                () -> fail(Status.DEADLINE_EXCEEDED.withDescription(
                        "no progress for " + config.snapshotStallTimeout.toMillis() + " ms")));
    }

    /** Waits for the head. */
    public SnapshotReceiver begin() {
        call.request(1);
        return this;
    }

    @Override
    public void onMessage(byte[] frame) {
        if (ended) {
            return;
        }
        watchdog.progressed();
        try {
            IncomingSnapshot arriving = snapshot;
            if (arriving == null) {
                open(new SnapshotHead.Format(config.messageCodec()).decode(frame));
            } else {
                take(SnapshotChunk.CODEC.decode(frame), arriving);
            }
        } catch (CodecException e) {
            fail(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
        } catch (StatusException e) {
            fail(e.getStatus());
        } catch (IOException e) {
            // No room, perhaps. It costs this snapshot and not the node: nothing has been promised.
            giveUp(Status.INTERNAL.withDescription("it could not be stored: " + e));
        } catch (StorageException e) {
            giveUp(Status.INTERNAL.withDescription("it could not be stored: " + e.getMessage()));
            config.listener.storageFailed(e);
        } catch (RuntimeException e) {
            giveUp(Status.INTERNAL.withDescription("it could not be stored: " + e));
            config.listener.storageFailed(new StorageException("a snapshot from a peer could not be stored", e));
        }
    }

    private void open(SnapshotHead newHead) throws StorageException {
        if (!inbox.isStarted()) {
            fail(Status.UNAVAILABLE.withDescription(Statuses.STARTING));
            return;
        }
        Verdict verdict = admission.examine(newHead.handshake(), call.getAttributes());
        if (!verdict.isAccepted()) {
            answer(new SnapshotReply(new HandshakeReply(verdict, config.incarnation), 0, 0));
            return;
        }
        Status fault = faultOf(newHead);
        if (fault != null) {
            fail(fault);
            return;
        }
        IncomingSnapshots.Begun begin = snapshots.begin(newHead, this);
        if (begin == null) {
            fail(Status.RESOURCE_EXHAUSTED.withDescription(
                    "more than " + config.maxIncomingSnapshots + " snapshots are arriving"));
            return;
        }
        snapshot = begin.snapshot();
        say(begin.held());
        call.request(1);
    }

    private @Nullable Status faultOf(SnapshotHead newHead) {
        Message message = newHead.message();
        Status fault = inbox.fault(message, newHead.handshake().node());
        if (fault != null) {
            return fault;
        }
        if (message.type() != MessageType.INSTALL_SNAPSHOT || message.snapshot().isEmpty()) {
            return Status.INVALID_ARGUMENT.withDescription(
                    "SnapshotHead.message: it must be an InstallSnapshot with an index above 0");
        }
        return null;
    }

    private void take(SnapshotChunk chunk, IncomingSnapshot of) throws StatusException, StorageException, IOException {
        if (of.take(this, chunk)) {
            watchdog.stop();
            of.handIn();
        } else if (resources.throttle().pass(chunk.data().length(), this::next)) {
            next();
        }
    }

    private void next() {
        watchdog.progressed();
        call.request(1);
    }

    private synchronized void say(SnapshotReply held) {
        if (!ended) {
            if (!begun) {
                begun = true;
                call.sendHeaders(new Metadata());
            }
            call.sendMessage(Payload.of(SnapshotReply.CODEC, held));
        }
    }

    /** Says the last word: a refusal, or that it is stored and the node has its message. */
    synchronized void answer(SnapshotReply last) {
        if (!ended) {
            say(last);
            ended = true;
            call.close(Status.OK, new Metadata());
        }
    }

    private void giveUp(Status status) {
        IncomingSnapshot arriving = snapshot;
        if (arriving != null) {
            arriving.drop();
        }
        fail(status);
    }

    synchronized void fail(Status status) {
        if (!ended) {
            ended = true;
            IncomingSnapshot arriving = snapshot;
            if (arriving != null) {
                LOG.warn(
                        "snapshot {} from {}: {}",
                        arriving.index(),
                        Logs.node(arriving.sender()),
                        status.getDescription());
            }
            call.close(status, new Metadata());
        }
    }

    @Override
    public void onHalfClose() {
        IncomingSnapshot arriving = snapshot;
        if (arriving != null && arriving.isIncomplete()) {
            fail(Status.DATA_LOSS.withDescription("it ended before its end"));
        }
    }

    @Override
    public void onComplete() {
        release(true);
    }

    @Override
    public void onCancel() {
        release(false);
    }

    private void release(boolean told) {
        ended = true;
        watchdog.stop();
        IncomingSnapshot arriving = snapshot;
        if (arriving != null) {
            arriving.detach(this, told);
        }
    }
}
