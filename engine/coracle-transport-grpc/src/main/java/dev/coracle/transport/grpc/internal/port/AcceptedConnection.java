package dev.coracle.transport.grpc.internal.port;

import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.transport.grpc.internal.spi.Connection;
import io.grpc.Attributes;
import io.grpc.Grpc;

/** An incoming connection: its socket, its slot in the server's connection limit, and its unsent responses. */
public record AcceptedConnection(AcceptedSocket socket, ConnectionLimit.Place place, PendingReplies replies) {
    /**
     * The key under which a gRPC call's attributes contain its connection. The attribute is absent if the connection
     * was closed before gRPC had set it up.
     */
    public static final Attributes.Key<AcceptedConnection> KEY = Attributes.Key.create("coracle-visitor");

    /** Extracts the remote address and the TLS session from the attributes of a gRPC call. */
    public static Connection describe(Attributes attributes) {
        return new Connection(
                attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    }
}
