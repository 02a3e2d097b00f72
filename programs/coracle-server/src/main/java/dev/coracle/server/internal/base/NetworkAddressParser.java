package dev.coracle.server.internal.base;

import dev.coracle.node.transport.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/** Parses the network addresses in options and configuration files. */
public final class NetworkAddressParser {
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");
    private static final Pattern IPV6_CHARACTERS = Pattern.compile("[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*");

    private NetworkAddressParser() {}

    /**
     * Parses an address of the form {@code host:port} or {@code [IPv6]:port}.
     *
     * @param field the name of the setting, for the error message
     * @throws IllegalArgumentException if {@code text} has neither form
     */
    public static HostPort parse(String field, String text) {
        try {
            return HostPort.parse(text, field);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    field + ": \"" + text + "\" must be host:port, or [IPv6]:port, with a port from 0 to 65535", e);
        }
    }

    /** Whether {@code text} is an IP address; a name is never looked up. */
    public static boolean isIp(String text) {
        if (IPV4.matcher(text).matches()) {
            return true;
        }
        if (!IPV6_CHARACTERS.matcher(text).matches()) {
            return false;
        }
        try {
            // With brackets, getByName() only parses the text as an IPv6 address, and never queries DNS.
            InetAddress.getByName("[" + text + "]");
            return true;
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
