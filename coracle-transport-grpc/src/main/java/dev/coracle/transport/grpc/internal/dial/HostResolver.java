package dev.coracle.transport.grpc.internal.dial;

import dev.coracle.node.transport.HostLookups;
import dev.coracle.node.transport.HostPort;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a host name for each connection attempt. The JVM may use its cache.
 *
 * <p>gRPC's own resolver logs a stack trace at every attempt for a name that it cannot resolve. This one passes on the
 * unresolved address instead, so that the attempt fails as it does for any unreachable host.
 */
final class HostResolver extends NameResolver {
    /** The URI scheme that selects this resolver. */
    private static final String SCHEME = "coracle";

    private final HostPort address;

    /** The host that is dialled; certificates are checked against {@link #address} in any case. */
    private final String location;

    /** The latest look-up. gRPC calls a resolver from one thread at a time. */
    private CompletableFuture<List<InetAddress>> lookup = CompletableFuture.completedFuture(List.of());

    private volatile @Nullable Listener2 listener;

    static {
        NameResolverRegistry.getDefaultRegistry().register(new Provider());
    }

    private HostResolver(HostPort address, String location) {
        this.address = address;
        this.location = location;
    }

    /** The target of a channel to {@code address}, which is dialled at {@code location} if that is given. */
    static String target(HostPort address, @Nullable String location) {
        try {
            return new URI(SCHEME, "", "/" + address, location).toASCIIString();
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("address " + address + ": " + e.getMessage(), e);
        }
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
        if (lookup.isDone()) {
            lookup = HostLookups.SYSTEM.find(location);
            var unused = lookup.thenAccept(this::resolved);
        }
    }

    @SuppressWarnings("deprecation") // The replacement is missing in gRPC versions that applications still use.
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

    private static final class Provider extends NameResolverProvider {
        /** Lower than that of gRPC's resolver, which remains the default for targets without a scheme. */
        private static final int PRIORITY = 1;

        @Override
        public @Nullable NameResolver newNameResolver(URI target, Args args) {
            if (!SCHEME.equals(target.getScheme())) {
                return null;
            }
            HostPort address = HostPort.parse(target.getPath().substring(1), "address");
            String location = target.getFragment();
            return new HostResolver(address, location == null ? address.host() : location);
        }

        @Override
        public String getDefaultScheme() {
            return SCHEME;
        }

        @Override
        protected boolean isAvailable() {
            return true;
        }

        @Override
        protected int priority() {
            return PRIORITY;
        }
    }
}
