package dev.coracle.codec.internal;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;

/**
 * Parses and formats numeric socket addresses as raftify does, such as {@code 127.0.0.1:60061} and {@code [::1]:60061}.
 */
public final class SocketAddresses {
    private static final int HIGHEST_PORT = 0xffff;

    private SocketAddresses() {}

    /**
     * Parses an IP address and port. Host names are not looked up.
     *
     * @throws IllegalArgumentException if the string is not an IP literal with a port
     */
    public static InetSocketAddress parse(String text) {
        int colon = text.lastIndexOf(':');
        String host = text.substring(0, Math.max(colon, 0));
        boolean bracketed = host.length() > 1 && host.startsWith("[") && host.endsWith("]");
        if (bracketed) {
            host = host.substring(1, host.length() - 1);
        }
        if (colon < 0 || bracketed != host.contains(":")) {
            throw new IllegalArgumentException(
                    "address " + text + " is not of the form 127.0.0.1:60061 or [::1]:60061");
        }
        int port = digits(text.substring(colon + 1), 5, HIGHEST_PORT);
        if (port < 0) {
            throw new IllegalArgumentException("address " + text + ": the port is not from 0 to " + HIGHEST_PORT);
        }
        return new InetSocketAddress(literal(host), port);
    }

    /**
     * Formats an IP address and port, without an IPv6 scope.
     *
     * @throws IllegalArgumentException if the host is neither resolved nor an IP literal
     */
    public static String format(InetSocketAddress address) {
        InetAddress host = host(address);
        String text = host.getHostAddress();
        if (host instanceof Inet6Address) {
            int scope = text.indexOf('%');
            text = "[" + (scope < 0 ? text : text.substring(0, scope)) + "]";
        }
        return text + ":" + address.getPort();
    }

    /** Returns the IP address of a resolved or literal host. A host name is rejected rather than looked up. */
    public static InetAddress host(InetSocketAddress address) {
        return address.getAddress() == null ? literal(address.getHostString()) : address.getAddress();
    }

    private static InetAddress literal(String host) {
        try {
            // Add brackets, so that the JDK parses the host as an IPv6 literal without a DNS lookup. Do not accept a
            // scope (%), because the JDK would query the network interfaces for it.
            boolean version6 = host.contains(":") && !host.contains("%");
            return version6 ? InetAddress.getByName("[" + host + "]") : InetAddress.getByAddress(version4(host));
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("host " + host + " is not an address in digits", e);
        }
    }

    private static byte[] version4(String host) throws UnknownHostException {
        String[] parts = host.split("\\.", -1);
        byte[] octets = new byte[4];
        for (int i = 0; i < octets.length; i++) {
            int octet = parts.length == octets.length ? digits(parts[i], 3, 0xff) : -1;
            if (octet < 0) {
                throw new UnknownHostException("not four numbers from 0 to 255");
            }
            octets[i] = (byte) octet;
        }
        return octets;
    }

    /** Parses a decimal number, or returns -1 if it is malformed, has a leading zero, or is too long or too large. */
    private static int digits(String text, int mostDigits, int highest) {
        boolean wellFormed = !text.isEmpty()
                && text.length() <= mostDigits
                && text.chars().allMatch(c -> c >= '0' && c <= '9')
                && (text.length() == 1 || text.charAt(0) != '0');
        int value = wellFormed ? Integer.parseInt(text) : -1;
        return value <= highest ? value : -1;
    }
}
