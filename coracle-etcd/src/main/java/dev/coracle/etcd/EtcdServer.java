package dev.coracle.etcd;

import dev.coracle.Raft;
import dev.coracle.TlsFiles;
import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Limits;
import dev.coracle.etcd.internal.call.Methods;
import dev.coracle.etcd.internal.http.Gateway;
import dev.coracle.etcd.internal.http.Probes;
import dev.coracle.etcd.internal.port.ClientPorts;
import dev.coracle.etcd.internal.port.ClientUrls;
import dev.coracle.etcd.internal.service.Advertiser;
import dev.coracle.etcd.internal.service.AuthService;
import dev.coracle.etcd.internal.service.ClusterService;
import dev.coracle.etcd.internal.service.ElectionService;
import dev.coracle.etcd.internal.service.HealthService;
import dev.coracle.etcd.internal.service.KvService;
import dev.coracle.etcd.internal.service.LeaseService;
import dev.coracle.etcd.internal.service.LockService;
import dev.coracle.etcd.internal.watch.WatchStream;
import dev.coracle.node.transport.DaemonThreads;
import dev.coracle.store.Store;
import dev.coracle.transport.grpc.internal.support.CallerThreads;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Serves etcd's v3 API from a member of a store, so that {@code etcdctl} and clients in any language share its keys and
 * locks.
 *
 * <pre>{@code
 * try (Store store = Store.start(member -> member.raftAddress(address).dataDirectory(data).members(three));
 *         EtcdServer etcd = EtcdServer.builder("http://127.0.0.1:2379").start(store)) {
 *     // ...
 * }
 * }</pre>
 *
 * <p>It serves KV, Watch, Lease, Lock, Election, MemberList and Status. Other calls are answered with {@code UNIMPLEMENTED} and
 * the alternative. There are no users or roles: whoever can connect may read and change all keys.
 *
 * <p>Each URL serves gRPC with its health service, etcd's JSON gateway below {@code /v3}, and {@code /version}, {@code /health},
 * {@code /livez}, {@code /readyz} and {@code /metrics}.
 */
public final class EtcdServer implements AutoCloseable {
    private static final int READER_THREADS = 2;
    private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(100);
    private static final Duration MAX_PROGRESS_INTERVAL = Duration.ofDays(365);

    /** Collects the settings of a server. */
    public static final class Builder {
        private final List<URI> listenUrls;
        private List<URI> advertisedUrls = List.of();
        private @Nullable ServerCredentials tls;
        private @Nullable Supplier<String> metrics;
        private boolean allowMoveLeader;
        private Duration watchProgressNotifyInterval = Duration.ofSeconds(5);
        private Limits limits = Limits.defaults();
        private Duration tick = Duration.ofSeconds(1);
        private Runnable beforeStep = () -> {};

        private Builder(List<URI> listenUrls) {
            this.listenUrls = listenUrls;
        }

        /**
         * Where clients reach this server, as all members list it. By default where it listens, with the host of the member's
         * address in place of {@code 0.0.0.0} or {@code [::]}.
         *
         * @throws IllegalArgumentException if one is not {@code http://host:port} or {@code https://host:port}
         */
        public Builder advertise(String... urls) {
            advertisedUrls = ClientUrls.parse("advertised URL", List.of(urls));
            return this;
        }

        /** Encrypts the {@code https} URLs, and admits only clients with a certificate of the files' authorities there. */
        public Builder tls(TlsFiles files) {
            return tls(files.server());
        }

        /**
         * Encrypts the {@code https} URLs, and asks clients for no certificate. Whoever reaches them may read and change all keys.
         */
        public Builder tlsWithoutClientCertificates(TlsFiles files) {
            TlsServerCredentials mutual = (TlsServerCredentials) files.server();
            return tls(TlsServerCredentials.newBuilder()
                    .keyManager(mutual.getKeyManagers().toArray(KeyManager[]::new))
                    .build());
        }

        /** Encrypts the {@code https} URLs with other credentials. */
        public Builder tls(ServerCredentials credentials) {
            tls = Objects.requireNonNull(credentials, "credentials");
            return this;
        }

        /**
         * What {@code /metrics} shows. By default only {@code etcd_server_has_leader} and {@code etcd_server_is_leader}.
         *
         * @param scrape returns Prometheus's text format, as Micrometer's {@code PrometheusMeterRegistry::scrape} does
         */
        public Builder metrics(Supplier<String> scrape) {
            metrics = Objects.requireNonNull(scrape, "scrape");
            return this;
        }

        /** Whether {@code MoveLeader} is served, with which every client can choose the leader. By default it is not. */
        public Builder allowMoveLeader(boolean allowed) {
            allowMoveLeader = allowed;
            return this;
        }

