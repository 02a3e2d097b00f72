package dev.coracle.transport.http;

import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.node.Transport.Inbound;
import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The configuration, threads and state that all parts of one transport share. */
final class TransportContext {
    private static final int DISK_THREADS = 2;

    final HttpSettings config;
    final ProtobufCodec<Message> messages = EtcdCodec.INSTANCE.messages();

    /** The single thread that handles all connections. State confined to it needs no locks. */
    final EventLoop loop;

    /** The threads for tasks that block on disk I/O. */
    final ThreadPoolExecutor diskExecutor = DaemonThreadFactory.pool("coracle-http-disk", DISK_THREADS);

    final ConnectionLimit connections;
    final HttpResponseFactory replies;

    /**
     * Whether the transport is currently receiving a snapshot message that is larger than the maximum frame size. Only
     * one such message may be received at a time. Used only by the event loop.
     */
    boolean longMessage;

    private int incomingSnapshots;
    private final EventLoopGroup group = HttpEventLoops.start("coracle-http", 1);
    private volatile @Nullable Inbound inbound;
    private volatile boolean closed;

    TransportContext(HttpSettings config) {
        this.config = config;
        connections = new ConnectionLimit(config.maxConnections);
        loop = group.next();
        replies = new HttpResponseFactory(config.clusterId, RaftHttpProtocol.VERSION, config.clock);
    }

    void start(Inbound newInbound) {
        inbound = newInbound;
    }

    boolean isStarted() {
        return inbound != null;
    }

    void close() {
        closed = true;
    }

    boolean isClosed() {
        return closed;
    }

    /**
     * Delivers a message to the node. Returns false if the node's queue is full, the node has not started, or the
     * transport is closed.
     */
    boolean offer(Message message) {
        Inbound in = inbound;
        return in != null && !closed && in.offer(config.group, message);
    }

    /** Delivers a batch of messages to the node, and returns the number that it accepted. */
    int offer(List<Message> batch) {
        Inbound in = inbound;
        return in == null || closed ? 0 : in.offer(config.group, batch);
    }

    void unreachable(long peer) {
        Inbound in = inbound;
        if (in != null && !closed) {
            in.unreachable(config.group, peer);
        }
    }

    void snapshotStatus(long peer, boolean failed) {
        Inbound in = inbound;
        if (in != null && !closed) {
            in.snapshotStatus(config.group, peer, failed);
        }
    }

    /**
     * Counts a new incoming snapshot transfer, or returns false if the maximum number of transfers is already running.
     * Called on the event loop.
     */
    boolean beginSnapshot() {
        if (incomingSnapshots == config.maxIncomingSnapshots) {
            return false;
        }
        incomingSnapshots++;
        return true;
    }

    /** Stops counting an incoming snapshot transfer that has ended. Called on the event loop. */
    void endSnapshot() {
        incomingSnapshots--;
    }

    /** Runs a task on the event loop, or on the calling thread if the loop has shut down. */
    void run(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    /** Runs a task on the event loop after the given delay. */
    ScheduledFuture<?> later(Runnable task, long delayNanos) {
        return loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Returns the reason why a message from the given sender is invalid, or {@code null} if it is valid. */
    @Nullable
    String fault(Message message, long sender) {
        if (message.type().isLocal()) {
            return "Message.type: " + message.type().etcdName() + " never leaves a node";
        }
        if (message.from() != sender || sender == 0 || sender == config.id) {
            return "Message.from: " + RaftHttpProtocol.hex(message.from()) + " is not the sender "
                    + RaftHttpProtocol.hex(sender);
        }
        if (message.to() != config.id) {
            return "Message.to: " + RaftHttpProtocol.hex(message.to()) + " is not this node, "
                    + RaftHttpProtocol.hex(config.id);
        }
        return null;
    }

    /**
     * Returns whether an etcd node may forward a message of this type on behalf of another node. A forwarded message
     * keeps the original sender's ID. For example, a follower forwards another node's proposal to the leader in this
     * way.
     */
    static boolean isPassedOn(MessageType type) {
        return type == MessageType.PROPOSE || type == MessageType.READ_INDEX || type == MessageType.TRANSFER_LEADER;
    }

    /** Stops the transport's threads, aborting any tasks that are still running. */
    void closeThreads(long timeoutMillis) {
        connections.close();
        diskExecutor.shutdown();
        TerminationWaiter.upTo(timeoutMillis, diskExecutor::awaitTermination);
        Future<?> ended = HttpEventLoops.shutDown(group, timeoutMillis);
        TerminationWaiter.upTo(timeoutMillis, ended::await);
    }

    static String name(long peer) {
        return "node " + Long.toUnsignedString(peer);
    }
}
