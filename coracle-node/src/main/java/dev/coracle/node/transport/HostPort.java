package dev.coracle.node.transport;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An address, written {@code host:port}; an IPv6 address stands in brackets.
 *
 * @param host a name or an IP address, without brackets; it is not looked up
 * @param port from 0 to 65535
 */
public record HostPort(String host, int port) {
    /** The highest port. */
    public static final int MOST_PORT = 65_535;

    /** The longest name that there is, and a port. */
    private static final int MAX_CHARACTERS = 259;

    private static final List<String> WILDCARDS = List.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    /** Names that resolvers know, although RFC 1123 does not allow all of them. Docker Compose makes such names. */
    private static final Pattern NAME = Pattern.compile("[\\w.-]+");

    /**
     * Reads an address.
     *
     * @param field what the address is, for the exception
     * @throws IllegalArgumentException if it is none
     */
    public static HostPort parse(String address, String field) {
        if (address.length() > MAX_CHARACTERS) {
            throw new IllegalArgumentException(
                    field + " of " + address.length() + " characters must have at most " + MAX_CHARACTERS);
        }
        // Addresses are written into files by lines, and into URLs.
        if (address.chars()
                .anyMatch(c -> Character.isWhitespace(c) || Character.isISOControl(c) || c == '/' || c == '@')) {
            throw new IllegalArgumentException(field + " \"" + address.replaceAll("\\p{Cntrl}", "?")
                    + "\" must be host:port, without spaces, control characters, / or @");
        }
        int colon = address.lastIndexOf(':');
        String host = address.substring(0, Math.max(0, colon));
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw new IllegalArgumentException(field + " " + address + " must have its IPv6 address in brackets");
        }
        if (host.isEmpty()) {
            throw new IllegalArgumentException(field + " " + address + " must be host:port");
        }
        String digits = address.substring(colon + 1);
        // Five digits fit into an int; parseInt alone would take a sign.
        boolean number =
                digits.length() <= 5 && !digits.isEmpty() && digits.chars().allMatch(c -> c >= '0' && c <= '9');
        int port = number ? Integer.parseInt(digits) : -1;
        if (port < 0 || port > MOST_PORT) {
            throw new IllegalArgumentException(field + " " + address + " must have a port from 0 to " + MOST_PORT);
        }
        return new HostPort(host, port);
    }

    /** The address of a URL that is exactly {@code scheme://host:port}; empty for any other. */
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

    /** Whether the host stands for every address of the machine, as {@code 0.0.0.0} does. */
    public boolean isWildcard() {
        return WILDCARDS.contains(host);
    }

    /** Whether {@link URI}, and with it gRPC and the JDK's TLS, takes the host for one. An underscore prevents that. */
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
