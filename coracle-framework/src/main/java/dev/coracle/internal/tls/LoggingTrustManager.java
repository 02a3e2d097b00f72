package dev.coracle.internal.tls;

import dev.coracle.internal.base.Logging;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has refused certificates logged: the other side hears of an alert without the reason, and TLS logs none. One that comes again
 * and again is logged once.
 */
public final class LoggingTrustManager extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private interface Check {
        void run() throws CertificateException;
    }

    private final X509ExtendedTrustManager trusted;
    private volatile String lastRefusal = "";

    public LoggingTrustManager(X509ExtendedTrustManager trusted) {
        this.trusted = trusted;
    }

    private void noteRefusal(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException e) {
            String subject = chain.length == 0
                    ? "a connection without a certificate"
                    : "the certificate of " + chain[0].getSubjectX500Principal().getName();
            String text = subject + " is refused: " + e.getMessage();
            if (!text.equals(lastRefusal)) {
                lastRefusal = text;
                LOG.warn(text);
            }
            throw e;
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        noteRefusal(chain, () -> trusted.checkClientTrusted(chain, type));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        noteRefusal(chain, () -> trusted.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        noteRefusal(chain, () -> trusted.checkClientTrusted(chain, type, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        noteRefusal(chain, () -> trusted.checkServerTrusted(chain, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        noteRefusal(chain, () -> trusted.checkServerTrusted(chain, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        noteRefusal(chain, () -> trusted.checkServerTrusted(chain, type, engine));
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return trusted.getAcceptedIssuers();
    }
}
