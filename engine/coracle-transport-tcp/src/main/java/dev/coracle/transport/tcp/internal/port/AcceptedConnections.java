package dev.coracle.transport.tcp.internal.port;

import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import java.nio.channels.SocketChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The open connections of a port. */
public final class AcceptedConnections {

    private final ReplyMemoryLimiter budget;
    private final SingleThreadScheduler scheduler;
    private final Executor handlers;
    private final ConnectionLimit limit;
    private final Set<AcceptedSocket> open = ConcurrentHashMap.newKeySet();

    public AcceptedConnections(
            int maxConnections, ReplyMemoryLimiter budget, SingleThreadScheduler scheduler, Executor handlers) {
        this.budget = budget;
        this.scheduler = scheduler;
        this.handlers = handlers;
        limit = new ConnectionLimit(maxConnections);
    }

    /**
     * Checks whether the port should stop accepting connections until evicted connections have released their file
     * descriptors.
     */
    boolean isBacklogged() {
        return limit.isBacklogged();
    }

    /**
     * Registers a newly accepted socket, and returns its connection. If the connection limit leaves no room for it,
     * closes the socket and returns null.
     */
    @Nullable
    AcceptedConnection accept(SocketChannel raw) {
        AcceptedSocket socket = new AcceptedSocket(raw);
        ConnectionLimit.Place place = limit.accept(socket::abort);
        if (place == null) {
            socket.close();
            return null;
        }
        PendingReplies replies = new PendingReplies(budget, scheduler, handlers, socket::abort);
        AcceptedConnection caller = new AcceptedConnection(socket, place, replies);
        open.add(socket);
        socket.onClose(() -> {
            open.remove(socket);
            place.release();
            replies.close();
        });
        return caller;
    }

    /**
     * Closes all sockets that are still open. Called after all network threads have ended. A socket can remain open,
     * for example, if it was just being handed over to gRPC. Its remote caller would otherwise keep waiting on it, even
     * after a new node has started to listen on this port.
     */
    public void close() {
        open.forEach(AcceptedSocket::close);
        limit.close();
    }
}
