package dev.coracle.etcd;

import dev.coracle.Raft;
import dev.coracle.TlsFiles;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.etcd.internal.http.HealthAndMetricsEndpoints;
import dev.coracle.etcd.internal.http.JsonApiGateway;
import dev.coracle.etcd.internal.port.ClientPorts;
import dev.coracle.etcd.internal.port.ClientUrls;
import dev.coracle.etcd.internal.service.AuthService;
import dev.coracle.etcd.internal.service.ClientUrlAdvertiser;
import dev.coracle.etcd.internal.service.ClusterService;
import dev.coracle.etcd.internal.service.ElectionService;
import dev.coracle.etcd.internal.service.HealthService;
import dev.coracle.etcd.internal.service.KvService;
import dev.coracle.etcd.internal.service.LeaseService;
import dev.coracle.etcd.internal.service.LockService;
import dev.coracle.etcd.internal.watch.WatchStream;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.store.Store;
import dev.coracle.transport.grpc.internal.unary.GrpcCredentials;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.support.ClassLoaderLeakGuard;
import io.grpc.ChoiceServerCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A server that exposes a store member through etcd's v3 API, so that {@code etcdctl} and etcd clients in any language
 * can use the store's keys and locks.
 *
 * <pre>{@code
 * try (Store store = Store.start(member -> member.raftAddress(address).dataDirectory(data).members(three));
 *         EtcdServer etcd = EtcdServer.builder("http://127.0.0.1:2379").start(store)) {
 *     // ...
 * }
 * }</pre>
 *
 * <p>The server implements KV, Watch, Lease, Lock, Election, MemberList and Status. Other calls fail with
 * {@code UNIMPLEMENTED} and a message that names an alternative. There are no users or roles: any client that can
 * connect may read and write all keys. A URL beyond loopback therefore needs {@linkplain Builder#tls(TlsFiles) mutual
 * TLS}, unless the store's member or host is {@linkplain dev.coracle.RaftBuilder#insecure insecure}.
 *
 * <p>Each URL serves gRPC, including the gRPC health service, etcd's JSON gateway under {@code /v3}, and the endpoints
 * {@code /version}, {@code /health}, {@code /livez}, {@code /readyz} and {@code /metrics}.
 */
public final class EtcdServer implements AutoCloseable {
    private static final int READER_THREADS = 2;
    private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(100);
    private static final Duration MAX_PROGRESS_INTERVAL = Duration.ofDays(365);

    /** A builder for an {@link EtcdServer}. */
    public static final class Builder {
        private final List<URI> listenUrls;
        private List<URI> advertisedUrls = List.of();
        private @Nullable ServerCredentials tls;
        private boolean admitsAnyTlsClient;
        private @Nullable Supplier<String> metrics;
        private boolean allowMoveLeader;
        private Duration watchProgressNotifyInterval = Duration.ofSeconds(5);
        private ServerResourceLimits limits = ServerResourceLimits.defaults();
        private Duration tick = Duration.ofSeconds(1);
        private Runnable beforeStep = () -> {};

        private Builder(List<URI> listenUrls) {
            this.listenUrls = listenUrls;
        }

        /**
         * Sets the client URLs that etcd's {@code MemberList} call reports for this server. The default is the listen
         * URLs, with {@code 0.0.0.0} or {@code [::]} replaced by the host of the member's Raft address.
         *
         * @throws IllegalArgumentException if a URL does not have the form {@code http://host:port} or
         *     {@code https://host:port}
         */
        public Builder advertise(String... urls) {
            advertisedUrls = ClientUrls.parse("advertised URL", List.of(urls));
            return this;
        }

        /**
         * Enables mutual TLS on the {@code https} URLs. Clients must present a certificate signed by one of the
         * authorities in the given files.
         */
        public Builder tls(TlsFiles files) {
            return tls(files.server());
        }

        /**
         * Enables TLS on the {@code https} URLs without client authentication. Any client that can reach them may read
         * and write all keys. These URLs may then be beyond loopback, even if the member is not {@code insecure}.
         */
        public Builder tlsWithoutClientCertificates(TlsFiles files) {
            tls(TlsServerCredentials.newBuilder()
                    .keyManager(files.server().keyManager())
                    .build());
            admitsAnyTlsClient = true;
            return this;
        }

        /**
         * Enables mutual TLS on the {@code https} URLs, with the credentials of {@link TlsFiles} or
         * {@link dev.coracle.TlsManagers}.
         */
        public Builder tls(TlsCredentials credentials) {
            return tls(GrpcCredentials.forServer(Objects.requireNonNull(credentials, "credentials")));
        }

