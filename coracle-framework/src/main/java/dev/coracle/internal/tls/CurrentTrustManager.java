package dev.coracle.internal.tls;

import dev.coracle.transport.grpc.RevocableTrust;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;

/** Delegates to the trust manager that is in use at the moment, and puts its refusals into an operator's words. */
final class CurrentTrustManager extends X509ExtendedTrustManager implements RevocableTrust {
    private interface Check {
        void run(X509ExtendedTrustManager trust) throws CertificateException;
    }

    final Credentials credentials;
    private final boolean roles;

    CurrentTrustManager(Credentials credentials, boolean roles) {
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
        // Issue no ticket: a peer that resumes its session keeps its old certificate after a renewal, and would be
        // refused for a day once that authority is withdrawn. In TLS 1.2 the ticket is already promised by now.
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
            List<X509Certificate> authorities = credentials.authorities();
            List<X509Certificate> path = Chains.path(List.of(chain), authorities);
            refusal = Chains.missingAuthority(path, authorities)
                    .or(() -> Chains.invalidDates(path.subList(0, path.size() - 1), credentials.now()))
                    .or(() -> Optional.of(Chains.describe(chain[0]) + " with the names "
                            + CertificateRoles.of(chain[0]).names() + ": " + e.getMessage()));
        }
        if (refusal.isPresent()) {
            // It has no cause, because the transport reports the innermost message.
            throw new CertificateException(refusal.get());
        }
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return credentials.trust().getAcceptedIssuers();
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
