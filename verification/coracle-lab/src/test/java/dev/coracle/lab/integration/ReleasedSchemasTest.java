package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Once;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.TaskAttempt;
import dev.coracle.entities.TestEntities;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.lab.integration.Orders.V1;
import dev.coracle.lab.integration.Orders.V2;
import dev.coracle.lab.integration.Orders.V3;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens a release's directories, backups and export file with {@link Orders} of three schemas, tasks and paused work.
 * Each cluster first starts without task handlers at the time of writing, and then restarts to finish its work.
 */
@Tag("slow")
@Timeout(180)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored hosts listen on addresses like 127.89.9.1")
class ReleasedSchemasTest {
    @TempDir
    Path folder;

    private final List<RaftHost> hosts = new ArrayList<>();
    private final Map<String, String> observed = new ConcurrentHashMap<>();
    private Map<String, String> expected;
    private int shardCount = 2;
    private HostClient client;
    private Entities<V3.Order> orders;
    private EntityAdmin admin;

    static List<Path> releases() throws IOException {
        return Released.versionsWith("schemas.tar.gz");
    }

    static Stream<Arguments> backups() throws IOException {
        return releases().stream()
                .flatMap(
                        version -> Stream.of(Arguments.of(version, "frozen", 2), Arguments.of(version, "imported", 3)));
    }

