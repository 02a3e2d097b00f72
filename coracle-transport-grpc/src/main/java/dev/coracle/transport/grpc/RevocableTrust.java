package dev.coracle.transport.grpc;

import javax.net.ssl.X509TrustManager;

/**
 * A trust manager whose authorities can be withdrawn. TLS itself consults a trust manager only in a full handshake. If the
 * first trust manager of a transport's credentials has this type, the transport also checks open connections and resumed
 * sessions after each withdrawal, and closes those that are no longer trusted.
 *
 * <p>When either count changes, the transport moves its traffic to new outgoing connections. Requests on an outgoing
 * connection that is no longer trusted get five seconds to finish.
 */
public interface RevocableTrust extends X509TrustManager {
    /** How often authorities have been withdrawn so far. Called at each read from a connection, so it must be fast. */
    long withdrawals();

    /** How often this side's own certificate has changed its signers so far. Called at each send, so it must be fast. */
    long signerChanges();
}
