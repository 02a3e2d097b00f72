package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import java.time.Duration;

/** The settings of the transports in this module's tests. */
public final class TestNodes {
    public static final long CLUSTER = 77;

    private TestNodes() {}

    public static TcpSettings config(long id, String address, SnapshotStore snapshots) {
        TcpSettings settings = new TcpSettings();
        settings.id = id;
        settings.clusterId = CLUSTER;
        settings.incarnation = 1000 + id;
        settings.listenAddress = HostPort.parse(address, "listenAddress");
        settings.snapshots = snapshots;
        settings.random = bound -> bound / 2;
        return settings;
    }

    /** Waits longer than the contract does, so that no timeout stands in for what a test demands. */
    public static TcpSettings patient(long id, String address, SnapshotStore snapshots) {
        TcpSettings settings = config(id, address, snapshots);
        settings.silenceTimeout = Duration.ofMinutes(2);
        settings.snapshotStallTimeout = Duration.ofMinutes(2);
        return settings;
    }
}
