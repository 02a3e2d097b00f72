package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.node.transport.AsyncDnsResolver;
import dev.coracle.node.transport.HostPort;
import io.grpc.ChannelCredentials;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC name resolver that looks up the host name for each connection attempt, subject to the JVM's DNS cache.
 *
 * <p>gRPC's default resolver logs a stack trace at every attempt if it cannot resolve a name. This resolver returns the
 * unresolved address instead, so that the attempt fails as it does for any unreachable host.
 */
final class HostResolver extends NameResolver {
    private static final String SCHEME = "coracle";

    private final HostPort address;

    /**
     * The host name or IP address to connect to. The peer's certificate is checked against {@link #address}, even if
     * that names a different host.
     */
    private final String location;

    /** The latest DNS lookup. It needs no lock, because gRPC calls a resolver from one thread at a time. */
    private CompletableFuture<List<InetAddress>> lookup = CompletableFuture.completedFuture(List.of());

    private volatile @Nullable Listener2 listener;

    private HostResolver(HostPort address, String location) {
        this.address = address;
        this.location = location;
    }

    /**
     * Returns a builder for a channel that connects to {@code location} and expects the peer's certificate to match
     * {@code address}. The name resolver is set only on this channel, because a globally registered resolver could
     * become the application's default and would leak this class loader.
     */
    // Uses the deprecated nameResolverFactory(), because the alternative is to register the resolver globally.
    @SuppressWarnings("deprecation")
    static NettyChannelBuilder channelTo(HostPort address, String location, ChannelCredentials credentials) {
        return NettyChannelBuilder.forTarget(SCHEME + ":///peer", credentials)
                .nameResolverFactory(new NameResolver.Factory() {
                    @Override
                    public NameResolver newNameResolver(URI target, Args args) {
                        return new HostResolver(address, location);
                    }

                    @Override
                    public String getDefaultScheme() {
                        return SCHEME;
                    }
                });
    }

    @Override
    public String getServiceAuthority() {
        return address.toString();
    }

    @Override
    public void start(Listener2 newListener) {
        listener = newListener;
        refresh();
    }

    @Override
    public void refresh() {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(location);
        if (literal != null) {
            resolved(List.of(literal));
        } else if (lookup.isDone()) {
            lookup = AsyncDnsResolver.SYSTEM.find(location);
            var unused = lookup.thenAccept(this::resolved);
        }
    }

    // Uses the deprecated onResult(), because older gRPC versions lack its replacement.
    @SuppressWarnings("deprecation")
    private void resolved(List<InetAddress> ips) {
        List<EquivalentAddressGroup> found = ips.isEmpty()
                ? List.of(new EquivalentAddressGroup(InetSocketAddress.createUnresolved(location, address.port())))
                : ips.stream()
                        .map(ip -> new EquivalentAddressGroup(new InetSocketAddress(ip, address.port())))
                        .toList();
        Listener2 current = listener;
        if (current != null) {
            current.onResult(ResolutionResult.newBuilder().setAddresses(found).build());
        }
    }

    @Override
    public void shutdown() {
        listener = null;
        lookup.cancel(false);
    }
}
