package dev.coracle.internal.tls;

import dev.coracle.World;
import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.internal.world.GrpcNetworkFactory;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Set;
import org.slf4j.LoggerFactory;

/** Detects a Raft port that other machines can reach without TLS, or whose TLS file every local user can access. */
public final class OpenPortDetector {
    private OpenPortDetector() {}

    /** Logs and returns the advice for an open port, if any. May block to resolve the host name. */
    public static List<String> check(MemberConfiguration<?, ?, ?> settings, World world) {
        Path file = ReloadableCredentials.sharedFile(settings.serverCredentials);
        if (file != null && isPublic(file)) {
            return logged(
                    settings,
                    "every user of the machine can read or change the TLS file " + file
                            + ", which grants full access to the cluster; run `chmod o-rw` on it, or in Kubernetes set"
                            + " the volume's defaultMode to 0440 and the pod's fsGroup");
        }
        // A simulated network has no port, and its host names must not be resolved.
        if (settings.serverCredentials != null || !(world.networks() instanceof GrpcNetworkFactory)) {
            return List.of();
        }
        InetSocketAddress address = new InetSocketAddress(
                HostPort.parse(settings.raftAddress, "raftAddress").host(), 0);
        if (!address.isUnresolved() && address.getAddress().isLoopbackAddress()) {
            return List.of();
        }
        return logged(
                settings,
                "the Raft port is open without TLS, so anyone who can reach it can read and change all data;"
                        + " run `coracle tls init cluster.pem` and set " + settings.name("tlsFile"));
    }

    private static boolean isPublic(Path file) {
        try {
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
            return permissions.contains(PosixFilePermission.OTHERS_READ)
                    || permissions.contains(PosixFilePermission.OTHERS_WRITE);
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    private static List<String> logged(MemberConfiguration<?, ?, ?> settings, String advice) {
        LoggerFactory.getLogger(FrameworkLogging.NAME).warn("{}: {}", settings.raftAddress, advice);
        return List.of(advice);
    }
}
