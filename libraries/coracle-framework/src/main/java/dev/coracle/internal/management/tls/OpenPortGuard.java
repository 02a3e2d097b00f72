package dev.coracle.internal.management.tls;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.TcpNetworkFactory;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.slf4j.LoggerFactory;

/** Refuses a Raft port that other machines could use without a certificate, and reports the risks that remain. */
public final class OpenPortGuard {
    private OpenPortGuard() {}

    /**
     * Checks the port's settings, and logs and returns the advice for operators. May block to resolve the host name.
     *
     * @throws IllegalArgumentException if the port would be open, and {@code insecure} is not set
     */
    public static List<String> check(MemberConfiguration<?, ?, ?> settings, World world) {
        List<String> advice = new ArrayList<>();
        // A simulated network has no port, and its host names must not be resolved.
        if (world.networks() instanceof TcpNetworkFactory
                && settings.serverCredentials == null
                && !HostPort.parse(settings.raftAddress, "raftAddress").isLoopback()) {
            String remedy = "run `coracle tls init cluster.pem` and set " + settings.name("tlsFile");
            settings.require(
                    settings.insecure,
                    "raftAddress",
                    settings.raftAddress,
                    "is not a loopback address, and without mutual TLS anyone who can reach it could read and change"
                            + " all data. Either " + remedy + ", or accept the risk with " + settings.name("insecure")
                            + " or CORACLE_INSECURE=true. A cluster that already runs without TLS needs the latter,"
                            + " because its members cannot enable TLS one at a time");
            advice.add("the Raft port is open without mutual TLS, so anyone who can reach it can read and change all"
                    + " data; " + remedy);
        }
        Path file = ReloadableCredentials.sharedFile(settings.serverCredentials);
        if (file != null && isPublic(file)) {
            advice.add("every user of the machine can read or change the TLS file " + file
                    + ", which grants full access to the cluster; run `chmod o-rw` on it, or in Kubernetes set"
                    + " the volume's defaultMode to 0440 and the pod's fsGroup");
        }
        advice.forEach(
                text -> LoggerFactory.getLogger(FrameworkLogging.NAME).warn("{}: {}", settings.raftAddress, text));
        return advice;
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
}
