package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.Hosts.SUM;
import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Groups with a number of replicas on real hosts. The simulation has them under faults. */
@Timeout(120)
@Tag("slow")
class PlacementTest {
    private static final int SHARDS = 4;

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

    private static RaftHostBuilder declare(RaftHostBuilder builder) {
        return builder.shards("sums", SUM.replicas(3), SHARDS);
    }

    private RaftHost join(int number) throws Exception {
        return hosts.start(number, declare(hosts.alone(number).join(hosts.address(1))));
    }

    private void awaitShares(Integer... replicas) {
        until("the hosts have " + List.of(replicas), () -> {
            PlacementStatus status = client.placement().join();
            return status.isSettled()
                    && status.hosts().stream()
                            .map(PlacementStatus.Host::replicas)
                            .toList()
                            .equals(List.of(replicas));
        });
    }

    private static List<Long> addToAll(Shards<Long, Long> shards, long number) {
        return shards.all().stream().map(shard -> shard.propose(number).join()).toList();
    }

    @Test
    void aFourthHostGetsItsShareAndTheFirstCanLeave() throws Exception {
        hosts.startThree(PlacementTest::declare);
        assertThat(addToAll(client.shards("sums", SUM), 1)).containsOnly(1L);
        assertThatThrownBy(() -> client.drain(3).join())
                .hasMessageContaining("needs 3 hosts")
                .hasMessageContaining("Add a host first");

        RaftHost fourth = join(4);
        awaitShares(3, 3, 3, 3);
        assertThat(addToAll(fourth.shards("sums", SUM), 1)).containsOnly(2L);
        assertThat(fourth.groups()).hasSize(SHARDS);
        assertThat(fourth.groups().keySet())
                .filteredOn(group -> fourth.replica(group).isPresent())
                .hasSize(3);
        assertThat(fourth.status().groups()).hasSize(3);
        until(
                "all is well",
                () -> MemberReport.problems(fourth.reports().join()).isEmpty());
        assertThat(client.canStop(2).join().allowsRestart()).isTrue();

        client.drain(1).join();
        assertThat(addToAll(hosts.get(1).shards("sums", SUM), 1)).containsOnly(3L);
        hosts.get(1).leave().join();
        awaitShares(4, 4, 4);
        assertThat(addToAll(client.shards("sums", SUM), 1)).containsOnly(4L);
    }

    @Test
    void replicasMoveWhileCallbacksAreBlockedAndLeaveNoStateBehind() throws Exception {
        AtomicBoolean blocked = new AtomicBoolean();
        Queue<Runnable> held = new ConcurrentLinkedQueue<>();
        Queue<WeakReference<Object>> states = new ConcurrentLinkedQueue<>();
        GroupType<Long, Long, Hosts.Sum> type = GroupType.of(
                "sum",
                group -> {
                    Hosts.Sum state = new Hosts.Sum();
                    states.add(new WeakReference<>(state));
                    return state;
                },
                Codec.int64(),
                Codec.int64());
        UnaryOperator<RaftHostBuilder> settings =
                host -> host.shards("sums", type.replicas(3), SHARDS).callbackExecutor(callback -> {
                    if (blocked.get()) {
                        held.add(callback);
                    } else {
                        callback.run();
                    }
                });
        hosts.startThree(settings);
        addToAll(client.shards("sums", SUM), 1);
        blocked.set(true);
        try {
            join(4);
            awaitShares(3, 3, 3, 3);
            client.drain(1).join();
        } finally {
            blocked.set(false);
            held.forEach(Runnable::run);
        }
        until("only the states of hosts 2 and 3 are left", () -> {
            System.gc();
            return states.stream().filter(state -> state.get() != null).count() == 2 * SHARDS;
        });
    }

    @Test
    void anOperatorPausesTheMovesAndMovesAReplica() throws Exception {
        hosts.startThree(PlacementTest::declare);
        client.pauseMoves().join();
        join(4);
        until("a plan", () -> client.placement().join().planned().size() == 3);
        assertThat(client.placement().join().obstacles())
                .singleElement()
                .asString()
                .contains("paused");
        assertThatThrownBy(() -> client.remove(2).join()).hasMessageContaining("run `cluster resume-moves` first");
        assertThatThrownBy(() -> client.move("sums", 1, 4).join()).hasMessageContaining("no such group");
        assertThatThrownBy(() -> client.move("sums/0", 1, 2).join()).hasMessageContaining("[1, 2, 3]");
        assertThatThrownBy(() -> client.move("sums/0", 1, 9).join())
                .hasMessageContaining("host 9 is not one of the voting hosts");

        client.move("sums/0", 1, 4).join();
        until(
                "the move",
                () -> client.placement().join().groups().get(0).hosts().equals(List.of(2L, 3L, 4L)));
        client.resumeMoves().join();
        awaitShares(3, 3, 3, 3);
    }

