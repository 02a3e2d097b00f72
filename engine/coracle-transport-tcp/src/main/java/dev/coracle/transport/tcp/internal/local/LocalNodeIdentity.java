package dev.coracle.transport.tcp.internal.local;

import dev.coracle.transport.tcp.internal.spi.Handshake;
import java.net.InetSocketAddress;
import java.util.List;

/** The information about this node that its handshakes send to peers. Thread-safe. */
public final class LocalNodeIdentity {
    public final InetSocketAddress listenAddress;
    private final TcpSettings config;
    private volatile String address = "";
    private volatile List<Long> starts = List.of();

    public LocalNodeIdentity(TcpSettings config) {
        this.config = config;
        listenAddress = new InetSocketAddress(config.listenAddress.host(), config.listenAddress.port());
    }

    /** Sets the listening address that handshakes announce. */
    public void advertise(String newAddress) {
        address = newAddress;
    }

    /**
     * Sets the IDs of the most recent process starts that used this data directory. Handshakes send these IDs to peers.
     */
    public void tellStarts(List<Long> newStarts) {
        starts = newStarts;
    }

    public Handshake handshakeWith(long receiver) {
        return new Handshake(
                Handshake.VERSION,
                config.clusterId,
                config.handshakeGroup(),
                config.id,
                config.incarnation,
                receiver,
                address,
                starts,
                config.admission.clusterName(),
                config.admission.clusterKind());
    }
}
