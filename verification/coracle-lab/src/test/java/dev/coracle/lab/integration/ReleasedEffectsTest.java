package dev.coracle.lab.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.HostClient;
import dev.coracle.PlacementStatus;
import dev.coracle.Proposer;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArraySet;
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
 * The pending effects and the placed groups that releases left behind, and their backups, go on with this version. Each cluster starts
 * twice: at the time of its writing and without a publisher, so that all stays pending; and then with all that its effects wait for.
 */
@Tag("slow")
@Timeout(180)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored members listen on addresses like 127.87.5.1")
class ReleasedEffectsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration TICK = Duration.ofMillis(50);
    private static final List<String> ZONES = List.of("a", "b", "c", "a");

    @TempDir
    Path folder;

    private final List<RaftHost> hosts = new ArrayList<>();

    /** In the order of their first arrival. */
    private final Set<Event<Long>> published = new CopyOnWriteArraySet<>();

    private final Publisher<Long> publisher = Publisher.blocking(published::addAll);
    private final long toFutureMillis = Till.FUTURE.toEpochMilli() - System.currentTimeMillis();
    private long toWritingMillis;

    /** What the release states. Each check removes its line, so that none is overlooked. */
    private Map<String, String> unchecked;

    static Stream<Arguments> members() throws IOException {
        return Released.versionsWith("effects.tar.gz").stream()
                .flatMap(version -> Stream.of("heap", "disk")
                        .flatMap(name ->
                                Stream.of(Arguments.of(version, name, false), Arguments.of(version, name, true))));
    }

    static List<Path> placed() throws IOException {
        return Released.versionsWith("placed.tar.gz");
    }

    static Stream<Arguments> backups() throws IOException {
        return placed().stream()
                .flatMap(version -> Stream.of(Arguments.of(version, "running"), Arguments.of(version, "stopped")));
    }

    @AfterEach
    void closeHosts() {
        hosts.forEach(RaftHost::close);
        hosts.clear();
    }

    @ParameterizedTest
    @MethodSource("members")
    @NeedsReleases
    void aReleasedMemberOrItsBackupResumesItsPendingEffects(Path version, String name, boolean restored)
            throws Exception {
        unpack(version, "effects");
        Path directory = folder.resolve(restored ? "restored" : name);
        if (restored) {
            try (InputStream backup = Files.newInputStream(folder.resolve(name + ".backup"))) {
                StoppedMember.restore(backup, directory);
            }
            unchecked.put("held." + name, "true");
        }

        try (var member = FrameworkAccess.get().start(member(name, directory), Till.world(toWritingMillis))) {
            checkPending(name, member, member.effects());
            member.snapshot().join();
        }
        try (var member = FrameworkAccess.get()
                .start(member(name, directory).publisher(Till.SUMS, publisher), Till.world(toFutureMillis))) {
            Await.until(
                    "the timers fire", () -> member.effects().status().join().timers() == 0);
            if (restored) {
                assertThat(published).isEmpty();
            }
            publishAll(member.effects());
        }
        checkStoredEvents(name, published.stream());
        check(
                "fired." + name,
                published.stream()
                        .filter(event -> !wasStored(event))
                        .map(Event::value)
                        .toList());
        assertThat(unchecked.keySet()).allMatch(key -> key.endsWith(name.equals("heap") ? ".disk" : ".heap"));
    }

    @ParameterizedTest
    @MethodSource("placed")
    @NeedsReleases
    void theHostsFinishTheirMoveTheirDeletionAndTheirEffects(Path version) throws Exception {
        unpack(version, "placed");
        for (int id = 1; id <= 3; id++) {
            hosts.add(FrameworkAccess.get().start(host(folder, id), Till.world(toWritingMillis)));
        }
        try (HostClient client = connect()) {
            PlacementStatus before = client.placement().join();
            assertThat(before.paused()).isTrue();
            assertThat(before.moving())
                    .containsExactly(new PlacementStatus.Move(unchecked.remove("moving"), List.of(1L), 4));

            hosts.add(FrameworkAccess.get().start(host(folder, 4), Till.world(toWritingMillis)));
            Await.until(
                    "the move ends", () -> client.placement().join().moving().isEmpty());
            List<PlacementStatus.Group> groups = client.placement().join().groups();
            for (RaftHost host : hosts) {
                awaitOnlyItsReplicas(host, groups);
            }
            for (PlacementStatus.Group group : groups) {
                RaftHost host = hosts.get(group.hosts().get(0).intValue() - 1);
                long clusterId = host.replica(group.name()).orElseThrow().clusterId();
                check("place." + group.name(), Long.toHexString(clusterId) + " " + group.hosts());
                assertThat(client.verify(group.name(), PATIENCE).join().problems())
                        .isEmpty();
            }
        }
        checkGroups(folder);
    }

    @ParameterizedTest
    @MethodSource("backups")
    @NeedsReleases
    void aBackupOfTheHostsIsRestored(Path version, String name) throws Exception {
        unpack(version, "placed");
        unchecked.keySet().removeIf(key -> key.matches("moving|place\\..*"));
        unchecked.replaceAll((key, value) -> key.startsWith("held.") ? "true" : value);
        Path restored = Files.createDirectory(folder.resolve("restored"));
        try (InputStream backup = Files.newInputStream(folder.resolve(name + ".backup"))) {
            StoppedHost.restore(restored.resolve("h1"), StoppedHost.Source.host(backup));
        }
        hosts.add(FrameworkAccess.get().start(host(restored, 1), Till.world(toWritingMillis)));
        checkGroups(restored);
    }

    private void unpack(Path version, String name) throws Exception {
        unchecked = Released.unpack(version, name, folder);
        toWritingMillis = Long.parseLong(unchecked.remove("time")) - System.currentTimeMillis();
    }

    private static RaftBuilder<String, Long, Till> member(String name, Path directory) {
        Till machine = name.equals("heap") ? new Till.OnHeap() : new Till.OnDisk();
        return Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress("127.87.5.1:21001")
                .dataDirectory(directory)
                .requestTimeout(PATIENCE)
                .tickInterval(TICK)
                .segmentBytes(64 << 10);
    }

    private static RaftHostBuilder host(Path parent, int id) {
        return RaftHost.builder()
                .raftAddress("127.87.9." + id + ":21001")
                .dataDirectory(parent.resolve("h" + id))
                .zone(ZONES.get(id - 1))
                .clusterName("released")
                .applicationVersion(1)
                .requestTimeout(PATIENCE)
                .tickInterval(TICK)
                .segmentBytes(64 << 10)
                .shards("tills", Till.TILL, 4)
                .group(Store.GROUP, Store.TYPE.replicas(3))
                .type(Till.TENANT);
    }

    private HostClient connect() {
        return HostClient.builder()
                .addresses(hosts.get(0).raftAddress())
                .requestTimeout(PATIENCE)
                .open();
    }

    private static void awaitOnlyItsReplicas(RaftHost host, List<PlacementStatus.Group> groups) throws Exception {
        List<String> own = groups.stream()
                .filter(group -> group.hosts().contains(host.id()))
                .map(PlacementStatus.Group::name)
                .toList();
        Await.until(
                "host " + host.id() + " runs only " + own,
                () -> host.replicas().keySet().equals(Set.copyOf(own)));
    }

    private void checkGroups(Path parent) throws Exception {
        try (Store store = Store.builder().requestTimeout(PATIENCE).on(hosts.get(0))) {
            check("store.counter.invoices", store.counter("invoices").get());
        }
        Set<String> groups = new TreeSet<>(hosts.get(0).groups().keySet());
        check("groups", groups);
        groups.remove(Store.GROUP);
        try (HostClient client = connect()) {
            for (String group : groups) {
                checkPending(group, client.client(group, Till.typeOf(group)), client.effects(group));
            }
        }

        // This host starts from snapshots of this version, and any others replay the release's logs again.
        hosts.get(0).replicas().values().forEach(replica -> replica.snapshot().join());
        int count = hosts.size();
        closeHosts();
        for (int id = 1; id <= count; id++) {
            hosts.add(FrameworkAccess.get()
                    .start(
                            host(parent, id)
                                    .applicationVersion(2)
                                    .group("future", Till.TILL)
                                    .publisher(Till.SUMS, publisher),
                            Till.world(toFutureMillis)));
        }
        try (HostClient client = connect()) {
            for (String group : groups) {
                Await.until(
                        "the timers of " + group + " fire",
                        () -> client.effects(group).status().join().timers() == 0);
                publishAll(client.effects(group));
                checkStoredEvents(
                        group, published.stream().filter(event -> event.group().equals(group)));
            }
            groups.add("future");
            for (String group : groups) {
                check("finally." + group, sum(client.client(group, Till.typeOf(group))));
            }
        }
        assertThat(unchecked).isEmpty();
    }

    private void checkPending(String name, Proposer<String, Long> till, EffectsControl effects) {
        List<Long> results = new ArrayList<>();
        for (int i = 1; i <= 2; i++) {
            results.add(till.propose("add 500", Once.key("paid-" + i)).join());
            assertThatThrownBy(till.propose("add 13", Once.key("refused-" + i))::join)
                    .hasMessageContaining("not 13");
        }
        check("keys." + name, results);
        EffectsStatus status = effects.status().join();
        check("pending." + name, Till.pending(status));
        check("held." + name, status.publishersHeld());
        check("sum." + name, sum(till));
    }

    /** The key lets the command be repeated if the leader changes. */
    private static long sum(Proposer<String, Long> till) {
        return till.propose("cancel nothing", Once.key(UUID.randomUUID().toString()))
                .join();
    }

    private static void publishAll(EffectsControl effects) throws Exception {
        effects.releasePublishers().join();
        Await.until(
                "no event or message is pending",
                () -> Till.pending(effects.status().join()).endsWith("[]"));
    }

    private void checkStoredEvents(String name, Stream<Event<Long>> events) throws Exception {
        List<String> lines = events.filter(ReleasedEffectsTest::wasStored)
                .map(event -> event.source() + " " + event.id() + " "
                        + event.time().toEpochMilli() + " " + event.value() + "\n")
                .toList();
        byte[] digest = MessageDigest.getInstance("SHA-256")
                .digest(String.join("", lines).getBytes(UTF_8));
        check("events." + name, lines.size() + " " + HexFormat.of().formatHex(digest));
    }

    private static boolean wasStored(Event<Long> event) {
        return event.time().isBefore(Till.FUTURE);
    }

    private void check(String key, Object actual) {
        assertThat(actual.toString()).as(key).isEqualTo(unchecked.remove(key));
    }
}
