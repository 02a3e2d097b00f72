package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.Hosts.SUM;
import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs, recoveries and restores of single groups while their hosts run. */
@Timeout(120)
@Tag("slow")
class RepairAndRestoreTest {
    private final Set<Integer> damaged = ConcurrentHashMap.newKeySet();
    private Hosts hosts;
    private HostClient client;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        hosts = new Hosts(directory).withShortElectionTimeout();
        client = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open();
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    private long add(String group, long number) {
        return client.client(group, SUM).openSession().join().propose(number).join();
    }

    private void awaitThreeVoters(String group) {
        until(
                "three voters of " + group,
                () -> IntStream.rangeClosed(1, 3)
                        .allMatch(number -> hosts.get(number)
                                .status(group)
                                .filter(status -> status.voters().size() == 3 && status.leader() != 0)
                                .isPresent()));
    }

    private long total(int host, String group) {
        return hosts.get(host)
                .replica(group, SUM)
                .orElseThrow()
                .read(sum -> sum.total)
                .join();
    }

    /** A machine that cannot read its snapshot at the first try after its host was damaged. */
    private GroupType<Long, Long, Hosts.Sum> fragile(int host, boolean assigned) {
        Function<String, Hosts.Sum> machines = group -> new Hosts.Sum() {
            @Override
            public void restore(InputStream in) throws IOException {
                if (damaged.remove(host)) {
                    throw new IOException("the snapshot is damaged");
                }
                super.restore(in);
            }
        };
        GroupType<Long, Long, Hosts.Sum> type = GroupType.of("sum", machines, Codec.int64(), Codec.int64());
        return assigned ? type.replicas(3) : type;
    }

