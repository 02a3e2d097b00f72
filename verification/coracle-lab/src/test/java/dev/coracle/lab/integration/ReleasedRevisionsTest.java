package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.BackupSummary;
import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.TaskAttempt;
import dev.coracle.entities.TestEntities;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.lab.integration.Parcels.Milligrams;
import dev.coracle.lab.integration.Parcels.Status;
import dev.coracle.lab.integration.Parcels.V2;
import dev.coracle.lab.integration.Parcels.V3;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens a release's directories, scheduled backup, rehearsal and export file with {@link Parcels} of three revisions, their indexes, events
 * and tasks. Each cluster first starts without handlers or publishers at the time of writing, and then restarts to finish its work.
 */
@Tag("slow")
@Timeout(180)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored hosts listen on addresses like 127.90.9.1")
class ReleasedRevisionsTest {
    private static final List<String> SHARDS = List.of("parcels/0", "parcels/1");
    private static final List<String> FOUNDERS = List.of("127.90.9.1:21001", "127.90.9.2:21001", "127.90.9.3:21001");
    private static final String SINGLE_HOST = "127.90.9.9:21001";

    @TempDir
    Path folder;

    private final List<RaftHost> hosts = new ArrayList<>();
    private final Map<String, String> observed = new ConcurrentHashMap<>();
    private Map<String, String> expected;
    private long timeMillis;
    private HostClient client;
    private Entities<V3.Parcel> parcels;
    private EntityAdmin admin;

    static List<Path> releases() throws IOException {
        return Released.versionsWith("revisions.tar.gz");
    }

