package dev.coracle.testkit.internal.world;

import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.world.Wires.Port;
import dev.coracle.transport.grpc.internal.dial.NameWatch;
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
 * Where one caller's connections lead. One that a stale name has led to another port stays there, until that port closes or the
 * transport's own {@link NameWatch} ends it.
 */
final class Names {
    /** Simulated addresses look like IP addresses, which the watch would ignore. */
    private static final String PREFIX = "name-of-";

    private final Wires wires;
    private final Map<String, Port> misled = new HashMap<>();
    private final NameWatch watch;

    /** @param disconnect ends the connection that was made for a name */
    Names(Wires wires, SimProcess process, Consumer<String> disconnect) {
        this.wires = wires;
        watch = new NameWatch(
                // As with the real defaults, a name is checked every two election timeouts.
                check -> process.after(2 * Timing.ELECTION_NANOS, check),
                watched -> CompletableFuture.completedFuture(List.of(ipOf(wires.resolve(nameOf(watched))))),
                watched -> misled.containsKey(nameOf(watched)),
                watched -> {
                    misled.remove(nameOf(watched));
                    disconnect.accept(nameOf(watched));
                });
    }

    /** The address that the next call to a name reaches. */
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
