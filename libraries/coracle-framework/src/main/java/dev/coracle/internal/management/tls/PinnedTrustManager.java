package dev.coracle.internal.management.tls;

import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts exactly the certificates of a shared TLS file, at any address. The handshake proves that the peer has the
 * private key. Host names are not verified, so a certificate that one of these has merely signed is refused.
 */
final class PinnedTrustManager extends X509ExtendedTrustManager {
    final Path file;
    private final List<X509Certificate> trusted;

    PinnedTrustManager(Path file, List<X509Certificate> trusted) {
        this.file = file;
        this.trusted = List.copyOf(trusted);
    }

    private void check(X509Certificate[] chain) throws CertificateException {
        if (!trusted.contains(chain[0])) {
            throw new CertificateException(CertificateChains.describe(chain[0])
                    + " is not in this process's TLS file: give all members and clients the same file");
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        check(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return trusted.toArray(X509Certificate[]::new);
    }
}
