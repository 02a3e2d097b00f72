package dev.coracle.transport.tcp.internal.tls;

import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A trust manager whose certificate authorities can be removed at run time. TLS checks certificates only during a full
 * handshake, so a removal would normally not affect existing connections. With this trust manager, the transport
 * rechecks open connections and resumed sessions after each removal, and closes those that are no longer trusted.
 *
 * <p>When the value of {@link #withdrawals} or {@link #signerChanges} changes, the transport moves its traffic to new
 * outgoing connections. Requests on an outgoing connection that is no longer trusted get five seconds to finish.
 */
public interface RevocableTrust extends X509TrustManager {
    /** Returns the given trust manager if its authorities can be removed, or else null. */
    static @Nullable RevocableTrust of(@Nullable TrustManager manager) {
        return manager instanceof RevocableTrust trust ? trust : null;
    }

    /**
     * Returns a counter that increases with {@link #withdrawals} and {@link #signerChanges}. Connections that were opened
     * at a lower value must not be used for new traffic, because either end may soon close them as untrusted.
     */
    static long generationOf(@Nullable RevocableTrust trust) {
        return trust == null ? 0 : trust.withdrawals() + trust.signerChanges();
    }

    /**
     * Returns the number of times that trusted authorities have been removed. Called for every read from a connection,
     * so it must be fast.
     */
    long withdrawals();

    /**
     * Returns how many times the local certificate has been replaced by one with different issuers. The transport calls
     * this method for every send, so it must be fast.
     */
    long signerChanges();

    /** Returns whether a server's certificate must contain the server's host name. The default is true. */
    default boolean verifiesHostNames() {
        return true;
    }
}