        /** Enables TLS on the {@code https} URLs, using the given gRPC credentials. */
        public Builder tls(ServerCredentials credentials) {
            tls = Objects.requireNonNull(credentials, "credentials");
            admitsAnyTlsClient = false;
            return this;
        }

        /**
         * Sets the source of the {@code /metrics} endpoint. By default, the endpoint has only
         * {@code etcd_server_has_leader} and {@code etcd_server_is_leader}.
         *
         * @param scrape returns metrics in Prometheus's text format, such as Micrometer's
         *     {@code PrometheusMeterRegistry::scrape}
         */
        public Builder metrics(Supplier<String> scrape) {
            metrics = Objects.requireNonNull(scrape, "scrape");
            return this;
        }

        /**
         * Sets whether to serve etcd's {@code MoveLeader} call, which lets any client transfer the Raft leadership to
         * another member. The default is false.
         */
        public Builder allowMoveLeader(boolean allowed) {
            allowMoveLeader = allowed;
            return this;
        }

        /**
         * Sets how often an idle watch that requested {@code progress_notify} is sent the current revision. The default
         * is 5 seconds.
         *
         * @throws IllegalArgumentException if the interval is not between 100 ms and 365 days
         */
        public Builder watchProgressNotifyInterval(Duration interval) {
            if (interval.compareTo(MIN_PROGRESS_INTERVAL) < 0 || interval.compareTo(MAX_PROGRESS_INTERVAL) > 0) {
                throw new IllegalArgumentException("watchProgressNotifyInterval: "
                        + TimeUnit.MILLISECONDS.convert(interval) + " ms must be from 100 ms to 365 days");
            }
            watchProgressNotifyInterval = interval;
            return this;
        }

        /** Overrides the server's resource limits in tests. */
        Builder limits(ServerResourceLimits value) {
            limits = value;
            return this;
        }

        /** Overrides the interval of the server's periodic tasks in tests. */
        Builder tick(Duration value) {
            tick = value;
            return this;
        }

        /** Sets a hook that runs before each step in the processing of a gRPC call. Used by tests. */
        Builder beforeStep(Runnable value) {
            beforeStep = value;
            return this;
        }

        /**
         * Starts the server and opens its ports, without waiting for a leader. The server closes automatically when the
         * member stops or the store is closed. If a host's replica of the store is restarted, start a new server.
         *
         * @param store a store returned by {@link Store#start} or {@link Store.Builder#on}
         * @throws IOException if the server cannot listen on one of the URLs
         * @throws IllegalArgumentException if the store is only a client, the TLS settings do not match the URL
         *     schemes, or a URL beyond loopback lacks mutual TLS and the member is not {@code insecure}
         * @throws IllegalStateException if the application's gRPC libraries are incompatible with each other, or the
         *     host's replica of the store is not running
         */
        public EtcdServer start(Store store) throws IOException {
            if (listenUrls.stream().anyMatch(ClientUrls::isEncrypted) != (tls != null)) {
                throw new IllegalArgumentException("URLs to listen at: " + listenUrls
                        + (tls == null
                                ? " must not have https without certificates; call tls(...)"
                                : " must include an https URL, because tls(...) applies only to those"));
            }
            return ClassLoaderLeakGuard.open(() -> open(store));
        }

        private EtcdServer open(Store store) throws IOException {
            EtcdServer server = new EtcdServer(store, limits, beforeStep);
            try {
                server.open(this);
            } catch (IOException | RuntimeException | LinkageError e) {
                server.close();
                throw e;
            }
            return server;
        }
    }

    private final ExecutorService readers = DaemonThreadFactory.pool("coracle-etcd-read", READER_THREADS);
    private final LocalStoreBackend backend;
    private final ClientPorts ports;
    private final GrpcMethodRegistry methods;
    private final List<URI> urls = new ArrayList<>();
    private final List<Runnable> adviceRemovals = new ArrayList<>();

    private EtcdServer(Store store, ServerResourceLimits limits, Runnable beforeStep) {
        backend = new LocalStoreBackend(store, readers);
        ports = new ClientPorts(limits);
        methods = new GrpcMethodRegistry(
                limits, () -> backend.raft().leader().isPresent(), backend::isBehind, beforeStep);
    }

    /**
     * Returns a builder for a server that listens on the given URLs.
     *
     * @param listenUrls URLs of the form {@code http://host:port} or {@code https://host:port}; port 0 selects a free
     *     port
     * @throws IllegalArgumentException if no URL is given, or a URL has another form
     */
    public static Builder builder(String... listenUrls) {
        if (listenUrls.length == 0) {
            throw new IllegalArgumentException(
                    "URL to listen at: there is none; give one such as http://127.0.0.1:2379");
        }
        return new Builder(ClientUrls.parse("URL to listen at", List.of(listenUrls)));
    }

