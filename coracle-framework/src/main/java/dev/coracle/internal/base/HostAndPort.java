package dev.coracle.internal.base;

import dev.coracle.node.transport.HostPort;
import java.util.Set;

/** Rules for addresses, {@code host:port}, that differ by what an address is for. */
public final class HostAndPort {
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    private HostAndPort() {}

    /** Checks an address, naming the field if it is none. */
    public static void require(String field, String address, int leastPort) {
        if (HostPort.parse(address, field + ":").port() < leastPort) {
            throw new IllegalArgumentException(
                    field + ": " + address + " must have a port from " + leastPort + " to " + HostPort.MOST_PORT);
        }
    }

    /** Tells whether an address means all addresses of the machine. */
    public static boolean isWildcard(String address) {
        return WILDCARDS.contains(HostPort.parse(address, "address").host());
    }
}
