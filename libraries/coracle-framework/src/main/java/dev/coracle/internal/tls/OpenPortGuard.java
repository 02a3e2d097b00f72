package dev.coracle.internal.tls;

import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.internal.world.GrpcNetworkFactory;
import dev.coracle.internal.world.World;
import dev.coracle.node.transport.HostPort;
import io.grpc.ChoiceServerCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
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
        if (world.networks() instanceof GrpcNetworkFactory
                && isOpen(HostPort.parse(settings.raftAddress, "raftAddress"), settings.serverCredentials)) {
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

    /**
     * Returns whether other machines could use a port without a certificate. Credentials of other types than gRPC's
     * standard ones cannot be inspected, and are assumed to authenticate their peers.
     */
    public static boolean isOpen(HostPort address, @Nullable ServerCredentials credentials) {
        return (credentials == null || admitsAnyone(credentials)) && !address.isLoopback();
    }

    private static boolean admitsAnyone(ServerCredentials credentials) {
        if (credentials instanceof ChoiceServerCredentials choice) {
            return choice.getCredentialsList().stream().anyMatch(OpenPortGuard::admitsAnyone);
        }
        return credentials instanceof InsecureServerCredentials
                || (credentials instanceof TlsServerCredentials tls
                        && tls.getClientAuth() != TlsServerCredentials.ClientAuth.REQUIRE);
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
