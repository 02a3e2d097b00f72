package dev.coracle.internal.foundation.base;

import dev.coracle.node.transport.HostPort;

/** Validation of {@code host:port} addresses. */
public final class AddressValidator {
    private AddressValidator() {}

    /**
     * Validates a {@code host:port} address, and throws an {@code IllegalArgumentException} that names {@code field} if
     * it is invalid.
     */
    public static void require(String field, String address, int minPort) {
        if (HostPort.parse(address, field + ":").port() < minPort) {
            throw new IllegalArgumentException(
                    field + ": " + address + " must have a port from " + minPort + " to " + HostPort.MOST_PORT);
        }
    }

    /** Returns whether the address's host is a wildcard such as {@code 0.0.0.0}. */
    public static boolean isWildcard(String address) {
        return HostPort.parse(address, "address").isWildcard();
    }
}
