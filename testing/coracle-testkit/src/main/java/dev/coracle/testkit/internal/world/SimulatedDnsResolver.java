package dev.coracle.testkit.internal.world;

import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimulatedNetworkLinks.Port;
import dev.coracle.transport.tcp.internal.dial.DnsChangeDetector;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Simulates DNS resolution for one caller's connections. A stale DNS entry can make a connection reach the wrong
 * member. The connection stays there until that member's port closes, or until the production {@link DnsChangeDetector} closes
 * the connection.
 */
final class SimulatedDnsResolver {
    /**
     * The prefix that makes a simulated address look like a host name. It is needed because {@link DnsChangeDetector} ignores
     * anything that looks like an IP address.
     */
    private static final String PREFIX = "name-of-";

    private final SimulatedNetworkLinks wires;
    private final Map<String, Port> misled = new HashMap<>();
    private final DnsChangeDetector watch;

    /**
     * Creates the name resolution for a caller in {@code process}.
     *
     * @param disconnect closes the connection that was opened for a name
     */
    SimulatedDnsResolver(SimulatedNetworkLinks wires, SimProcess process, Consumer<String> disconnect) {
        this.wires = wires;
        watch = new DnsChangeDetector(
                // Resolve each name again every two election timeouts, as the real transport does with default
                // settings.
                check -> process.after(2 * SimulationTimeouts.ELECTION_NANOS, check),
                watched -> CompletableFuture.completedFuture(List.of(ipOf(wires.resolve(nameOf(watched))))),
                watched -> misled.containsKey(nameOf(watched)),
                watched -> {
                    misled.remove(nameOf(watched));
                    disconnect.accept(nameOf(watched));
                });
    }

    /** Returns the address that the next call to {@code name} will reach. */
    String dial(String name) {
        Port port = misled.get(name);
        if (port != null && port.equals(wires.listening(port.process().host().address()))) {
            return port.process().host().address();
        }
        return wires.resolve(name);
    }

    void onAnswer(String name, String address, Port port) {
        if (!name.equals(address)) {
            misled.put(name, port);
            watch.onReached(PREFIX + name, new InetSocketAddress(ipOf(address), 1));
        }
    }

    private static String nameOf(String watched) {
        return watched.substring(PREFIX.length());
    }

    private static InetAddress ipOf(String address) {
        try {
            return InetAddress.getByAddress(ByteBuffer.allocate(Integer.BYTES)
                    .putInt(address.hashCode())
                    .array());
        } catch (UnknownHostException e) {
            throw new AssertionError("four bytes are an IP address", e);
        }
    }
}
