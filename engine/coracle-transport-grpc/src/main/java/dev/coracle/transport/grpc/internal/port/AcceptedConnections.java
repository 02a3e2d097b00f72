package dev.coracle.transport.grpc.internal.port;

import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.transport.grpc.internal.support.SingleThreadScheduler;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The open connections of a port. This class is also a gRPC transport filter, which adds each call's
 * {@link AcceptedConnection} to the call's attributes.
 */
public final class AcceptedConnections extends ServerTransportFilter {
    private record Endpoints(
            @Nullable SocketAddress local, @Nullable SocketAddress remote) {}

    private final ReplyMemoryLimiter budget;
    private final SingleThreadScheduler scheduler;
    private final Executor handlers;
    private final ConnectionLimit limit;
    private final Map<Endpoints, AcceptedConnection> open = new ConcurrentHashMap<>();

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
        Socket addresses = raw.socket();
        Endpoints endpoints = new Endpoints(addresses.getLocalSocketAddress(), addresses.getRemoteSocketAddress());
        open.put(endpoints, caller);
        socket.onClose(() -> {
            open.remove(endpoints, caller);
            place.release();
            replies.close();
        });
        return caller;
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        AcceptedConnection caller = open.get(new Endpoints(
                attributes.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
        return caller == null
                ? attributes
                : attributes.toBuilder().set(AcceptedConnection.KEY, caller).build();
    }

    /**
     * Closes all sockets that are still open. Called after all network threads have ended. A socket can remain open,
     * for example, if it was just being handed over to gRPC. Its remote caller would otherwise keep waiting on it, even
     * after a new node has started to listen on this port.
     */
    public void close() {
        open.values().forEach(caller -> caller.socket().close());
        limit.close();
    }
}
