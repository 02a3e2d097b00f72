package dev.coracle.transport.grpc;

import dev.coracle.node.transport.ConnectionLimit;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The open connections of a port. As a filter, it adds the {@link Visitor} to the attributes of gRPC's calls. */
final class Visitors extends ServerTransportFilter {
    private record Ends(
            @Nullable SocketAddress local, @Nullable SocketAddress remote) {}

    private final TransportContext context;
    private final ConnectionLimit limit;
    private final Map<Ends, Visitor> open = new ConcurrentHashMap<>();

    Visitors(TransportContext context) {
        this.context = context;
        limit = new ConnectionLimit(context.config.maxIncomingConnections);
    }

    /** See {@link ConnectionLimit#isBacklogged}. */
    boolean isBacklogged() {
        return limit.isBacklogged();
    }

    /** Registers a new connection, or closes it and returns null. */
    @Nullable
    Visitor accept(SocketChannel raw) {
        AcceptedSocket socket = new AcceptedSocket(raw);
        ConnectionLimit.Place place = limit.accept(socket::abort);
        if (place == null) {
            socket.close();
            return null;
        }
        WaitingAnswers answers = new WaitingAnswers(
                context.config.answerBudget, context.scheduler, context.network.executor, socket::abort);
        Visitor visitor = new Visitor(socket, place, answers);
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
        Visitor visitor = open.get(new Ends(
                attributes.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
        return visitor == null
                ? attributes
                : attributes.toBuilder().set(Visitor.KEY, visitor).build();
    }

    /**
     * Closes what is still open when all threads have ended: a socket that was on its way from one channel to another, or
     * to a thread that was about to end. Its caller would wait for answers, also when another node listens here.
     */
    void close() {
        open.values().forEach(visitor -> visitor.socket().close());
        limit.close();
    }
}
