package dev.coracle.transport.grpc.internal.port;

import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.transport.grpc.internal.support.Scheduler;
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

/** The open connections of a port. As a filter, it adds the {@link AcceptedConnection} to the attributes of gRPC's calls. */
public final class AcceptedConnections extends ServerTransportFilter {
    private record Ends(
            @Nullable SocketAddress local, @Nullable SocketAddress remote) {}

    private final ReplyBudget budget;
    private final Scheduler scheduler;
    private final Executor handlers;
    private final ConnectionLimit limit;
    private final Map<Ends, AcceptedConnection> open = new ConcurrentHashMap<>();

    public AcceptedConnections(int maxConnections, ReplyBudget budget, Scheduler scheduler, Executor handlers) {
        this.budget = budget;
        this.scheduler = scheduler;
        this.handlers = handlers;
        limit = new ConnectionLimit(maxConnections);
    }

    /** See {@link ConnectionLimit#isBacklogged}. */
    boolean isBacklogged() {
        return limit.isBacklogged();
    }

    /** Registers a new connection, or closes it and returns null. */
    @Nullable
    AcceptedConnection accept(SocketChannel raw) {
        AcceptedSocket socket = new AcceptedSocket(raw);
        ConnectionLimit.Place place = limit.accept(socket::abort);
        if (place == null) {
            socket.close();
            return null;
        }
        PendingReplies answers = new PendingReplies(budget, scheduler, handlers, socket::abort);
        AcceptedConnection visitor = new AcceptedConnection(socket, place, answers);
        Socket addresses = raw.socket();
        Ends ends = new Ends(addresses.getLocalSocketAddress(), addresses.getRemoteSocketAddress());
        open.put(ends, visitor);
        socket.onClose(() -> {
            open.remove(ends, visitor);
            place.release();
            answers.close();
        });
        return visitor;
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        AcceptedConnection visitor = open.get(new Ends(
                attributes.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
        return visitor == null
                ? attributes
                : attributes.toBuilder().set(AcceptedConnection.KEY, visitor).build();
    }

    /**
     * Closes what is still open when all threads have ended: a socket that was on its way from one channel to another, or
     * to a thread that was about to end. Its caller would wait for answers, also when another node listens here.
     */
    public void close() {
        open.values().forEach(visitor -> visitor.socket().close());
        limit.close();
    }
}
