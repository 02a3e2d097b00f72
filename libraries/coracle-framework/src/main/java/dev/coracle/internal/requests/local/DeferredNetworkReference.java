package dev.coracle.internal.requests.local;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.node.Transport;
import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A holder for a {@link Network} that is set later. Components that handle incoming calls use this holder, because they
 * must be created before the port is opened.
 */
public final class DeferredNetworkReference implements Caller {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private volatile @Nullable Network network;

    public void set(Network bound) {
        network = bound;
    }

    /** Returns the network. Must not be called before the port is open. */
    public Network get() {
        return Objects.requireNonNull(network);
    }

    public Transport transport() {
        return Objects.requireNonNull(network).transport();
    }

    public void setPeer(long peer, String address) {
        Network bound = network;
        if (bound == null) {
            return; // The network may still be null, because a peer's request can arrive before it is set.
        }
        try {
            bound.transport().setPeer(peer, address);
        } catch (IllegalArgumentException e) {
            // Do not throw. The address may come from a log entry, and an exception would stop every member that
            // applies the entry.
            LOG.warn("{} cannot be reached: {}", MemberIds.nameOf(peer), e.getMessage());
        }
    }

    @Override
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return Objects.requireNonNull(network).call(address, kind, request, timeout);
    }

    @Override
    public CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return Objects.requireNonNull(network).call(clusterId, address, kind, request, timeout);
    }

    @Override
    public CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return Objects.requireNonNull(network).callInBundle(clusterId, address, kind, request, timeout);
    }

    @Override
    public RaftifyService raftService(String address) {
        return Objects.requireNonNull(network).raftService(address);
    }

    @Override
    public boolean isReceiving(String address, Duration within) {
        Network bound = network;
        return bound != null && bound.isReceiving(address, within);
    }

    @Override
    public void close() {
        Network bound = network;
        if (bound != null) {
            bound.close();
        }
    }
}
