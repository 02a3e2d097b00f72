package dev.coracle.transport.tcp;

import java.util.Objects;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The credentials of one side of a connection with mutual TLS. Obtain them from {@code TlsFiles} or {@code TlsManagers}.
 *
 * @param keyManager supplies this side's certificate and private key
 * @param trustManager verifies the other side's certificate, and a server's host name
 */
public record TlsCredentials(X509ExtendedKeyManager keyManager, X509ExtendedTrustManager trustManager) {
    /** Creates credentials from the given managers, neither of which may be null. */
    public TlsCredentials {
        Objects.requireNonNull(keyManager, "keyManager");
        Objects.requireNonNull(trustManager, "trustManager");
    }
}
