package dev.coracle.transport.tcp.internal.dial;

import dev.coracle.node.transport.HostPort;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a host name no longer resolves to the IP address of an existing connection, so that the connection can
 * be replaced. This is needed because requests do not contain the receiver's node ID. If another member of the same
 * cluster took over the IP address, that member would serve the requests unnoticed. Thread-safe.
 */
public final class DnsChangeDetector {
    private static final long CHECK_SECONDS = 2;

    private record Connection(String address, InetAddress ip) {}

    private final Consumer<Runnable> later;
    private final Function<String, CompletableFuture<List<InetAddress>>> resolver;
    private final Predicate<String> staysConnected;
    private final Consumer<String> onMoved;

    /** The monitored connections. Each has one check that is scheduled or in progress. */
    private final Set<Connection> watched = ConcurrentHashMap.newKeySet();

    /**
     * Creates a monitor that schedules its checks on {@code timer}.
     *
     * @param staysConnected tests whether an address has a long-lived connection, which must stay monitored even though
     *     {@link #onReached} is not called for its requests
     */
    public DnsChangeDetector(ScheduledExecutorService timer, Dialer dialer, Predicate<String> staysConnected) {
        this(
                check -> {
                    var unused = timer.schedule(check, CHECK_SECONDS, TimeUnit.SECONDS);
                },
                dialer::resolve,
                staysConnected,
                dialer::forget);
    }

    /**
     * Creates a monitor that schedules its DNS checks through {@code later}, which must run each check after a delay.
     */
    public DnsChangeDetector(
            Consumer<Runnable> later,
            Function<String, CompletableFuture<List<InetAddress>>> resolver,
            Predicate<String> staysConnected,
            Consumer<String> onMoved) {
        this.later = later;
        this.resolver = resolver;
        this.staysConnected = staysConnected;
        this.onMoved = onMoved;
    }

    /** Records the IP address that a request to {@code host:port} has reached. */
    public void onReached(String address, @Nullable SocketAddress remote) {
        if (remote instanceof InetSocketAddress socket && !socket.isUnresolved() && isName(address)) {
            Connection connection = new Connection(address, socket.getAddress());
            if (watched.add(connection)) {
                later.accept(() -> check(connection));
            }
        }
    }

    private static boolean isName(String address) {
        return NetUtil.createByteArrayFromIpAddressString(
                        HostPort.parse(address, "address").host())
                == null;
    }

    private void check(Connection connection) {
        var unused = resolver.apply(connection.address).thenAccept(ips -> onResolved(connection, ips));
    }

    /**
     * Reports that the host has moved if its name now resolves only to other IP addresses. An empty result proves
     * nothing, because the name server may be down.
     */
    private void onResolved(Connection connection, List<InetAddress> ips) {
        watched.remove(connection);
        if (!ips.isEmpty() && !ips.contains(connection.ip)) {
            onMoved.accept(connection.address);
        } else if (staysConnected.test(connection.address) && watched.add(connection)) {
            later.accept(() -> check(connection));
        }
    }
}
