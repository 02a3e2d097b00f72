package dev.coracle.internal.tls;

import dev.coracle.World;
import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.internal.world.GrpcNetworkFactory;
import dev.coracle.node.transport.HostPort;
import java.net.InetSocketAddress;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Detects a Raft port that other machines can reach without TLS. */
public final class OpenPortDetector {
    private OpenPortDetector() {}

    /** Logs and returns the advice for an open port, if any. May block to resolve the host name. */
    public static List<String> check(MemberConfiguration<?, ?, ?> settings, World world) {
        // A simulated network has no port, and its host names must not be resolved.
        if (settings.serverCredentials != null || !(world.networks() instanceof GrpcNetworkFactory)) {
            return List.of();
        }
        InetSocketAddress address = new InetSocketAddress(
                HostPort.parse(settings.raftAddress, "raftAddress").host(), 0);
        if (!address.isUnresolved() && address.getAddress().isLoopbackAddress()) {
            return List.of();
        }
        String advice = "the Raft port is open without TLS, so anyone who can reach it can read and change all data;"
                + " run `coracle tls init cluster.pem` and set " + settings.name("tlsFile");
        LoggerFactory.getLogger(FrameworkLogging.NAME).warn("{}: {}", settings.raftAddress, advice);
        return List.of(advice);
    }
}
