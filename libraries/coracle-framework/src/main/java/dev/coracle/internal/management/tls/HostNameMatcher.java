package dev.coracle.internal.management.tls;

import dev.coracle.node.transport.CertificateHostVerifier;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.regex.Pattern;

/** Matches host names and IP addresses against the names in certificates, without DNS lookups. */
final class HostNameMatcher {
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9.]+|.*:.*");

    private HostNameMatcher() {}

    static boolean isAddress(String host) {
        return IP_ADDRESS.matcher(host).matches();
    }

    /**
     * Returns whether a certificate's name matches a host: as the same IP address, exactly, or through a wildcard label
     * (RFC 6125 §6.4.3).
     */
    static boolean matches(String name, String host) {
        return isAddress(host) ? canonical(name).equals(canonical(host)) : CertificateHostVerifier.matches(name, host);
    }

    /** Returns the canonical form of an IPv6 address, without its zone. Any other string is returned unchanged. */
    private static String canonical(String host) {
        if (host.indexOf(':') == host.lastIndexOf(':')) {
            return host;
        }
        try {
            // The brackets mark an IPv6 literal, which prevents a DNS lookup.
            return InetAddress.getByName('[' + host.split("%", 2)[0] + ']').getHostAddress();
        } catch (UnknownHostException e) {
            return host;
        }
    }

    /** Returns whether callers would accept a certificate as valid for a host. */
    static boolean serves(X509Certificate certificate, String host) {
        return isAddress(host)
                ? CertificateRoles.of(certificate).hosts().stream().anyMatch(name -> matches(name, host))
                : CertificateHostVerifier.serves(certificate, host);
    }
}
