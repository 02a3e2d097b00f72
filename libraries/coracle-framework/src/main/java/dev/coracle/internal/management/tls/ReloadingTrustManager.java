package dev.coracle.internal.management.tls;

import dev.coracle.transport.tcp.internal.tls.RevocableTrust;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that delegates to the most recently loaded authorities, and rewrites their errors as messages that an
 * operator can act on.
 */
final class ReloadingTrustManager extends X509ExtendedTrustManager implements RevocableTrust {
    private interface Check {
        void run(X509ExtendedTrustManager trust) throws CertificateException;
    }

    final ReloadableCredentials credentials;
    private final boolean roles;

    ReloadingTrustManager(ReloadableCredentials credentials, boolean roles) {
        this.credentials = credentials;
        this.roles = roles;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain, trust -> trust.checkClientTrusted(chain, type));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        check(chain, trust -> trust.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        check(chain, trust -> trust.checkClientTrusted(chain, type, engine));
        // Invalidate a TLS 1.3 session, so that the peer gets no ticket to resume it. A resumed session keeps the
        // certificate of the original handshake, even if the peer has renewed its certificate since. The peer would
        // then be refused when the old certificate's authority is removed. For TLS 1.2, it is too late at this point to
        // prevent the ticket.
        SSLSession session = engine == null ? null : engine.getHandshakeSession();
        if (session != null && session.getProtocol().equals("TLSv1.3")) {
            session.invalidate();
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain, trust -> trust.checkServerTrusted(chain, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        check(chain, trust -> trust.checkServerTrusted(chain, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        check(chain, trust -> trust.checkServerTrusted(chain, type, engine));
    }

    private void check(X509Certificate[] chain, Check check) throws CertificateException {
        Optional<String> refusal;
        try {
            check.run(credentials.trust());
            refusal = roles
                    ? CertificateRoles.forbiddenSigner(List.of(chain), credentials::authorities)
                    : Optional.empty();
        } catch (CertificateException e) {
            if (credentials.isShared()) {
                throw e;
            }
            List<X509Certificate> authorities = credentials.authorities();
            List<X509Certificate> path = CertificateChains.path(List.of(chain), authorities);
            refusal = CertificateChains.missingAuthority(path, authorities)
                    .or(() -> CertificateChains.invalidDates(path.subList(0, path.size() - 1), credentials.now()))
                    .or(() -> Optional.of(CertificateChains.describe(chain[0]) + " with the names "
                            + CertificateRoles.of(chain[0]).names() + ": " + e.getMessage()));
        }
        if (refusal.isPresent()) {
            // Do not attach the original exception as the cause. The transport reports only the message of the
            // innermost cause, which would hide this explanation.
            throw new CertificateException(refusal.get());
        }
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return credentials.trust().getAcceptedIssuers();
    }

    @Override
    public boolean verifiesHostNames() {
        return !credentials.isShared();
    }

    @Override
    public long withdrawals() {
        return credentials.withdrawals();
    }

    @Override
    public long signerChanges() {
        return credentials.signerChanges();
    }
}
