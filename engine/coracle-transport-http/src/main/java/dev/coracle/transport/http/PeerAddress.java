package dev.coracle.transport.http;

import dev.coracle.node.transport.HostPort;
import java.util.Locale;

/**
 * Parses a peer's address: {@code http://host:port}, {@code https://host:port} or {@code host:port}. An IPv6 address is
 * enclosed in brackets.
 */
final class PeerAddress {
    private PeerAddress() {}

    /**
     * Parses an address.
     *
     * @param tls whether this node uses TLS, which the address's scheme must match
     * @param field the name of the setting, for the error message
     * @throws IllegalArgumentException if the address is invalid
     */
    static HostPort parse(String text, boolean tls, String field) {
        int scheme = text.indexOf("://");
        if (scheme < 0) {
            return HostPort.parse(text, field);
        }
        String expected = tls ? "https" : "http";
        if (!text.substring(0, scheme).toLowerCase(Locale.ROOT).equals(expected)) {
            throw new IllegalArgumentException(field + " " + text + ": its scheme must be " + expected
                    + (tls ? ", since this node speaks TLS" : ", since this node speaks no TLS"));
        }
        return HostPort.parse(text.substring(scheme + 3), field);
    }
}
