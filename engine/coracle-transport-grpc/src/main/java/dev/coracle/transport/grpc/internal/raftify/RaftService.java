package dev.coracle.transport.grpc.internal.raftify;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.Dialect;
import dev.coracle.codec.internal.RaftRsCodec;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.raft.Snapshot;
import dev.coracle.transport.grpc.internal.unary.UnaryMethods;
import dev.coracle.transport.tcp.internal.calls.RequestDispatcher;
import dev.coracle.transport.tcp.internal.local.InboundMessageDispatcher;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves raftify's gRPC service. Raft messages go to the node, all other requests to the
 * {@link RaftServiceHandler}.
 */
public final class RaftService {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);
    private static final int OFFER_RETRY_MILLIS = 5;

    private final TcpSettings config;
    private final LocalGroupRegistry groups;
    private final InboundMessageDispatcher inbox;
    private final SingleThreadScheduler scheduler;
    private final Executor snapshotExecutor;
    private final PeerHandshakeValidator peers;
    private final UnaryMethods methods;
    private final AtomicInteger storing = new AtomicInteger();

    public RaftService(
            TcpSettings config,
            LocalGroupRegistry groups,
            SingleThreadScheduler scheduler,
            Executor snapshotExecutor,
            PeerHandshakeValidator peers,
            UnaryMethods methods) {
        this.config = config;
        this.groups = groups;
        this.inbox = groups.root.inbox;
        this.scheduler = scheduler;
        this.snapshotExecutor = snapshotExecutor;
        this.peers = peers;
        this.methods = methods;
    }

    public ServerServiceDefinition definition() {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(RaftServiceMethods.SERVICE);
        service.addMethod(RaftServiceMethods.SEND_MESSAGE.server, methods.anySize(this::sendMessage));
        RaftServiceHandler handler = config.raftServiceHandler;
        if (handler != null) {
            add(service, RaftServiceMethods.REQUEST_ID, handler::requestId);
            add(service, RaftServiceMethods.CHANGE_CONFIG, handler::changeConfig);
            add(service, RaftServiceMethods.PROPOSE, handler::propose);
            add(service, RaftServiceMethods.GET_PEERS, (none, reply) -> handler.getPeers(reply));
            add(service, RaftServiceMethods.SET_PEERS, handler::setPeers);
            add(service, RaftServiceMethods.LEAVE_JOINT, (none, reply) -> handler.leaveJoint(reply));
            add(service, RaftServiceMethods.DEBUG_NODE, (none, reply) -> handler.debugNode(reply));
            add(service, RaftServiceMethods.CREATE_SNAPSHOT, (none, reply) -> handler.createSnapshot(reply));
        }
        return service.build();
    }

    private interface Request<Q, R> {
        void handle(Q request, RaftServiceHandler.Reply<R> reply);
    }

    private <Q, R> void add(
            ServerServiceDefinition.Builder service, RaftServiceMethods.Typed<Q, R> typed, Request<Q, R> request) {
        service.addMethod(typed.method().server, methods.limited((bytes, connection, reply) -> {
            Q decoded = typed.request().decode(bytes);
            Verdict verdict = config.admission.admitCall(0, connection);
            if (!verdict.isAccepted()) {
                reply.refused(StatusCode.PERMISSION_DENIED.withText(verdict.text()));
            } else if (reply.admit(false, !typed.method().equals(RaftServiceMethods.PROPOSE.method()))) {
                request.handle(decoded, new TypedReply<>(typed, reply));
            }
        }));
    }

    private record TypedReply<R>(RaftServiceMethods.Typed<?, R> typed, RequestDispatcher.Reply reply)
            implements RaftServiceHandler.Reply<R> {
        @Override
        public void done(R response) {
            reply.done(LazilySerializedPayload.of(typed.response(), response));
        }

        @Override
        public void failed(String text) {
            reply.failed(StatusCode.UNKNOWN.withText(text));
        }
    }

    private void sendMessage(byte[] bytes, Connection connection, RequestDispatcher.Reply reply) throws CodecException {
        if (config.dialect != Dialect.RAFT_RS) {
            reply.refused(StatusCode.FAILED_PRECONDITION.withText(
                    "the dialect of this cluster is " + config.dialect + ", it does not accept raftify's messages"));
            return;
        }
        Message message = RaftRsCodec.INSTANCE.messages().decode(bytes);
        CallStatus fault = validate(message, connection);
        if (fault == null) {
            fault = validateSize(message, bytes.length);
        }
        if (fault != null) {
            reply.refused(fault);
            return;
        }
        if (!reply.admit(true, true)) {
            return;
        }
        if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            storeAsync((Message.InstallSnapshot) message, reply);
        } else {
            deliver(message, reply, retries());
        }
    }

    private @Nullable CallStatus validate(Message message, Connection connection) {
        if (!inbox.isStarted()) {
            return StatusCode.UNAVAILABLE.withText(CallFailures.STARTING);
        }
        CallStatus fault = groups.fault(message, message.from());
        if (fault != null) {
            return fault;
        }
        if (message.from() == 0 || message.from() == config.id) {
            return StatusCode.INVALID_ARGUMENT.withText(
                    "Message.from: " + Long.toUnsignedString(message.from()) + " must be another node");
        }
        if (message.type() == MessageType.INSTALL_SNAPSHOT && message.snapshot().isEmpty()) {
            return StatusCode.INVALID_ARGUMENT.withText("Message.snapshot: its index must be above 0");
        }
        if (message instanceof Message.Propose propose) {
            for (Entry entry : propose.entries()) {
                byte[] sequence = entry.context();
                boolean numbered = sequence != null && sequence.length >= Long.BYTES;
                if (entry.type() == EntryType.NORMAL && !entry.isEmpty() && !numbered) {
                    return StatusCode.INVALID_ARGUMENT.withText(
                            "Message.entries: a command's context must be its proposer's number, of 8 bytes: nodes of"
                                    + " raftify crash when they apply a command without it");
                }
            }
        }
        Verdict removed = peers.checkNotRemoved(message.from());
        if (!removed.isAccepted()) {
            return StatusCode.FAILED_PRECONDITION.withText(removed.text());
        }
        Verdict verdict = config.admission.admitCall(message.from(), connection);
        return verdict.isAccepted() ? null : StatusCode.PERMISSION_DENIED.withText(verdict.text());
    }

    private @Nullable CallStatus validateSize(Message message, int sizeBytes) {
        int limit = config.maxSnapshotMessageBytes;
        int dataBytes = message.snapshot().data().length();
        if (dataBytes > limit) {
            return StatusCode.RESOURCE_EXHAUSTED.withText("Message.snapshot: its " + dataBytes
                    + " bytes of data are more than maxSnapshotMessageBytes, " + limit);
        }
        if (sizeBytes - dataBytes > config.maxFrameBytes) {
            return StatusCode.RESOURCE_EXHAUSTED.withText(
                    "Message: its " + sizeBytes + " bytes are more than maxFrameBytes, " + config.maxFrameBytes);
        }
        return null;
    }

    private void storeAsync(Message.InstallSnapshot message, RequestDispatcher.Reply reply) {
        if (storing.incrementAndGet() > config.maxIncomingSnapshots) {
            storing.decrementAndGet();
            reply.refused(StatusCode.RESOURCE_EXHAUSTED.withText(
                    "more than " + config.maxIncomingSnapshots + " snapshots are arriving"));
            return;
        }
        snapshotExecutor.execute(() -> {
            try {
                store(message, reply);
            } finally {
                storing.decrementAndGet();
            }
        });
    }

    private void store(Message.InstallSnapshot message, RequestDispatcher.Reply reply) {
        Snapshot snapshot = message.snapshot();
        try (SnapshotStore.Sink sink = config.snapshots.create(config.group, snapshot.metadata())) {
            sink.data().write(snapshot.data().array());
            sink.commit();
        } catch (StorageException e) {
            reply.failed(StatusCode.INTERNAL.withText(e.getMessage()));
            config.listener.storageFailed(e);
            return;
        } catch (IOException e) {
            // The snapshot could not be written, perhaps because the disk is full. The node can keep running, because
            // it has not acknowledged the snapshot. Fail only this transfer.
            LOG.error(
                    "snapshot {} from {}: the snapshot could not be stored",
                    snapshot.index(),
                    TransportLogging.node(message.from()),
                    e);
            reply.failed(StatusCode.INTERNAL.withText("the snapshot could not be stored: " + e));
            return;
        }
        deliver(
                new Message.InstallSnapshot(
                        message.from(), message.to(), message.term(), Snapshot.of(snapshot.metadata())),
                reply,
                retries());
    }

    private long retries() {
        return config.silenceTimeout.toMillis() / OFFER_RETRY_MILLIS;
    }

    /** Offers a message to the node, and retries while its queue is full, until the sender would have timed out. */
    private void deliver(Message message, RequestDispatcher.Reply reply, long retriesLeft) {
        try {
            if (inbox.offer(message)) {
                reply.done(LazilySerializedPayload.EMPTY);
            } else if (retriesLeft > 0 && !inbox.isClosed()) {
                scheduler.later(() -> deliver(message, reply, retriesLeft - 1), OFFER_RETRY_MILLIS);
            } else {
                reply.refused(StatusCode.RESOURCE_EXHAUSTED.withText("the node's queue is full"));
            }
        } catch (RuntimeException e) {
            LOG.error("the node failed to process a message from {}", TransportLogging.node(message.from()), e);
            reply.failed(StatusCode.INTERNAL.withText("the node failed to process the request: " + e));
        }
    }
}