    @Test
    void aHostBacksUpGroupsThatItLacksAndTheRestoredOneGrows() throws Exception {
        hosts.startThree(PlacementTest::declare);
        join(4);
        awaitShares(3, 3, 3, 3);
        addToAll(client.shards("sums", SUM), 7);
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        hosts.get(4).backup(backup);
        hosts.close();

        StoppedHost.restore(
                hosts.directory(5), StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())));
        RaftHost restored = hosts.start(5, declare(hosts.alone(5)));
        assertThat(addToAll(restored.shards("sums", SUM), 1)).containsOnly(8L);
        until(
                "a warning",
                () -> restored.memberStatus().join().warnings().toString().contains("1 of its 3 replicas"));
        for (int number = 6; number <= 7; number++) {
            hosts.start(number, declare(hosts.alone(number).join(hosts.address(5))));
        }
        until("three replicas", () -> restored.placement().join().isSettled());
        Hosts.awaitVoters(restored, restored.members().stream().map(Member::id).toArray(Long[]::new));
    }

    @Test
    void aGroupServesANewClientWithoutAMajorityOfTheHostsAndASilentOneIsNotForgotten() throws Exception {
        hosts.startThree(host -> host.shards("sums", SUM.replicas(1), 3));
        awaitShares(1, 1, 1);
        until("a restart is allowed", () -> client.canStop(2).join().allowsRestart());
        String kept = hosts.get(1).status().groups().get(0).name();
        String silent = hosts.get(3).status().groups().get(0).name();
        addToAll(client.shards("sums", SUM), 1);

        hosts.get(3).close();
        assertThat(client.canStop(3).join().toString())
                .contains("\"" + silent + "\" may have its last copy on member 3");

        hosts.get(2).close();
        until(
                "the hosts have no leader",
                () -> hosts.get(1).memberStatus().join().leader() == 0);
        try (HostClient fresh = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open()) {
            assertThat(fresh.client(kept, SUM).propose(1L).join()).isEqualTo(2);
        }
    }

    @Test
    void aPromotionEndsARemovalThatWaits() throws Exception {
        hosts.startThree(host -> host.shards("sums", SUM.replicas(1), 3));
        awaitShares(1, 1, 1);
        // Without its only replica, the group cannot move.
        hosts.get(3)
                .replica(hosts.get(3).status().groups().get(0).name())
                .orElseThrow()
                .close();
        CompletableFuture<?> removal = client.remove(3);
        until("the demotion", () -> client.members().join().get(2).role() == Member.Role.LEARNER);

        try (ClusterClient console = ClusterClient.open(List.of(hosts.address(1)))) {
            until(
                    "the promotion",
                    () -> console.change(MemberChanges.none().promote(3))
                            .handle((done, failure) -> failure == null)
                            .join());
        }

        assertThatThrownBy(removal::join).hasMessageContaining("has promoted host 3 meanwhile");
        assertThat(client.members().join()).noneMatch(member -> member.role() == Member.Role.LEARNER);
    }

    @Test
    void aGroupThatBeginsDuringAnUpgradeSurvivesTheLossOfOneDisk() throws Exception {
        GroupType<Long, Long, Hosts.Sum> late = GroupType.<Long, Long, Hosts.Sum>of(
                        "late", group -> new Hosts.Sum(), Codec.int64(), Codec.int64())
                .replicas(3);
        hosts.startThree(PlacementTest::declare);
        for (int number = 1; number <= 2; number++) {
            hosts.get(number).close();
            hosts.start(number, declare(hosts.first(number)).group("late", late));
        }
        hosts.get(1).awaitLeaders(PATIENCE).join();
        assertThat(hosts.get(1).client("late", late).propose(5L).join()).isEqualTo(5);
        until("the upgrade may go on", () -> client.canStop(3).join().allowsRestart());
        assertThat(client.verify("late", PATIENCE).join().problems())
                .containsExactly("member 3 cannot be compared: its replica is not running at its address");

        hosts.get(1).close();
        until(
                "the cure is named",
                () -> hosts.get(2)
                        .placement()
                        .join()
                        .obstacles()
                        .toString()
                        .contains("Start the hosts [3] with its type"));
        hosts.get(3).close();
        RaftHost third = hosts.start(3, declare(hosts.first(3)).group("late", late));
        assertThat(third.client("late", late).query(0L).join()).isEqualTo(5);

        RaftHost fourth = hosts.start(
                4,
                declare(hosts.alone(4))
                        .group("late", late)
                        .join(hosts.address(2))
                        .replaces(1));
        until(
                "host 1 is replaced",
                () -> fourth.members().size() == 3 && fourth.placement().join().isSettled());
        assertThat(fourth.client("late", late).query(0L).join()).isEqualTo(5);
    }

    @Test
    void aClusterThatOnlyHasZonesKeepsItsLevel() throws Exception {
        RaftHost host = hosts.start(1, hosts.alone(1).zone("a").group("sum", SUM));
        host.awaitLeaders(PATIENCE).join();
        assertThat(host.placement().join().hosts()).containsExactly(new PlacementStatus.Host(host.id(), "a", 1, 1, ""));
        assertThatThrownBy(() -> client.move("sum", 1, 2).join()).hasMessageContaining("runs on every host");
        assertThat(Files.readString(hosts.directory(1).resolve("cluster"))).doesNotContain("format=5");
    }

    @Test
    void wrongSettingsAreRefused() {
        assertThatThrownBy(() -> SUM.replicas(0)).hasMessage("replicas: 0 must be from 1 to 32");
        assertThatThrownBy(() -> RaftHost.builder().zone("eu 1")).hasMessageStartingWith("zone: \"eu 1\" must have");
        assertThatThrownBy(() -> declare(hosts.alone(1)).group("other", SUM).start())
                .hasMessageContaining("a different number of replicas");
    }
}
