package dev.coracle.internal.local;

import dev.coracle.Caller;
import dev.coracle.Network;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.node.Transport;
import dev.coracle.transport.grpc.RaftServiceClient;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member's {@link Network}, for the parts that must exist before the port is opened because they handle its calls. */
public final class Endpoint implements Caller {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private volatile @Nullable Network network;

    public void set(Network bound) {
        network = bound;
    }

    public Transport transport() {
        return Objects.requireNonNull(network).transport();
    }

    /** Sets where another node is called. */
    public void setPeer(long other, String address) {
        Network net = network;
        if (net == null) {
            return; // The other one was faster than the opening of the port.
        }
        try {
            net.transport().setPeer(other, address);
        } catch (IllegalArgumentException e) {
            // It came out of the log: whoever put it there was told too little, and no node must stop for it.
            LOG.warn("{} cannot be reached: {}", Ids.nameOf(other), e.getMessage());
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
    public RaftServiceClient raftService(String address) {
        return Objects.requireNonNull(network).raftService(address);
    }

    @Override
    public void close() {
        Network bound = network;
        if (bound != null) {
            bound.close();
        }
    }
}
