package dev.coracle.transport.http;

import dev.coracle.codec.CodecException;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Message;
import dev.coracle.raft.Snapshot;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives a snapshot by HTTP POST. The request body is a Raft message, followed by the snapshot's data. Disk threads
 * write the data as it arrives, and reading from the socket pauses during each write. Once the data is durable, the
 * message is delivered, and only then does the sender get a response.
 */
final class SnapshotPostHandler implements RequestBodyHandler {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    private final TransportContext context;
    private final PostedMessageReceiver sender;
    private final ServerConnection connection;
    private final MessageFrameCodec.HeadDecoder decoder;
    private Message.@Nullable InstallSnapshot head;
    private SnapshotStore.@Nullable Sink sink;
    private long dataBytes;
    private boolean writing;
    private boolean over;

    SnapshotPostHandler(TransportContext context, PostedMessageReceiver sender, ServerConnection connection) {
        this.context = context;
        this.sender = sender;
        this.connection = connection;
        decoder = new MessageFrameCodec.HeadDecoder(context.messages, context.config.maxFrameBytes);
    }

    @Override
    public void onBody(ByteBuf bytes, boolean last) {
        if (head == null) {
            readHead(bytes, last);
        }
        Message.InstallSnapshot known = head;
        if (known != null && !over) {
            byte[] data = new byte[bytes.readableBytes()];
            bytes.readBytes(data);
            dataBytes += data.length;
            writing = true;
            context.diskExecutor.execute(() -> write(known, data, last));
        }
    }

    private void readHead(ByteBuf bytes, boolean last) {
        Message message;
        try {
            message = decoder.decode(bytes);
        } catch (CodecException e) {
            undecodable(e.getMessage());
            return;
        }
        if (message == null) {
            if (last) {
                undecodable("it ends within it");
            } else {
                connection.more();
            }
            return;
        }
        if (!(message instanceof Message.InstallSnapshot install)) {
            connection.refuse(HttpResponseStatus.BAD_REQUEST, "wrong raft message type");
            return;
        }
        String fault = sender.fault(message);
        if (fault == null && install.snapshot().isEmpty()) {
            fault = "Message.snapshot: its index must be above 0";
        }
        if (fault != null) {
            connection.refuse(HttpResponseStatus.BAD_REQUEST, fault);
        } else if (!context.beginSnapshot()) {
            connection.refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "too many snapshots are arriving");
        } else {
            head = install;
        }
    }

    private void undecodable(@Nullable String why) {
        connection.refuse(HttpResponseStatus.BAD_REQUEST, "failed to decode raft message (" + why + ")");
    }

    /**
     * Writes a chunk of the snapshot, on a disk thread. Only one such task runs at a time, so their shared state needs
     * no lock.
     */
    private void write(Message.InstallSnapshot message, byte[] data, boolean last) {
        Runnable next;
        boolean committed = false;
        try {
            SnapshotStore.Sink open = sink;
            if (open == null) {
                open = context.config.snapshots.create(
                        context.config.group, message.snapshot().metadata());
                sink = open;
            }
            open.data().write(data);
            if (last) {
                open.commit();
                committed = true;
                open.close();
                sink = null;
                next = () -> handIn(message);
            } else {
                next = () -> connection.more(context.config.snapshotStallTimeout);
            }
        } catch (StorageException e) {
            next = () -> failed(e);
        } catch (IOException | RuntimeException e) {
            next = () ->
                    failed(new StorageException("a snapshot from a peer could not be stored: " + e.getMessage(), e));
        }
        Runnable written = next;
        boolean stored = committed;
        context.run(() -> {
            writing = false;
            if (over) {
                release();
            }
            if (!over || stored) {
                written.run();
            }
        });
    }

    private void failed(StorageException failure) {
        connection.refuse(
                HttpResponseStatus.INTERNAL_SERVER_ERROR, "failed to save KV snapshot (" + failure.getMessage() + ")");
        context.config.listener.storageFailed(failure);
    }

    private void handIn(Message.InstallSnapshot message) {
        // Drop any data that the sender embedded in the message, because the real data was stored separately.
        Message.InstallSnapshot stored = new Message.InstallSnapshot(
                message.from(),
                message.to(),
                message.term(),
                Snapshot.of(message.snapshot().metadata()));
        sender.handIn(stored, taken -> {
            LOG.info("snapshot {} from {}: stored", message.snapshot().index(), TransportContext.name(message.from()));
            context.config.listener.snapshotReceived(message.from(), dataBytes);
        });
    }

    @Override
    public void onOver() {
        over = true;
        if (!writing) {
            release();
        }
    }

    private void release() {
        if (head != null) {
            context.endSnapshot();
        }
        SnapshotStore.Sink open = sink;
        if (open != null) {
            sink = null;
            context.diskExecutor.execute(open::close);
        }
    }
}