        /**
         * How often a watch that has asked for {@code progress_notify} is told the newest revision while it has no events. By default
         * every 5 s.
         *
         * @throws IllegalArgumentException unless it is from 100 ms to 365 days
         */
        public Builder watchProgressNotifyInterval(Duration interval) {
            if (interval.compareTo(MIN_PROGRESS_INTERVAL) < 0 || interval.compareTo(MAX_PROGRESS_INTERVAL) > 0) {
                throw new IllegalArgumentException("watchProgressNotifyInterval: "
                        + TimeUnit.MILLISECONDS.convert(interval) + " ms must be from 100 ms to 365 days");
            }
            watchProgressNotifyInterval = interval;
            return this;
        }

        /** For tests. */
        Builder limits(Limits value) {
            limits = value;
            return this;
        }

        /** For tests. */
        Builder tick(Duration value) {
            tick = value;
            return this;
        }

        /** For tests. */
        Builder beforeStep(Runnable value) {
            beforeStep = value;
            return this;
        }

        /**
         * Opens the ports. It does not wait for a leader. The server closes by itself when the member stops or the store
         * is closed. So a host's replica that is restarted needs a new server.
         *
         * @param store one that {@link Store#start} or {@link Store.Builder#on} has returned
         * @throws IOException if it cannot listen at one of the URLs
         * @throws IllegalArgumentException if the store has no member, or TLS and the schemes of the URLs do not fit together
         * @throws IllegalStateException if the application's gRPC libraries do not work together, or the store is on a host whose
         *     replica does not run
         */
        public EtcdServer start(Store store) throws IOException {
            if (listenUrls.stream().anyMatch(ClientUrls::isEncrypted) != (tls != null)) {
                throw new IllegalArgumentException("URLs to listen at: " + listenUrls
                        + (tls == null
                                ? " must not have https without certificates; call tls(...)"
                                : " must have one with https, since tls(...) encrypts no other"));
            }
            return CallerThreads.open(() -> open(store));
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

    private final ExecutorService readers = DaemonThreads.pool("coracle-etcd-read", READER_THREADS);
    private final Backend backend;
    private final ClientPorts ports;
    private final Methods methods;
    private final List<URI> urls = new ArrayList<>();

    private EtcdServer(Store store, Limits limits, Runnable beforeStep) {
        backend = new Backend(store, readers);
        ports = new ClientPorts(limits);
        methods = new Methods(limits, () -> backend.raft().leader().isPresent(), backend::isBehind, beforeStep);
    }

    /**
     * Begins to configure a server.
     *
     * @param listenUrls each {@code http://host:port} or {@code https://host:port}; with port 0 the system chooses one
     * @throws IllegalArgumentException if there is none, or one has another form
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
        Advertiser advertiser = new Advertiser(backend);
        addServices(settings, advertiser);
        Gateway gateway = new Gateway(methods, new Probes(backend, settings.metrics), settings.limits, settings.tick);
        for (URI url : settings.listenUrls) {
            ServerCredentials credentials = ClientUrls.isEncrypted(url)
                    ? Objects.requireNonNull(settings.tls)
                    : InsecureServerCredentials.create();
            urls.add(ClientUrls.withPort(url, ports.listen(url, credentials, methods, gateway)));
        }
        advertiser.advertise(
                settings.advertisedUrls.isEmpty()
                        ? urls.stream()
                                .map(url -> ClientUrls.reachable(url, raft.raftAddress()))
                                .toList()
                        : settings.advertisedUrls);
        ports.repeat(methods::tick, settings.tick);
        ports.repeat(advertiser::tick, settings.tick);
        // Otherwise clients would stay with a member whose watches are silent for ever.
        var unused = backend.ended()
                .thenRunAsync(
                        this::close,
                        task -> DaemonThreads.named("coracle-etcd-close")
                                .newThread(task)
                                .start());
    }

    private void addServices(Builder settings, Advertiser advertiser) {
        Limits limits = settings.limits;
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
     * Where it listens, with the ports that the system has chosen. For a host with an underscore, {@link URI} has only
     * {@link URI#getAuthority}, and neither host nor port.
     */
    public List<URI> urls() {
        return List.copyOf(urls);
    }

    /** For tests: how many calls and streams have a place. */
    int calls() {
        return methods.calls();
    }

    /** Closes the ports and ends all calls, so that clients turn to other members. The store stays open. */
    @Override
    public synchronized void close() {
        backend.beginClosing();
        CallerThreads.run(() -> ports.close(methods::stop));
        readers.shutdown();
    }
}
