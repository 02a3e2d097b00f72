package dev.coracle.internal.base;

import dev.coracle.node.transport.HostPort;
import java.util.Set;

/** Validation of {@code host:port} addresses. */
public final class HostAndPort {
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    private HostAndPort() {}

    /** Validates an address. The error names the field. */
    public static void require(String field, String address, int minPort) {
        if (HostPort.parse(address, field + ":").port() < minPort) {
            throw new IllegalArgumentException(
                    field + ": " + address + " must have a port from " + minPort + " to " + HostPort.MOST_PORT);
        }
    }

    /** Whether the host is a wildcard such as {@code 0.0.0.0}. */
    public static boolean isWildcard(String address) {
        return WILDCARDS.contains(HostPort.parse(address, "address").host());
    }
}