    private void damage(int host, String group) {
        assertThat(total(host, group)).isPositive();
        Raft<?, ?, ?> replica = hosts.get(host).replica(group).orElseThrow();
        replica.snapshot().join();
        replica.close();
        damaged.add(host);
        assertThatThrownBy(() -> hosts.get(host).restart(group).join())
                .hasMessageContainingAll("the snapshot is damaged", "`cluster repair " + group + " --on " + host + "`");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStoppedReplicaIsReplacedUnlessItMayHaveTheLastCopy(boolean assigned) throws Exception {
        hosts.startThree(host -> host.group("g", assigned ? SUM.replicas(3) : SUM));
        add("g", 5);
        assertThatThrownBy(() -> client.repair("g", 2).join()).hasMessageContaining("has not stopped");
        Raft<?, ?, ?> old = hosts.get(2).replica("g").orElseThrow();
        old.close();
        hosts.get(3).replica("g").orElseThrow().close();
        try (HostClient hasty = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(Duration.ofSeconds(2))
                .open()) {
            assertThatThrownBy(() -> hasty.repair("g", 2).join()).hasMessageContaining("may hold the last copy");
        }
        hosts.get(3).restart("g").join();

        client.repair("g", 2).join();

        awaitThreeVoters("g");
        assertThat(hosts.get(2).replica("g").orElseThrow().id()).isNotEqualTo(old.id());
        assertThat(total(2, "g")).isEqualTo(5);

        Raft<?, ?, ?> fresh = hosts.get(2).replica("g").orElseThrow();
        fresh.close();
        assertThatThrownBy(() -> client.transferLeadership("g", 2).join())
                .hasMessageContaining("member 2")
                .hasMessageNotContaining(Long.toString(fresh.id()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupGoesOnFromItsOnlySoundReplica(boolean assigned) throws Exception {
        for (int host = 1; host <= 3; host++) {
            hosts.start(host, hosts.first(host).group("g", fragile(host, assigned)));
        }
        IntStream.rangeClosed(1, 3)
                .forEach(host -> hosts.get(host).awaitLeaders(PATIENCE).join());
        add("g", 5);
        hosts.get(3).replica("g").orElseThrow().snapshot().join();
        add("g", 2);
        assertThat(total(3, "g")).isEqualTo(7);
        assertThatThrownBy(() -> client.recover("g").join()).hasMessageContaining("needs no recovery");
        damage(1, "g");
        hosts.get(2).replica("g").orElseThrow().close();
        until("no leader", () -> client.placement().join().groups().get(0).leader() == 0);
        assertThatThrownBy(() -> client.recover("g").join()).hasMessageContaining("[2, 3] may still be a majority");
        hosts.get(2).restart("g").join();
        damage(2, "g");
        until("no leader", () -> client.placement().join().groups().get(0).leader() == 0);

        assertThat(client.planRecovery("g").join().lost()).containsExactly(1L, 2L);
        assertThat(client.recover("g").join().survivor()).isEqualTo(3);

        assertThat(add("g", 1)).isEqualTo(8);
        awaitThreeVoters("g");
        hosts.get(3).close();
        hosts.start(3, hosts.first(3).group("g", fragile(3, assigned)))
                .awaitLeaders(PATIENCE)
                .join();
        assertThat(IntStream.rangeClosed(1, 3).mapToLong(host -> total(host, "g")))
                .containsOnly(8L);
    }

    @Test
    void noReplicaIsDroppedForASurvivorWhoseFilesHaveRotted() throws Exception {
        GroupType<String, Long, Scripted> type = EffectsFixtureTest.ON_DISK;
        hosts.startThree(host -> host.group("g", type));
        client.client("g", type).propose("one").join();
        for (int host = 1; host <= 3; host++) {
            Raft<?, ?, ?> replica = hosts.get(host).replica("g").orElseThrow();
            replica.read(machine -> 0).join();
            replica.snapshot().join();
        }
        for (int host = 1; host <= 3; host++) {
            hosts.get(host).replica("g").orElseThrow().close();
            flipBit(host);
        }
        for (int host = 1; host <= 2; host++) {
            RaftHost broken = hosts.get(host);
            assertThatThrownBy(() -> broken.restart("g").join()).hasMessageContaining("has stopped");
        }

        assertThatThrownBy(() -> client.recover("g").join())
                .hasMessageContaining("on host 3, is damaged too")
                .hasMessageNotContaining("empty directory");

        flipBit(3);
        assertThat(client.recover("g").join().survivor()).isEqualTo(3);
        assertThat(client.client("g", type).query("one").join()).isOne();
    }

    /** Damages or mends the checkpoints of a host's only group. */
    private void flipBit(int host) throws IOException {
        try (Stream<Path> all = Files.walk(hosts.directory(host).resolve("groups"))) {
            for (Path file : all.filter(path ->
                            Files.isRegularFile(path) && path.toString().matches(".*/groups/0*[1-9a-f]/checkpoints/.*"))
                    .toList()) {
                byte[] bytes = Files.readAllBytes(file);
                bytes[bytes.length / 2] ^= 1;
                Files.write(file, bytes);
            }
        }
    }

    @Test
    void groupsAreRestoredUnderNewAndOldNames() throws Exception {
        hosts.startThree(host -> host.shards("s", SUM.replicas(3), 2).type(SUM.replicas(3)));
        client.create("t", SUM).join();
        add("t", 3);
        hosts.get(1).create("t", SUM).join();
        hosts.get(1).replica("t").orElseThrow().snapshot().join();
        add("t", 1);
        add("s/1", 20);
        byte[] backup = backup();
        add("t", 100);
        add("s/1", 100);

        assertThat(client.restore(from(backup).only("t").as("copy"))).containsExactly("copy");
        assertThat(add("copy", 1)).isEqualTo(5);
        assertThatThrownBy(() -> client.restore(from(backup))).hasMessageContaining("exists");
        assertThatThrownBy(() -> client.restore(from(backup).only("u"))).hasMessage("the backup has no group \"u\"");
        assertThatThrownBy(() -> client.restore(
                        from(Arrays.copyOf(backup, backup.length - 9)).replacing()))
                .hasMessageStartingWith("nothing was restored");
        assertThat(add("s/1", 1)).isEqualTo(121);

        RaftClient<Long, Long> handle = hosts.get(2).client("s/1", SUM);
        client.delete("t").join();
        long replaced = hosts.get(1).replica("s/1").orElseThrow().clusterId();
        assertThat(client.restore(from(backup).replacing())).containsExactly("s/0", "s/1", "t");
        assertThat(IntStream.rangeClosed(1, 3)
                        .boxed()
                        .flatMap(host -> hosts.get(host).replica("s/1").stream())
                        .map(Raft::clusterId))
                .doesNotContain(replaced);
        assertThat(add("t", 1)).isEqualTo(5);
        Stream.of("s/0", "s/1", "t", "copy").forEach(this::awaitThreeVoters);
        assertThat(handle.query(0L).join()).isEqualTo(20);
    }

    @Test
    void theDirectoriesOfSeveralHostsMakeOneBackupForAnEmptyCluster() throws Exception {
        hosts.startThree(host -> host.shards("s", SUM.replicas(1), 3));
        IntStream.range(0, 3).forEach(shard -> add("s/" + shard, shard + 1));
        hosts.close();
        client.close();
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (StoppedHost first = StoppedHost.open(hosts.directory(1));
                StoppedHost second = StoppedHost.open(hosts.directory(2));
                StoppedHost third = StoppedHost.open(hosts.directory(3))) {
            assertThatThrownBy(() -> StoppedHost.backup(List.of(first, second), group -> true, backup))
                    .hasMessageContaining("which ran on the hosts [3]");
            StoppedHost.backup(List.of(first, second, third), group -> true, backup);
        }

        hosts.start(4, hosts.alone(4).type(SUM));
        client = HostClient.builder()
                .addresses(hosts.address(4))
                .requestTimeout(PATIENCE)
                .open();
        assertThatThrownBy(() -> client.restore(from(backup.toByteArray()).only("s/1")))
                .hasMessageContaining("all its 3 shards");
        client.restore(from(backup.toByteArray()));

        assertThat(client.shards("s", SUM).all().stream()
                        .map(shard -> shard.query(0L).join()))
                .containsExactly(1L, 2L, 3L);
    }

    private byte[] backup() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        client.backup(out);
        return out.toByteArray();
    }

    private static GroupRestore from(byte[] backup) {
        return GroupRestore.ofHosts(new ByteArrayInputStream(backup));
    }

    @Test
    void aStateOnDiskIsRestoredAndItsMessagesGoOn() throws Exception {
        hosts.startThree(host -> host.group("disk", EffectsFixtureTest.ON_DISK).group("later", Scripted.TYPE));
        RaftClient<String, Long> disk = client.client("disk", EffectsFixtureTest.ON_DISK);
        disk.propose("send later - hello").join();
        IntStream.rangeClosed(1, 3)
                .forEach(host ->
                        hosts.get(host).replica("disk").orElseThrow().snapshot().join());
        byte[] backup = backup();
        disk.propose("send later - hello again").join();

        client.restore(from(backup).replacing());

        Stream.of("disk", "later").forEach(this::awaitThreeVoters);
        disk.propose("send later - bye").join();
        RaftClient<String, Long> later = client.client("later", Scripted.TYPE);
        until("the next message", () -> later.query("bye").join() == 1);
        assertThat(List.of(disk.query("send").join(), later.query("hello").join()))
                .containsExactly(2L, 1L);
    }
}