    @AfterEach
    void stopHosts() {
        if (client != null) {
            client.close();
        }
        hosts.forEach(RaftHost::close);
        hosts.clear();
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void upgradedHostsKeepTheirDataAndFinishTheirWork(Path version) throws Exception {
        unpack(version);
        startHost(folder.resolve("h1"), FOUNDERS.get(0), withDepots());
        startHost(folder.resolve("h2"), FOUNDERS.get(1), withDepots());
        // The file "types" shows that this host is rolled back, and has not lost the depots by mistake.
        startHost(folder.resolve("h3"), FOUNDERS.get(2), RaftHost.builder());
        connect();
        for (RaftHost host : hosts) {
            Await.until(
                    "host " + host.id() + " is ready",
                    () -> host.memberStatus().join().isReady());
        }
        // The hosts differ in how much they replay from the log, and only a leader interprets the rows.
        for (RaftHost host : hosts) {
            for (String shard : SHARDS) {
                Await.until(
                        "host " + host.id() + " leads " + shard,
                        () -> client.transferLeadership(shard, host.id())
                                .handle((done, failure) -> failure == null)
                                .join());
            }
            checkContents();
        }

        Path backups = folder.resolve("backups");
        Path released = scheduledBackup();
        restartToWork(
                folder,
                host -> host.backupEvery(Duration.ofSeconds(1))
                        .backupDirectory(backups)
                        .backupKeep(1));
        finishWork();
        Await.until("the schedule has deleted the release's backup", () -> !Files.exists(released));
        stopHosts();
        assertThat(backups).isDirectoryContaining("glob:**.backup").isDirectoryNotContaining("glob:**-000001-*");
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void aRestoredBackupKeepsItsDataAndFinishesItsWork(Path version) throws Exception {
        unpack(version);
        Path restored = restore(scheduledBackup(), "restored");
        startSingleHost(restored, withDepots());
        checkContents();
        restartToWork(restored, host -> host);
        releaseShards();
        finishWork();
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void aRehearsalDoesNoWorkUntilItIsReleased(Path version) throws Exception {
        unpack(version);
        Path rehearsal = folder.resolve("rehearsal");
        startSingleHost(rehearsal, withDepots());
        checkContents();
        restartToWork(rehearsal, host -> host);
        Await.until("the timers have fired", () -> sum(EffectsStatus::timers) == 0);
        assertThat(statuses()).allMatch(EffectsStatus::publishersHeld);
        assertThat(observed.keySet()).noneMatch(name -> name.startsWith("task.") || name.startsWith("event."));

        try (ClusterClient cluster = ClusterClient.builder()
                .addresses(SINGLE_HOST)
                .requestTimeout(PATIENCE)
                .open()) {
            cluster.effects().releasePublishers().join();
        }
        releaseShards();
        finishWork();
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void anImportedExportKeepsItsDataAndFinishesItsWork(Path version) throws Exception {
        unpack(version);
        Map<String, String> all = Released.contents(version, "revisions");
        expected.replaceAll((name, value) -> all.getOrDefault("import." + name, value));
        expected.keySet().removeIf(name -> name.startsWith("event."));
        Path imported = Files.createDirectory(folder.resolve("imported"));
        startSingleHost(imported, withDepots());
        try (InputStream file = Files.newInputStream(folder.resolve("parcels.jsonl"))) {
            EntityTransfer.of(client).importFrom("parcels", file, false, items -> {});
        }
        EntityTransfer.of(client).unfreeze(true);
        checkContents();
        restartToWork(imported, host -> host);
        finishWork();
    }

    /** The release has recorded one start of the scan of 3-bob, so one more start without an outcome suspends it. */
    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void aTaskStartRecordedByTheReleaseCountsTowardSuspension(Path version) throws Exception {
        unpack(version);
        CountDownLatch started = new CountDownLatch(1);
        UnaryOperator<RaftHostBuilder> hangInScan = host -> {
            EntityHost.of(host).handler(V3.SCAN, (label, attempt) -> {
                started.countDown();
                new CountDownLatch(1).await();
                return null;
            });
            return host;
        };
        startSingleHost(restore(scheduledBackup(), "running"), hangInScan.apply(withDepots()));
        releaseShards();
        started.await();
        // A backup has the same rows as a crash would leave.
        Path crash = folder.resolve("crash.backup");
        try (OutputStream out = Files.newOutputStream(crash)) {
            client.backup(out);
        }
        stopHosts();

        startSingleHost(restore(crash, "crashed"), hangInScan.apply(withDepots()));
        releaseShards();
        Await.untilAsserted(() -> assertThat(failingScans()).containsExactly("3-ann 0 2", "3-bob 0 2"));
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void theSchemaFileAcceptsOnlyATypeThatReadsAllRevisions(Path version) throws Exception {
        unpack(version);
        Path file = folder.resolve("parcels.schema");
        assertThatThrownBy(() -> TestEntities.checkSchema(V2.TYPE, file, V2.WEIGHED))
                .hasMessageContaining("Milligrams");
        assertThatCode(() -> TestEntities.checkSchema(V3.TYPE, file, V3.WEIGHED))
                .doesNotThrowAnyException();
    }

    @Test
    @NeedsReleases
    void theSchemaFileOf07dee10fAcceptsTheTypeOnlyWithItsDeclarations() throws Exception {
        Path file = Files.copy(Released.file("07dee10f-parcels.schema"), folder.resolve("parcels.schema"));
        assertThatThrownBy(() -> TestEntities.checkSchema(
                        EntityType.of("parcels", V3.Parcel.class, V3.Request.class), file, V3.WEIGHED))
                .hasMessageContaining("was deleted");
        assertThatCode(() -> TestEntities.checkSchema(V3.TYPE, file, V3.WEIGHED))
                .doesNotThrowAnyException();
    }

    private void unpack(Path version) throws Exception {
        expected = Released.unpack(version, "revisions", folder);
        expected.keySet().removeIf(name -> name.startsWith("import."));
        timeMillis = Long.parseLong(expected.remove("time"));
        try (InputStream backup = Files.newInputStream(scheduledBackup())) {
            BackupSummary summary = BackupSummary.check(backup);
            observe("backup", summary.clusterName() + " " + new TreeSet<>(summary.groups()) + " " + summary.time());
        }
    }

    private Path scheduledBackup() throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve("backups"))) {
            return files.findFirst().orElseThrow();
        }
    }

    private Path restore(Path file, String name) throws Exception {
        Path parent = Files.createDirectory(folder.resolve(name));
        try (InputStream backup = Files.newInputStream(file)) {
            StoppedHost.restore(parent.resolve("h1"), StoppedHost.Source.host(backup));
        }
        return parent;
    }

    private static RaftHostBuilder withDepots() {
        return Parcels.DEPOTS.addTo(RaftHost.builder(), 1);
    }

    private void startSingleHost(Path parent, RaftHostBuilder host) throws Exception {
        startHost(parent.resolve("h1"), SINGLE_HOST, host);
        connect();
    }

    private void startHost(Path directory, String address, RaftHostBuilder host) throws Exception {
        hosts.add(FrameworkAccess.get()
                .start(
                        V3.TYPE
                                .addTo(host, SHARDS.size())
                                .raftAddress(address)
                                .dataDirectory(directory)
                                .clusterName("released")
                                .applicationVersion(1)
                                .requestTimeout(PATIENCE)
                                .tickInterval(Duration.ofMillis(50))
                                .segmentBytes(64 << 10),
                        Till.world(timeMillis - System.currentTimeMillis())));
    }

    private void connect() {
        hosts.forEach(host -> host.awaitLeaders(PATIENCE).join());
        client = HostClient.builder()
                .addresses(hosts.get(0).raftAddress())
                .requestTimeout(PATIENCE)
                .open();
        parcels = Entities.of(client, V3.TYPE);
        admin = EntityAdmin.of(client, "parcels");
    }

    private void checkContents() {
        for (var entry : parcels.list("", 100).join().entries()) {
            EntityRef<V3.Parcel> parcel = parcels.of(entry.key());
            V3.Parcel state = entry.value();
            observe(
                    "state." + entry.key(),
                    state + " " + parcel.query(new V3.Postage()).join());
            assertThat(parcel.call(new V3.Accept(state.customer(), state.status()), Once.key("accepted"))
                            .join())
                    .isEqualTo(new Milligrams(2_000_000));
        }
        observe("where.status", search("status", Status.OPEN));
        observe("where.customer.id", search("customer.id", "zwölf"));
        observe("where.customer.name", search("customer.name", "BOB"));
        observe("paused", admin.paused().join());
        observe("suspended", failingScans());
        observe("events", unpublishedEvents());
        observe(
                "pending",
                List.of(sum(EffectsStatus::timers), sum(EffectsStatus::tasks), sum(EffectsStatus::retryingTasks)));
        assertThat(expected).containsAllEntriesOf(observed);
    }

    private List<String> search(String field, Object value) {
        hosts.forEach(host -> ParcelParticipant.awaitIndexes(host::status));
        return ParcelParticipant.search(parcels.where(field, value)).keys();
    }

    private List<String> failingScans() {
        return admin.failingTasks("", 100).join().values().stream()
                .filter(task -> task.taskType().orElseThrow().equals("scan"))
                .map(task -> task.key() + " " + task.attempts() + " " + task.endedLeaders())
                .sorted()
                .toList();
    }

    /** Restarts the hosts with handlers and a publisher, at a time when all work is due. */
    private void restartToWork(Path parent, UnaryOperator<RaftHostBuilder> settings) throws Exception {
        List<String> addresses = hosts.stream().map(RaftHost::raftAddress).toList();
        // This host restarts from checkpoints of this version, and any others replay the release's logs again.
        hosts.get(0).replicas().values().forEach(replica -> replica.snapshot().join());
        stopHosts();
        timeMillis = Till.FUTURE.toEpochMilli();
        for (int i = 0; i < addresses.size(); i++) {
            RaftHostBuilder host = withDepots().publisher(V3.WEIGHED, Publisher.blocking(this::publish));
            EntityHost.of(host).handler(V3.LABEL, (label, attempt) -> runTask("label", label, attempt));
            EntityHost.of(host).handler(V3.SCAN, (label, attempt) -> runTask("scan", label, attempt));
            startHost(parent.resolve("h" + (i + 1)), addresses.get(i), settings.apply(host));
        }
        connect();
        admin.resume("label").join();
    }

    private V3.Add runTask(String type, V3.Label label, TaskAttempt attempt) {
        observe("task." + attempt.entityKey() + "." + type, attempt.idempotencyKey());
        return new V3.Add(label.weight());
    }

    private void publish(List<Event<V3.Weighed>> events) {
        for (Event<V3.Weighed> event : events) {
            observe("event." + event.value().key(), event.value().weight() + " " + event.id());
        }
    }

    private void releaseShards() {
        SHARDS.forEach(shard -> client.effects(shard).releasePublishers().join());
    }

    private void finishWork() {
        Await.until(
                "all work is finished",
                () -> sum(status -> status.tasks() + status.timers()) + unpublishedEvents() == 0);

        assertThat(observed).containsExactlyInAnyOrderEntriesOf(expected);
        assertThat(search("status", Status.OPEN)).isEmpty();
        assertThat(search("status", Status.SENT))
                .hasSize(12)
                .allSatisfy(key -> assertThat(
                                parcels.of(key).find().join().orElseThrow().weight())
                        .isEqualTo(new Milligrams(key.matches("3-(ann|bob)") ? 5_000_007 : 5_000_000)));
        SHARDS.forEach(shard ->
                assertThat(client.verify(shard, PATIENCE).join().problems()).isEmpty());
    }

    private long unpublishedEvents() {
        return sum(status -> status.backlogs().stream()
                .mapToLong(EffectsStatus.Backlog::count)
                .sum());
    }

    private long sum(ToLongFunction<EffectsStatus> count) {
        return statuses().stream().mapToLong(count).sum();
    }

    private List<EffectsStatus> statuses() {
        return SHARDS.stream()
                .map(shard -> client.effects(shard).status().join())
                .toList();
    }

    private void observe(String name, Object value) {
        observed.put(name.replace("ö", "oe"), value.toString());
    }
}
