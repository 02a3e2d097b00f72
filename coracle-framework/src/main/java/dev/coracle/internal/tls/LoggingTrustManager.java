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
 * Logs why a certificate was refused: the peer only gets an alert without the reason, and TLS logs nothing. Consecutive
 * identical refusals are logged once.
 */
public final class LoggingTrustManager extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private interface Check {
        void run() throws CertificateException;
    }

    private final X509ExtendedTrustManager delegate;
    private volatile String lastRefusal = "";

    public LoggingTrustManager(X509ExtendedTrustManager delegate) {
        this.delegate = delegate;
    }

    private void checkAndLog(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException e) {
            String subject = chain.length == 0
                    ? "a connection without a certificate"
                    : "the certificate of " + chain[0].getSubjectX500Principal().getName();
            String message = subject + " is refused: " + e.getMessage();
            if (!message.equals(lastRefusal)) {
                lastRefusal = message;
                LOG.warn(message);
            }
            throw e;
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        checkAndLog(chain, () -> delegate.checkClientTrusted(chain, type));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkAndLog(chain, () -> delegate.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkAndLog(chain, () -> delegate.checkClientTrusted(chain, type, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        checkAndLog(chain, () -> delegate.checkServerTrusted(chain, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkAndLog(chain, () -> delegate.checkServerTrusted(chain, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkAndLog(chain, () -> delegate.checkServerTrusted(chain, type, engine));
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegate.getAcceptedIssuers();
    }
}
