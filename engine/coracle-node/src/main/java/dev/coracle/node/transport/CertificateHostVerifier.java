package dev.coracle.node.transport;

import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Checks host names against TLS certificates. The JDK does this during a handshake, but rejects every certificate if
 * the host name is not {@linkplain HostPort#hasStandardHost standard}, for example because it has an underscore. For
 * such names a transport uses this class instead. The trust manager still does all other checks.
 */
public final class CertificateHostVerifier {
    /** The code for a DNS name in a certificate's subject alternative names (RFC 5280 §4.2.1.6). */
    private static final Integer DNS_NAME = 2;

    /**
     * Finds the common name in a certificate's subject. The pattern skips whole attributes, so that an escaped comma in
     * a value is not mistaken for a separator.
     */
    private static final Pattern COMMON_NAME = Pattern.compile("(?:(?:[^,+\\\\]|\\\\.)*+[,+])*?CN=([^,+]+)");

    private CertificateHostVerifier() {}

    /**
     * Turns off the JDK's host name verification for a TLS engine. Must be called before the engine receives the
     * server's certificate.
     *
     * @return whether verification was on; if so, the caller must {@link #verify} the session before it sends any data
     */
    public static boolean takeOver(SSLEngine engine) {
        SSLParameters parameters = engine.getSSLParameters();
        String algorithm = parameters.getEndpointIdentificationAlgorithm();
        // An empty string turns verification off. Some JDKs would ignore null.
        parameters.setEndpointIdentificationAlgorithm("");
        engine.setSSLParameters(parameters);
        return algorithm != null && !algorithm.isEmpty();
    }

    /** Checks that the server's certificate is valid for {@code host}. The TLS handshake must have finished. */
    public static void verify(SSLSession session, String host) throws SSLHandshakeException {
        String refusal;
        try {
            X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
            if (serves(certificate, host)) {
                return;
            }
            refusal = certificate.getSubjectX500Principal() + " does not name the host " + host;
        } catch (SSLPeerUnverifiedException e) {
            refusal = "there is none";
        }
        SSLHandshakeException failure = new SSLHandshakeException(refusal);
        failure.initCause(new CertificateException(refusal));
        throw failure;
    }

    /**
     * Tells whether a certificate is valid for a host name. As in the JDK, the common name is used only if the
     * certificate has no DNS name.
     */
    public static boolean serves(X509Certificate certificate, String host) {
        Collection<List<?>> alternatives;
        try {
            alternatives = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            return false;
        }
        List<String> names = alternatives == null
                ? List.of()
                : alternatives.stream()
                        .filter(name -> DNS_NAME.equals(name.get(0)))
                        .map(name -> (String) name.get(1))
                        .toList();
        if (names.isEmpty()) {
            Matcher common =
                    COMMON_NAME.matcher(certificate.getSubjectX500Principal().getName());
            return common.lookingAt() && matches(common.group(1), host);
        }
        return names.stream().anyMatch(name -> matches(name, host));
    }

    /**
     * Tells whether a name from a certificate matches a host name, exactly or through a wildcard label (RFC 6125
     * §6.4.3).
     */
    public static boolean matches(String name, String host) {
        String relative = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        int dot = relative.indexOf('.');
        return name.equalsIgnoreCase(relative) || (dot > 0 && name.equalsIgnoreCase('*' + relative.substring(dot)));
    }
}