    @AfterEach
    void close() {
        stopHosts();
        Orders.fixed = false;
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void upgradedHostsKeepTheirDataAndFinishTheirWork(Path version) throws Exception {
        expected = Released.unpack(version, "schemas", folder);
        startHosts(folder, 3);
        // The hosts differ in how much they replay from the log, and only a leader interprets the rows.
        for (RaftHost host : hosts) {
            for (String shard : shards()) {
                Await.until(
                        "host " + host.id() + " leads " + shard,
                        () -> client.transferLeadership(shard, host.id())
                                .handle((done, failure) -> failure == null)
                                .join());
            }
            checkContents();
        }
        Await.until(
                "the level is raised",
                () -> Files.readString(folder.resolve("h1/cluster")).contains("lowest-level=10"));
        finishWork(folder);
    }

    @ParameterizedTest
    @MethodSource("backups")
    @NeedsReleases
    void aRestoredBackupKeepsItsDataAndFinishesItsWork(Path version, String name, int shards) throws Exception {
        expected = Released.unpack(version, "schemas", folder);
        shardCount = shards;
        Path restored = Files.createDirectory(folder.resolve("restored"));
        try (InputStream backup = Files.newInputStream(folder.resolve(name + ".backup"))) {
            StoppedHost.restore(restored.resolve("h1"), StoppedHost.Source.host(backup));
        }
        startHosts(restored, 1);
        unfreeze();
        checkContents();
        shards().forEach(shard -> client.effects(shard).releasePublishers().join());
        finishWork(restored);
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void anImportedExportKeepsItsDataAndFinishesItsWork(Path version) throws Exception {
        expected = Released.unpack(version, "schemas", folder);
        Path imported = Files.createDirectory(folder.resolve("imported"));
        startHosts(imported, 1);
        try (InputStream file = Files.newInputStream(folder.resolve("orders.jsonl"))) {
            EntityTransfer.of(client).importFrom("orders", file, false, items -> {});
        }
        unfreeze();
        checkContents();
        finishWork(imported);
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void theSchemaFileAcceptsOnlyATypeThatReadsItsValues(Path version) throws Exception {
        Released.unpack(version, "schemas", folder);
        Path file = folder.resolve("orders.schema");
        assertThatThrownBy(() -> TestEntities.checkSchema(V1.TYPE, file)).hasMessageContaining("items");
        assertThatCode(() -> TestEntities.checkSchema(V3.TYPE, file)).doesNotThrowAnyException();
    }

    private void startHosts(Path parent, int count) throws Exception {
        long timeMillis = Orders.fixed ? Till.FUTURE.toEpochMilli() : Long.parseLong(expected.remove("time"));
        long aheadMillis = timeMillis - System.currentTimeMillis();
        for (int id = 1; id <= count; id++) {
            RaftHostBuilder host = V3.TYPE
                    .addTo(RaftHost.builder(), shardCount)
                    .raftAddress("127.89.9." + id + ":21001")
                    .dataDirectory(parent.resolve("h" + id))
                    .clusterName("released")
                    .applicationVersion(1)
                    .requestTimeout(PATIENCE)
                    .tickInterval(Duration.ofMillis(50))
                    .segmentBytes(64 << 10);
            if (Orders.fixed) {
                List.of(V3.PAY, V3.MAIL, V3.SHIP)
                        .forEach(task -> EntityHost.of(host).handler(task, this::runTask));
            }
            hosts.add(FrameworkAccess.get().start(host, Till.world(aheadMillis)));
        }
        hosts.forEach(host -> host.awaitLeaders(PATIENCE).join());
        client = HostClient.builder()
                .addresses(hosts.get(0).raftAddress())
                .requestTimeout(PATIENCE)
                .open();
        orders = Entities.of(client, V3.TYPE);
        admin = EntityAdmin.of(client, "orders");
    }

    private void stopHosts() {
        if (client != null) {
            client.close();
        }
        hosts.forEach(RaftHost::close);
        hosts.clear();
    }

    private V3.Adjust runTask(V3.Job job, TaskAttempt attempt) {
        observe("task." + attempt.entityKey() + "." + job.cents(), attempt.idempotencyKey());
        return new V3.Adjust(0, job.cents());
    }

    private void unfreeze() throws IOException {
        assertThatThrownBy(() -> orders.of("1-ann").call(new V3.Adjust(0, 1)).join())
                .hasMessageContaining("frozen");
        EntityTransfer.of(client).unfreeze(true);
    }

    private void checkContents() {
        for (var entry : orders.list("", 100).join().entries()) {
            String key = entry.key();
            observe(
                    "state." + key,
                    entry.value() + " " + orders.of(key).query(new V3.Items()).join());
            observe(
                    "parked." + key,
                    admin.inspect(key).join().parked().values().stream()
                            .map(work -> work.command() + " " + work.waiting())
                            .sorted()
                            .toList());
            if (!key.startsWith("0")) {
                checkIdempotencyKey(orders.of(key), entry.value().buyer());
            }
        }
        observe("paused", admin.paused().join());
        observe("pending", pending());
        assertThat(expected).containsAllEntriesOf(observed);
    }

    private static void checkIdempotencyKey(EntityRef<V3.Order> order, String buyer) {
        assertThat(order.call(new V3.Place("shop", buyer), Once.key("placed")).join())
                .isEqualTo(new V2.Receipt("shop", buyer));
        Throwable failure = catchThrowable(() ->
                order.call(new V3.Place(buyer, "shop"), Once.key("placed")).join());
        assertThat(Refusal.in(failure)).map(Refusal::code).hasValue("key-reused");
    }

    private void finishWork(Path parent) throws Exception {
        int count = hosts.size();
        // This host restarts from checkpoints of this version, and any others replay the release's logs again.
        hosts.get(0).replicas().values().forEach(replica -> replica.snapshot().join());
        stopHosts();
        Orders.fixed = true;
        startHosts(parent, count);
        admin.paused().join().forEach(name -> admin.resume(name).join());
        for (ParkedWork work : admin.parked("", 100).join().values()) {
            admin.repeat(work.id()).join();
        }
        Await.until("all work is finished", () -> pending().stream().allMatch(sum -> sum == 0));

        assertThat(observed).containsExactlyInAnyOrderEntriesOf(expected);
        assertThat(orders.list("", 100).join().entries())
                .hasSize(12)
                .allSatisfy(order -> assertThat(order.value().euros())
                        .isEqualTo(order.key().matches("[01]-.*") ? "10.22" : "25.22"));
        shards().forEach(shard ->
                assertThat(client.verify(shard, PATIENCE).join().problems()).isEmpty());
    }

    private List<Long> pending() {
        List<EffectsStatus> statuses = shards().stream()
                .map(shard -> client.effects(shard).status().join())
                .toList();
        return Stream.<ToLongFunction<EffectsStatus>>of(
                        EffectsStatus::timers,
                        EffectsStatus::parked,
                        EffectsStatus::waitingMessages,
                        EffectsStatus::tasks,
                        EffectsStatus::retryingTasks)
                .map(count -> statuses.stream().mapToLong(count).sum())
                .toList();
    }

    private List<String> shards() {
        return IntStream.range(0, shardCount).mapToObj(i -> "orders/" + i).toList();
    }

    private void observe(String name, Object value) {
        observed.put(name.replace("ö", "oe"), value.toString());
    }
}
