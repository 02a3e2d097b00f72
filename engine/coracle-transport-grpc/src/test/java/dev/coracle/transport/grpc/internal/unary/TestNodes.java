package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.node.SnapshotStore;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransportConfig;
import java.time.Duration;

/** The settings of the transports in this module's tests. */
public final class TestNodes {
    public static final long CLUSTER = 77;

    private TestNodes() {}

    public static TcpTransportConfig.Builder config(long id, String address, SnapshotStore snapshots) {
        return TcpTransportConfig.builder()
                .id(id)
                .clusterId(CLUSTER)
                .incarnation(1000 + id)
                .listenAddress(address)
                .snapshots(snapshots)
                .random(bound -> bound / 2);
    }

    /** Waits longer than the contract does, so that no timeout stands in for what a test demands. */
    public static TcpTransportConfig.Builder patient(long id, String address, SnapshotStore snapshots) {
        return config(id, address, snapshots)
                .silenceTimeout(Duration.ofMinutes(2))
                .snapshotStallTimeout(Duration.ofMinutes(2));
    }
}
