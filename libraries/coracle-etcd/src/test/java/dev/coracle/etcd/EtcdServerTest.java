package dev.coracle.etcd;

import static dev.coracle.etcd.RawClient.RANGE;
import static dev.coracle.etcd.RawClient.WATCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.TlsFiles;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.store.StoreLimits;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Keytool;
import dev.coracle.transport.grpc.internal.unary.GrpcCredentials;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class EtcdServerTest extends Served {
    private static final String MAINTENANCE = "etcdserverpb.Maintenance/";
    private static final String NO_LEADER = "UNAVAILABLE: etcdserver: no leader";

    @Test
    void statusNamesTheVersionAndTheLeader() {
        Fields status = client.call(MAINTENANCE + "Status");
        assertThat(status.text(2)).isEqualTo("3.6.0");
        assertThat(status.number(4)).isEqualTo(store.member().orElseThrow().id());
        assertThat(client.call(MAINTENANCE + "Alarm").messages(2)).isEmpty();
        client.call(MAINTENANCE + "Defragment");
    }

    @Test
    void anEmptyStoreHasASize() throws Exception {
        try (Store empty = Members.found();
                EtcdServer fresh = EtcdServer.builder(Members.ANY_PORT).start(empty);
                RawClient asker = new RawClient(fresh)) {
            Fields status = asker.call(RawClient.STATUS);
            assertThat(status.number(9)).isPositive().isLessThanOrEqualTo(status.number(3));
        }
    }

    @Test
    void theAlarmLastsWhileGrowthIsRefusedAndFailsNoProbe() throws Exception {
        put("filler", "v".repeat(60_000));
        store.setLimits(new StoreLimits(64 << 10, StoreLimits.DEFAULTS.historyBytes()));
        try {
            assertThat(client.failure(RawClient.PUT, 1, "more", 2, "v".repeat(10_000)))
                    .isEqualTo("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
            Await.until(() -> client.call(MAINTENANCE + "Alarm").set().hasField(2));
            client.call(RANGE, 1, "health");
            assertThat(client.call(MAINTENANCE + "Alarm").messages(2)).isEmpty();
            assertThat(client.call(RawClient.STATUS).set().hasField(8)).isFalse();
            assertThat(client.call(MAINTENANCE + "Alarm", 1, 2).messages(2))
                    .as("disarmed")
                    .isEmpty();
            assertThat(client.call(MAINTENANCE + "Alarm").messages(2))
                    .containsExactly(Fields.of(1, store.member().orElseThrow().id(), 2, 1));

            client.call(RawClient.DELETE, 1, "filler");
            Await.until(() -> !client.call(MAINTENANCE + "Alarm").set().hasField(2));
        } finally {
            store.setLimits(StoreLimits.DEFAULTS);
        }
    }

    @Test
    void noCallWaitsBehindTheApplicationsCallbacks() throws Exception {
        Semaphore blocked = new Semaphore(0);
        int count = 600;
        Thread tester = Thread.currentThread();
        try {
            for (int i = 0; i < count; i++) {
                var unused = store.keys().put(Op.put("callback", "")).thenRun(() -> {
                    if (!Thread.currentThread().equals(tester)) {
                        blocked.acquireUninterruptibly();
                    }
                });
            }
            Await.until(() ->
                    client.call(RANGE, 1, "callback").messages(2).stream().anyMatch(entry -> entry.number(4) == count));
            long lease = grant();
            String held = client.call(RawClient.LOCK, 1, "busy", 2, lease).text(2);
            RawClient.Exchange waiter = client.begin(RawClient.LOCK, 1, "busy");
            Await.until(() -> count("busy") == 2);
            client.call(RawClient.KEEP_ALIVE, 1, lease);
            client.call("etcdserverpb.Lease/LeaseTimeToLive", 1, lease);
            client.call(RawClient.STATUS);
            client.call(RawClient.UNLOCK, 1, held);
            assertThat(waiter.end()).isEqualTo(RawClient.OK);
        } finally {
            blocked.release(count);
        }
    }

    @Test
    void callsThatAreNotServedNameTheAlternative() {
        assertThat(client.failure("etcdserverpb.Auth/UserAdd"))
                .startsWith("UNIMPLEMENTED")
                .contains("certificates");
        assertThat(client.failure("etcdserverpb.Cluster/MemberRemove")).contains("coracle cluster remove");
        assertThat(client.failure(MAINTENANCE + "Snapshot")).contains("coracle cluster backup");
        assertThat(client.failure("coracle.Peer/Call")).endsWith("give the member's Raft address");
        assertThat(client.failure(MAINTENANCE + "Alarm", 1, 1)).startsWith("UNIMPLEMENTED");
    }

    @Test
    void wrongSettingsAreRefused() throws IOException {
        for (String url :
                List.of("127.0.0.1:1", "http://host", "unix://host:1", "http://host:1/path", "http://host:99999")) {
            assertThatThrownBy(() -> EtcdServer.builder(url)).hasMessageContainingAll(url, "http://host:port");
        }
        assertThatThrownBy(() -> EtcdServer.builder("https://127.0.0.1:0").start(store))
                .hasMessageContaining("tls(");
        String taken = server.urls().get(0).toString();
        assertThatThrownBy(() -> EtcdServer.builder(taken).start(store))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(taken);
        try (Store connected = Store.connect(store.member().orElseThrow().raftAddress())) {
            assertThatThrownBy(() -> EtcdServer.builder(Members.ANY_PORT).start(connected))
                    .hasMessageContaining("Store.start");
        }
    }

    @Test
    void aUrlBeyondLoopbackNeedsTlsOrAnInsecureMember(@TempDir Path folder) throws Exception {
        TlsFiles tls = files(keyStore(folder, "server"), keyStore(folder, "friend"));
        for (EtcdServer.Builder open : List.of(
                EtcdServer.builder("http://0.0.0.0:0"),
                EtcdServer.builder("https://127.0.0.1:0", "http://0.0.0.0:0").tlsWithoutClientCertificates(tls))) {
            assertThatThrownBy(() -> open.start(store))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll("http://0.0.0.0:0", "use an https URL", "insecure")
                    .hasMessageNotContaining("tls init");
        }
        try (Store insecure = Store.start(
                        member -> member.raftAddress("127.0.0.1:0").inMemory().insecure(true));
                Store secure = Members.found();
                EtcdServer plain = EtcdServer.builder("http://0.0.0.0:0").start(insecure);
                EtcdServer mutual =
                        EtcdServer.builder("https://0.0.0.0:0").tls(tls).start(secure);
                EtcdServer encrypted = EtcdServer.builder("https://0.0.0.0:0")
                        .tlsWithoutClientCertificates(tls)
                        .start(secure)) {
            assertThat(List.of(plain, mutual, encrypted))
                    .allMatch(each -> each.urls().get(0).getPort() > 0);
        }
    }

    @Test
    void membersListEachOtherAndWithoutALeaderOnlyServeWhatNeedsNone() throws Exception {
        try (Store first = Members.found();
                Store second = Members.join(first);
                EtcdServer near = EtcdServer.builder(Members.ANY_PORT)
                        .tick(Duration.ofMillis(20))
                        .start(first);
                EtcdServer far = EtcdServer.builder(Members.ANY_PORT)
                        .advertise("http://far.example:2379")
                        .start(second);
                RawClient plain = new RawClient(near);
                RawClient strict = new RawClient(near).requiringLeader();
                RawClient other = new RawClient(far)) {
            Await.until(() -> plain.call("etcdserverpb.Cluster/MemberList").messages(2).stream()
                    .anyMatch(
                            member -> member.set().hasField(4) && member.text(4).equals("http://far.example:2379")));
            // A learner could stop without costing the leader its majority.
            Await.until(() -> plain.call("etcdserverpb.Cluster/MemberList", 1, true).messages(2).stream()
                    .noneMatch(member -> member.flag(5)));
            Await.until(() -> plain.failure(RawClient.PUT, 1, "k", 2, "v").startsWith("OK"));
            RawClient.Exchange needsLeader = strict.open(WATCH).send(1, Fields.of(1, "k"));
            RawClient.Exchange atStopped = other.open(WATCH).send(1, Fields.of(1, "k"));
            atStopped.next();

            second.member().orElseThrow().close();
            assertThat(atStopped.end()).startsWith("UNAVAILABLE");
            assertThat(needsLeader.end()).isEqualTo(NO_LEADER);
            assertThat(strict.failure(RANGE, 1, "k")).isEqualTo(NO_LEADER);
            assertThat(plain.call(RANGE, 1, "k", 7, true).message(2).text(5)).isEqualTo("v");
            assertThat(plain.call(RawClient.TXN, 2, Fields.of(1, Fields.of(1, "k", 7, true)))
                            .flag(2))
                    .isTrue();
            assertLivesButIsNotReady(near);
        }
    }

    private static void assertLivesButIsNotReady(EtcdServer leaderless) throws IOException {
        try (RawHttp http = new RawHttp(leaderless)) {
            assertThat(http.get("/health")).hasToString("503 {\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}");
            assertThat(http.get("/health?serializable=true").status()).isEqualTo(200);
            assertThat(http.get("/livez").status()).isEqualTo(200);
            assertThat(http.get("/readyz").toString()).startsWith("503").contains("[-]linearizable_read failed");
            assertThat(http.post("/v3/kv/range", "{'key':'YQ=='}", "Grpc-Metadata-Hasleader: true")
                            .toString())
                    .startsWith("503 {\"code\":14,\"message\":\"etcdserver: no leader\"");
        }
    }

    @Test
    void tlsAdmitsOnlyClientsWithATrustedCertificate(@TempDir Path folder) throws Exception {
        Path own = keyStore(folder, "server");
        Path friend = keyStore(folder, "friend");
        try (EtcdServer secure = EtcdServer.builder("https://127.0.0.1:0")
                        .tls(files(own, friend))
                        .start(store);
                RawClient trusted = new RawClient(
                        secure, GrpcCredentials.forChannel(files(friend, own).channel()));
                RawClient stranger = new RawClient(
                        secure, GrpcCredentials.forChannel(files(own, own).channel()));
                RawClient anonymous = new RawClient(
                        secure, GrpcCredentials.forChannel(files(null, own).channel()));
                RawClient unencrypted = new RawClient(secure)) {
            assertThat(trusted.failure(RANGE, 1, "k")).startsWith("OK");
            assertThat(List.of(stranger, anonymous, unencrypted))
                    .allMatch(refused -> refused.failure(RANGE, 1, "k").startsWith("UNAVAILABLE"));
            assertThat(range(secure, files(friend, own))).containsExactly("HTTP_1_1 200", "HTTP_2 200");
            assertThatIOException().isThrownBy(() -> range(secure, files(own, own)));
            assertThatIOException().isThrownBy(() -> range(secure, files(null, own)));
        }
        try (EtcdServer open = EtcdServer.builder("https://127.0.0.1:0")
                        .tlsWithoutClientCertificates(files(own, friend))
                        .start(store);
                RawClient anonymous = new RawClient(
                        open, GrpcCredentials.forChannel(files(null, own).channel()))) {
            assertThat(anonymous.failure(RANGE, 1, "k")).startsWith("OK");
            assertThat(range(open, files(null, own))).containsExactly("HTTP_1_1 200", "HTTP_2 200");
        }
    }

    /** Reads a key as JSON in both versions of HTTP, and returns the version and the status of each answer. */
    private static List<String> range(EtcdServer server, TlsFiles files) throws Exception {
        TlsCredentials credentials = files.channel();
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(new KeyManager[] {credentials.keyManager()}, new TrustManager[] {credentials.trustManager()}, null);
        HttpClient http = HttpClient.newBuilder().sslContext(tls).build();
        List<String> answers = new ArrayList<>();
        for (HttpClient.Version version : List.of(HttpClient.Version.HTTP_1_1, HttpClient.Version.HTTP_2)) {
            HttpResponse<String> response = http.send(
                    HttpRequest.newBuilder(server.urls().get(0).resolve("/v3/kv/range"))
                            .version(version)
                            .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}"))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertThat(response.body()).startsWith("{\"header\":");
            answers.add(response.version() + " " + response.statusCode());
        }
        return answers;
    }

    @Test
    void theHealthServiceKnowsOnlyTheEmptyName() {
        String health = "grpc.health.v1.Health/";
        assertThat(client.call(health + "Check").number(1)).isEqualTo(1);
        assertThat(client.failure(health + "Check", 1, "other")).isEqualTo("NOT_FOUND: unknown service");
        assertThat(client.begin(health + "Watch", 1, "other").next().number(1)).isEqualTo(3);
        RawClient.Exchange watch = client.begin(health + "Watch");
        assertThat(watch.next().number(1)).isEqualTo(1);
        server.close();
        assertThat(watch.end()).startsWith("UNAVAILABLE");
    }

    @Test
    void theLeaderIsMovedOnlyIfThatIsAllowed() throws Exception {
        String move = MAINTENANCE + "MoveLeader";
        assertThat(client.failure(move, 1, 1)).startsWith("UNIMPLEMENTED");
        try (Store first = Members.found();
                Store second = Members.join(first);
                EtcdServer allowing = EtcdServer.builder(Members.ANY_PORT)
                        .allowMoveLeader(true)
                        .start(first);
                RawClient mover = new RawClient(allowing)) {
            long target = second.member().orElseThrow().id();
            assertThat(mover.failure(move, 1, 99)).isEqualTo("FAILED_PRECONDITION: etcdserver: bad leader transferee");
            // The second member is a learner at first.
            Await.until(() -> mover.failure(move, 1, target).startsWith("OK"));
            assertThat(mover.call(RawClient.STATUS).number(4)).isEqualTo(target);
            assertThat(mover.failure(move, 1, target)).isEqualTo("FAILED_PRECONDITION: etcdserver: not leader");
        }
    }

    private static TlsFiles files(Path certificate, Path authority) throws IOException {
        TlsFiles.Builder files = TlsFiles.builder(authority).password("changeit");
        return (certificate == null ? files : files.certificate(certificate, certificate)).read();
    }

    private static Path keyStore(Path folder, String name) throws Exception {
        return Keytool.selfSigned(folder.resolve(name + ".p12"), "changeit", "node", name);
    }
}