    private void open(Builder settings) throws IOException {
        Raft<?, ?, ?> raft = backend.raft();
        ClientUrlAdvertiser advertiser = new ClientUrlAdvertiser(backend);
        addServices(settings, advertiser);
        JsonApiGateway gateway = new JsonApiGateway(
                methods, new HealthAndMetricsEndpoints(backend, settings.metrics), settings.limits, settings.tick);
        for (URI url : settings.listenUrls) {
            ServerCredentials credentials = ClientUrls.isEncrypted(url)
                    ? Objects.requireNonNull(settings.tls)
                    : InsecureServerCredentials.create();
            boolean open = admitsAnyone(credentials) && !ClientUrls.address(url).isLoopback();
            boolean allowed = (ClientUrls.isEncrypted(url) && settings.admitsAnyTlsClient)
                    || FrameworkAccess.get().isInsecure(raft);
            if (open && !allowed) {
                throw new IllegalArgumentException(
                        "URL to listen at: " + url + " is not a loopback address, and without"
                                + " mutual TLS anyone who can reach it could read and change all keys. Either use an https URL"
                                + " with tls(TlsFiles), or accept the risk with the"
                                + " member's setting insecure or CORACLE_INSECURE=true");
            }
            InetSocketAddress address = ports.listen(url, credentials, methods, gateway);
            URI bound = ClientUrls.withPort(url, address.getPort());
            urls.add(bound);
            if (open) {
                String advice = "etcd's API at " + bound + " is open without mutual TLS, so anyone who can reach it"
                        + " can read and change all keys; use an https URL with client certificates";
                LoggerFactory.getLogger(EtcdServer.class).warn(advice);
                adviceRemovals.add(FrameworkAccess.get().addAdvice(raft, advice));
            }
        }
        advertiser.advertise(
                settings.advertisedUrls.isEmpty()
                        ? urls.stream()
                                .map(url -> ClientUrls.reachable(url, raft.raftAddress()))
                                .toList()
                        : settings.advertisedUrls);
        ports.repeat(methods::tick, settings.tick);
        ports.repeat(advertiser::tick, settings.tick);
        // Close the server when the member stops. Otherwise clients would stay connected to watches that never deliver
        // events.
        var unused = backend.ended()
                .thenRunAsync(
                        this::close,
                        task -> DaemonThreadFactory.named("coracle-etcd-close")
                                .newThread(task)
                                .start());
    }

    /** Credentials of other types than gRPC's standard ones cannot be inspected, and are assumed to authenticate clients. */
    private static boolean admitsAnyone(ServerCredentials credentials) {
        if (credentials instanceof ChoiceServerCredentials choice) {
            return choice.getCredentialsList().stream().anyMatch(EtcdServer::admitsAnyone);
        }
        return credentials instanceof InsecureServerCredentials
                || (credentials instanceof TlsServerCredentials tls
                        && tls.getClientAuth() != TlsServerCredentials.ClientAuth.REQUIRE);
    }

    private void addServices(Builder settings, ClientUrlAdvertiser advertiser) {
        ServerResourceLimits limits = settings.limits;
        Duration progressInterval = settings.watchProgressNotifyInterval;
        methods.stream(
                "etcdserverpb.Watch/Watch",
                call -> new WatchStream(backend, call, limits.responseBytes(), progressInterval));
        new KvService(backend, limits.responseBytes()).addTo(methods);
        new LeaseService(backend).addTo(methods);
        new LockService(backend).addTo(methods);
        new ElectionService(backend).addTo(methods);
        AuthService.addTo(methods, backend);
        HealthService.addTo(methods);
        ClusterService cluster = new ClusterService(backend, advertiser);
        cluster.addTo(methods);
        if (settings.allowMoveLeader) {
            cluster.addMoveLeaderTo(methods);
        }
    }

    /**
     * Returns the URLs on which this server listens, with the ports that were actually bound. If a host name contains
     * an underscore, use {@link URI#getAuthority}, because {@link URI} then reports neither host nor port.
     */
    public List<URI> urls() {
        return List.copyOf(urls);
    }

    /** Returns the number of gRPC calls and streams that the server is currently handling. Used by tests. */
    int calls() {
        return methods.calls();
    }

    /** Closes the ports and ends all calls, so that clients fail over to other members. The store stays open. */
    @Override
    public synchronized void close() {
        backend.beginClosing();
        ClassLoaderLeakGuard.run(() -> ports.close(methods::stop));
        readers.shutdown();
        adviceRemovals.forEach(Runnable::run);
        adviceRemovals.clear();
    }
}
