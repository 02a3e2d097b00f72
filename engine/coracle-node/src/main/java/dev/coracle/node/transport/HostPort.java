package dev.coracle.node.transport;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A network address of the form {@code host:port}. An IPv6 address is written in brackets.
 *
 * @param host a host name or an IP address, without brackets; it is not resolved
 * @param port the port, from 0 to 65535
 */
public record HostPort(String host, int port) {
    /** The highest valid port number. */
    public static final int MOST_PORT = 65_535;

    /** The length of the longest DNS name plus a colon and a port. */
    private static final int MAX_CHARACTERS = 259;

    private static final List<String> WILDCARDS = List.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    /**
     * Matches host names that resolvers accept, including some that RFC 1123 forbids. Docker Compose, for example,
     * creates names with underscores.
     */
    private static final Pattern NAME = Pattern.compile("[\\w.-]+");

    private static final Pattern NO_LOOKUP = Pattern.compile("(?i)[\\d.]+|.*:.*|localhost");

    /**
     * Parses an address of the form {@code host:port}.
     *
     * @param field the name of the setting, for the exception's message
     * @throws IllegalArgumentException if the address is malformed
     */
    public static HostPort parse(String address, String field) {
        if (address.length() > MAX_CHARACTERS) {
            throw new IllegalArgumentException(
                    field + " of " + address.length() + " characters must have at most " + MAX_CHARACTERS);
        }
        // Addresses are written into line-based files and into URLs. Whitespace, control characters, '/' and '@' would
        // change their meaning there.
        if (address.chars()
                .anyMatch(c -> Character.isWhitespace(c) || Character.isISOControl(c) || c == '/' || c == '@')) {
            throw new IllegalArgumentException(field + " \"" + address.replaceAll("\\p{Cntrl}", "?")
                    + "\" must be host:port, without spaces, control characters, / or @");
        }
        int colon = address.lastIndexOf(':');
        String host = address.substring(0, Math.max(0, colon));
        if (host.indexOf(',') >= 0 && host.indexOf(':') >= 0) {
            throw new IllegalArgumentException(
                    field + " " + address + " must be one host:port; give each address as a separate argument");
        } else if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw new IllegalArgumentException(field + " " + address + " must have its IPv6 address in brackets");
        }
        if (host.isEmpty()) {
            throw new IllegalArgumentException(field + " " + address + " must be host:port");
        }
        String digits = address.substring(colon + 1);
        // Validate the port before calling parseInt, which would accept a sign. At most five digits cannot overflow an
        // int.
        boolean number =
                digits.length() <= 5 && !digits.isEmpty() && digits.chars().allMatch(c -> c >= '0' && c <= '9');
        int port = number ? Integer.parseInt(digits) : -1;
        if (port < 0 || port > MOST_PORT) {
            throw new IllegalArgumentException(field + " " + address + " must have a port from 0 to " + MOST_PORT);
        }
        return new HostPort(host, port);
    }

    /** Returns the address in a URL of exactly the form {@code scheme://host:port}, or empty for any other URL. */
    public static Optional<HostPort> ofUrl(URI url) {
        try {
            HostPort address = parse(String.valueOf(url.getRawAuthority()), "URL");
            boolean valid = url.getHost() != null || NAME.matcher(address.host).matches();
            return valid && url.toString().equals(url.getScheme() + "://" + address)
                    ? Optional.of(address)
                    : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Tells whether the host is a wildcard such as {@code 0.0.0.0}, which stands for all addresses of the machine. */
    public boolean isWildcard() {
        return WILDCARDS.contains(host);
    }

    /** Tells whether the host is a name that may need a name server, rather than an IP address or {@code localhost}. */
    public boolean isDnsName() {
        return !NO_LOOKUP.matcher(host).matches();
    }

    /**
     * Tells whether the host resolves to a loopback address, which no other machine can reach. A wildcard is not a
     * loopback address, and neither is a name that does not resolve yet. May block to resolve the name.
     */
    public boolean isLoopback() {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /**
     * Checks whether the host is valid for {@link URI}, which gRPC and the JDK's TLS implementation both require. For
     * example, a host name with an underscore is not valid.
     */
    public boolean hasStandardHost() {
        try {
            return new URI(null, null, host, port, null, null, null).getHost() != null;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    @Override
    public String toString() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
}
