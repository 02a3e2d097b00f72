package dev.coracle.transport.tcp.internal.port;

import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;

/** Serves the connections of a port that begin with gRPC. */
public interface GrpcAcceptor {
    /**
     * Takes over a socket that no channel owns.
     *
     * @param consumed the bytes that were read to detect the protocol
     * @param tlsFailures receives the connection's first TLS failure
     */
    void accept(AcceptedConnection connection, ByteBuf consumed, Consumer<Throwable> tlsFailures);

    /** Stops accepting calls. */
    void shutdown();

    /** Waits for the open calls to finish, and cancels them after the timeout. */
    void terminate(long timeoutMillis);
}
