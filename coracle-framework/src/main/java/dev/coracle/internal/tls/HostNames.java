package dev.coracle.internal.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compares hosts with the names in certificates, without any look-up. */
final class HostNames {
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9.]+|.*:.*");
    private static final Pattern COMMON_NAME = Pattern.compile("(?:^|[,+])CN=([^,+]+)");

    private HostNames() {}

    static boolean isAddress(String host) {
        return IP_ADDRESS.matcher(host).matches();
    }

    /** Whether a name matches a host: as the same IP address, exactly, or by a wildcard label (RFC 6125 §6.4.3). */
    static boolean matches(String name, String host) {
        if (isAddress(host)) {
            return canonical(name).equals(canonical(host));
        }
        String relative = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        int dot = relative.indexOf('.');
        return name.equalsIgnoreCase(relative) || (dot > 0 && name.equalsIgnoreCase('*' + relative.substring(dot)));
    }

    /** The one spelling of an IPv6 address's bytes, without its zone. Other text is unchanged. */
    private static String canonical(String host) {
        if (host.indexOf(':') == host.lastIndexOf(':')) {
            return host;
        }
        try {
            // The brackets rule out a look-up.
            return InetAddress.getByName('[' + host.split("%", 2)[0] + ']').getHostAddress();
        } catch (UnknownHostException e) {
            return host;
        }
    }

    /** Whether callers accept a certificate for a host. The JDK uses the common name if there is no DNS name. */
    static boolean serves(X509Certificate certificate, String host) {
        List<String> hosts = CertificateRoles.of(certificate).hosts();
        if (!isAddress(host) && hosts.stream().allMatch(HostNames::isAddress)) {
            Matcher common =
                    COMMON_NAME.matcher(certificate.getSubjectX500Principal().getName());
            return common.find() && matches(common.group(1), host);
        }
        return hosts.stream().anyMatch(name -> matches(name, host));
    }
}
