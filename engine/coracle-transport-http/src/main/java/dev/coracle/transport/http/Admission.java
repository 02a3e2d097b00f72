package dev.coracle.transport.http;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether a peer may communicate with this node, after the transport has checked the protocol's headers. An
 * implementation can, for example, verify that the peer's certificate matches the node ID that the peer claims. The
 * check runs on the network thread, and must not block.
 */
@FunctionalInterface
public interface Admission {
    /** An admission policy that accepts every peer. */
    Admission OPEN = (node, connection) -> null;

    /** Returns the reason for refusing a caller that claims to be the given node, or {@code null} to accept it. */
    @Nullable
    String refusal(long node, Connection connection);
}
