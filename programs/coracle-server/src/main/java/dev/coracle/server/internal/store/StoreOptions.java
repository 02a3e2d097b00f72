package dev.coracle.server.internal.store;

import dev.coracle.TlsFiles;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.commands.internal.SizeConverter;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.node.transport.HostPort;
import dev.coracle.server.internal.base.ServerLoggers;
import dev.coracle.server.internal.member.MemberOptions;
import dev.coracle.server.internal.member.MemberProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of the {@code store} command that configure its member and its client ports. */
public final class StoreOptions extends MemberOptions {
    private static final String LISTEN = "--listen-client-urls";
    private static final String ADVERTISE = "--advertise-client-urls";
    private static final String NO_CLIENT_CERTS = "--no-client-cert-auth";
    private static final String MOVE_LEADER = "--allow-move-leader";
    private static final String PROGRESS = "--watch-progress-notify-interval";

    /**
     * The approximate number of bytes that one lock takes in the store. This covers a lease, a key that describes the
     * holder's process, and the holder's key in the lock's queue.
     */
    private static final int LOCK_BYTES = 1024;

    @Option(
            names = LISTEN,
            paramLabel = "URL",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description =
                    "The URLs of etcd's API. https://HOST:PORT uses --tls-file or --cert, and requires client"
                            + " certificates. http://HOST:PORT accepts any client, and needs --insecure beyond loopback; default: disabled.")
    private List<String> listenUrls = List.of();

    @Option(
            names = ADVERTISE,
            paramLabel = "URL",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description = "The URLs to advertise in etcd's member list; default: the listen URLs.")
    private List<String> advertisedUrls = List.of();

    @Option(
            names = "--client-cacert",
            paramLabel = "FILE",
            description = "The CA certificates for verifying etcd clients; default: --cacert.")
    private @Nullable Path clientAuthorities;

    @Option(
            names = NO_CLIENT_CERTS,
            description = "Accepts https clients without a certificate. Traffic is encrypted, but anyone has access.")
    private boolean noClientCertificates;

    @Option(
            names = MOVE_LEADER,
            description = "Lets every client of etcd's API choose the leader, as with etcdctl move-leader.")
    private boolean allowsMoveLeader;

    @Option(
            names = PROGRESS,
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "The interval of progress notifications for idle etcd watches; default: 5s.")
    private @Nullable Duration progressInterval;

    @Option(
            names = "--max-state-bytes",
            paramLabel = "SIZE",
            converter = SizeConverter.class,
            description =
                    "The cluster-wide size limit for keys and leases; initially 128MiB. The history takes up to 64MiB more.")
    private @Nullable Long maxStateBytes;

    public StoreOptions() {
        super("store");
    }

    /** Returns the state size limit to set for the cluster, or null to keep the current limit. */
    public @Nullable Long maxStateBytes() {
        if (maxStateBytes != null && maxStateBytes < 0) {
            throw new IllegalArgumentException("--max-state-bytes: " + maxStateBytes + " must not be negative");
        }
        if (maxStateBytes != null && maxStateBytes < LOCK_BYTES) {
            // Warn instead of failing, because an operator may set such a low limit on purpose, to stop the store from
            // growing.
            ServerLoggers.STORE.warn(
                    "--max-state-bytes: {} bytes is very small: even one lock may be refused as full. A number"
                            + " without a unit counts bytes; write a size such as 256MiB",
                    maxStateBytes);
        }
        return maxStateBytes;
    }

    /**
     * Returns a builder for the etcd-compatible server, or null if that server is disabled. The options are validated
     * here as far as is possible before the member has started.
     */
    public EtcdServer.@Nullable Builder etcd() throws IOException {
        boolean encrypted = listenUrls.stream().anyMatch(url -> url.strip().startsWith("https:"));
        if ((clientAuthorities != null || noClientCertificates) && !encrypted) {
            throw new IllegalArgumentException((noClientCertificates ? NO_CLIENT_CERTS : "--client-cacert")
                    + ": has no effect unless " + LISTEN + " has an https URL");
        }
        if (clientAuthorities != null && noClientCertificates) {
            throw new IllegalArgumentException(
                    "--client-cacert: has no effect with " + NO_CLIENT_CERTS + "; remove one of them");
        }
        if (listenUrls.isEmpty()) {
            if (!advertisedUrls.isEmpty() || allowsMoveLeader || progressInterval != null) {
                String option = allowsMoveLeader ? MOVE_LEADER : progressInterval != null ? PROGRESS : ADVERTISE;
                throw new IllegalArgumentException(option + ": has no effect without " + LISTEN);
            }
            return null;
        }
        EtcdServer.Builder server = named(LISTEN, () -> EtcdServer.builder(listenUrls.toArray(String[]::new)))
                .allowMoveLeader(allowsMoveLeader);
        named(ADVERTISE, () -> server.advertise(advertisedUrls.toArray(String[]::new)));
        Duration interval = progressInterval;
        if (interval != null) {
            named(PROGRESS, () -> server.watchProgressNotifyInterval(interval));
        }
        if (noClientCertificates) {
            server.tlsWithoutClientCertificates(clientTls());
        } else if (encrypted) {
            server.tls(clientTls());
        }
        for (String listenUrl : listenUrls) {
            URI url = URI.create(listenUrl.strip());
            HostPort address = HostPort.parse(url.getRawAuthority(), LISTEN);
            if (url.getScheme().equals("http") && !isInsecure() && !address.isLoopback()) {
                String remedy = certificateTrusting(null) == null
                        ? "run `coracle tls init cluster.pem` and use an https URL with --tls-file"
                        : "use an https URL, because the member's TLS settings do not apply to http";
                throw new IllegalArgumentException(
                        LISTEN + ": " + url + " is not a loopback address, and without mutual"
                                + " TLS anyone who can reach it could read and change all keys. Either " + remedy
                                + ", or accept the risk with --insecure or CORACLE_INSECURE=true");
            }
            probe(url, address);
        }
        return server;
    }

    private static EtcdServer.Builder named(String option, Supplier<EtcdServer.Builder> setter) {
        try {
            return setter.get();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(String.valueOf(e.getMessage()).replaceFirst("^[^:]*", option), e);
        }
    }

    private TlsFiles clientTls() throws IOException {
        TlsFiles files = certificateTrusting(clientAuthorities);
        if (files == null) {
            throw new IllegalArgumentException(
                    LISTEN + ": https needs a certificate; give --cert and --cacert, or --tls-file");
        }
        if (usesCertificateRoles() && clientAuthorities == null && !noClientCertificates) {
            throw new IllegalArgumentException(
                    "--client-cacert: is missing, must be given with --cert-roles and https, because"
                            + " etcd's API admits every certificate of its authorities, whatever the role");
        }
        return files;
    }

    /**
     * Checks that a client URL's address can be bound. Called before the member starts, because a member that joined
     * its cluster and then failed to bind would leave the cluster with a member that is down.
     */
    private static void probe(URI url, HostPort address) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(address.host(), address.port()));
        } catch (IOException e) {
            throw new IOException(MemberProcess.CANNOT_LISTEN + LISTEN + ": " + url + ": " + e.getMessage(), e);
        }
    }
}
