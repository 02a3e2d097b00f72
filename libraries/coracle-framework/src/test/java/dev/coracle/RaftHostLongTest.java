package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Hosts.Sum;
import dev.coracle.node.StorageException;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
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

/** Changes and failures in clusters of real hosts. */
@Tag("long")
@Timeout(90)
class RaftHostLongTest {
    private Hosts hosts;

    @BeforeEach
    void create(@TempDir Path directory) {
        hosts = new Hosts(directory).withShortElectionTimeout();
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    /** Keeps its sum in a file. */
    static final class FileSum implements DiskStateMachine<Long, Long> {
        long total;

        @Override
        public void open(Path directory) throws IOException {
            Path file = directory.resolve("total");
            total = Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
        }

        @Override
        public Long apply(Long command) {
            return total += command;
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.createDirectories(target);
            Files.writeString(target.resolve("total"), Long.toString(total));
        }

        @Override
        public void close() {}
    }

    @Test
    void hostsJoinAreReplacedAndLeaveWithAllTheirGroups() throws Exception {
        GroupType<Long, Long, FileSum> onDisk = GroupType.of(
                        "file", group -> new FileSum(), Codec.int64(), Codec.int64())
                .catchUpEntries(0);
        UnaryOperator<RaftHostBuilder> groups =
                builder -> builder.shards("carts", SUM.catchUpEntries(0), 3).group("file", onDisk);
        RaftHost first = hosts.start(1, groups.apply(hosts.alone(1)));
        first.client("file", onDisk).propose(9L).join();
        first.replica("file", onDisk).orElseThrow().snapshot().join();
        first.client("carts/0", SUM).propose(4L).join();
        first.replica("carts/0", SUM).orElseThrow().snapshot().join();

        RaftHost second = hosts.start(2, groups.apply(hosts.alone(2).join(hosts.address(1))));
        RaftHost third = hosts.start(3, groups.apply(hosts.alone(3).join(hosts.address(1))));
        Hosts.awaitVoters(third, 1L, 2L, 3L);
        third.close();
        RaftHost fourth = hosts.start(
                4, groups.apply(hosts.alone(4).join(hosts.address(2)).replaces(3)));
        Hosts.awaitVoters(fourth, 1L, 2L, 4L);
        first.leave().join();
        fourth.remove(second.id()).join();

        assertThat(first.stopped().join().kind()).isEqualTo(StopReason.Kind.LEFT);
        assertThat(second.stopped().join().kind()).isEqualTo(StopReason.Kind.REMOVED);
        Hosts.awaitVoters(fourth, 4L);
        assertThat(fourth.client("file", onDisk).propose(1L).join()).isEqualTo(10);
        assertThat(fourth.client("carts/0", SUM).query(0L).join()).isEqualTo(4);
        RaftHost again = hosts.start(1, groups.apply(hosts.alone(1).join(hosts.address(4))));
        assertThat(again.replica("file", onDisk)
                        .orElseThrow()
                        .read(sum -> sum.total)
                        .join())
                .isEqualTo(10);
    }

    @Test
    void aRollingRestartAddsGroupsAndRaisesTheVersion() throws Exception {
        GroupType<Long, Long, Sum> newer = GroupType.of("newer", group -> new Sum(), Codec.int64(), Codec.int64());
        GroupType<Long, Long, Sum> subtracting = SUM.commandVersion(command -> command < 0 ? 1 : 0);
        hosts.startThree(builder -> builder.group("orders", SUM));
        UnaryOperator<RaftHostBuilder> upgraded = builder ->
                builder.applicationVersion(1).group("orders", subtracting).group("new", newer);

        hosts.get(1).close();
        RaftHost first = hosts.start(1, upgraded.apply(hosts.first(1)));
        // The group is declared only when a majority has its type.
        assertThat(first.replica("new")).isEmpty();
        assertThatThrownBy(
                        () -> first.client("orders", subtracting).propose(-1L).join())
                .hasMessageContaining("application version 1");
        for (int number = 2; number <= 3; number++) {
            hosts.get(number).close();
            hosts.start(number, upgraded.apply(hosts.first(number)))
                    .awaitLeaders(PATIENCE)
                    .join();
            assertThat(first.client("new", newer).propose(1L).join()).isEqualTo(number - 1);
            if (number == 2) {
                assertThat(Hosts.awaitStop(hosts.get(3), "new")).contains("no type \"newer\"");
            }
        }

        assertThat(first.client("orders", subtracting).propose(-1L).join()).isEqualTo(-1);
        hosts.get(3).close();
        assertThatThrownBy(() -> hosts.first(3).group("orders", SUM).start()).hasMessageContaining("too old");
    }

    @Test
    void aHostsClientOutlivesItsReplicaAndLeadersSpread() throws Exception {
        GroupType<Long, Long, Hosts.Sum> patient = GroupType.of(
                "sum",
                group -> new Hosts.Sum() {
                    @Override
                    public CompletableFuture<Long> queryAsync(Long question, Duration patience) {
                        return CompletableFuture.completedFuture(question == 0 ? total : patience.toMinutes());
                    }
                },
                Codec.int64(),
                Codec.int64());
        hosts.startThree(builder -> builder.shards("carts", patient, 6));
        RaftHost host = hosts.get(1);

        host.replica("carts/0", SUM).orElseThrow().close();

        assertThat(host.client("carts/0", SUM).poll(1L, Duration.ofMinutes(50)).join())
                .isGreaterThan(30);
        assertThat(host.client("carts/0", SUM).propose(2L).join()).isEqualTo(2);
        assertThat(host.client("carts/0", SUM).query(0L).join()).isEqualTo(2);
        Await.until(
                "one group tolerates no failure",
                () -> hosts.get(2).status().toleratingNoFailure()
                                + hosts.get(3).status().toleratingNoFailure()
                        == 1);
        host.restart("carts/0").join();
        assertThat(host.replica("carts/0", SUM)
                        .orElseThrow()
                        .read(sum -> sum.total)
                        .join())
                .isEqualTo(2);
        host.balanceLeaders().join();
        Await.until(
                "each host leads two groups",
                () -> IntStream.rangeClosed(1, 3)
                        .allMatch(number -> hosts.get(number).status().leading() == 2));
    }

    @Test
    void machinesAndChecksThatBlockCostOnlyTheirGroups() throws Exception {
        CompletableFuture<Void> release = new CompletableFuture<>();
        Thread test = Thread.currentThread();
        AtomicInteger blocked = new AtomicInteger();
        Runnable block = () -> {
            if (!Thread.currentThread().equals(test)) {
                blocked.incrementAndGet();
                release.join();
            }
        };
        GroupType<Long, Long, Sum> hanging = GroupType.of(
                "hanging",
                group -> new Sum() {
                    @Override
                    public Long apply(Long command) {
                        block.run();
                        return super.apply(command);
                    }
                },
                Codec.int64(),
                Codec.int64());
        hosts.startThree(builder -> builder.shards("hanging", hanging, 4)
                .shards("checked", SUM.commandCheck(command -> block.run()), 8)
                .group("orders", SUM));
        try {
            for (int number = 1; number <= 3; number++) {
                RaftHost host = hosts.get(number);
                Stream.concat(
                                host.shards("hanging", hanging).all().stream(),
                                host.shards("checked", SUM).all().stream())
                        .forEach(client -> {
                            var unused = client.propose(1L);
                        });
            }
            Await.until("all machines and checks block", () -> blocked.get() >= 3 * 4 + 8);

            for (int number = 1; number <= 3; number++) {
                assertThat(hosts.get(number).client("orders", SUM).propose(1L).join())
                        .isEqualTo(number);
            }
        } finally {
            release.complete(null);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aQueryThatHangsStaysAtOneReplicaAndThoseBehindItMoveOn(boolean fromOutside) throws Exception {
        CompletableFuture<Long> release = new CompletableFuture<>();
        AtomicInteger hangs = new AtomicInteger();
        GroupType<Long, Long, Sum> hanging = GroupType.of(
                "sum",
                group -> new Sum() {
                    @Override
                    public Long query(Long question) {
                        if (question == 0) {
                            return total;
                        }
                        hangs.incrementAndGet();
                        return release.join();
                    }
                },
                Codec.int64(),
                Codec.int64());
        hosts.startThree(builder -> builder.group("orders", hanging));
        try (HostClient outside = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open()) {
            RaftClient<Long, Long> orders =
                    fromOutside ? outside.client("orders", SUM) : hosts.get(1).client("orders", SUM);
            orders.propose(4L).join();
            CompletableFuture<Long> harmful = orders.query(1L);
            Await.until("the query hangs", () -> hangs.get() > 0);

            assertThat(orders.query(0L).join()).isEqualTo(4);
            assertThat(orders.propose(1L).join()).isEqualTo(5);

            assertThat(hangs).hasValue(1);
            assertThat(harmful).isNotCompleted();
        } finally {
            release.complete(0L);
        }
    }

    @Test
    void aFailureOfTheSharedLogStopsTheHostWithAllReplicas() throws Exception {
        RaftHost host = hosts.start(1, hosts.alone(1).segmentBytes(64 << 10).shards("carts", SUM, 2));
        Raft<Long, Long, Sum> idle = host.replica("carts/1", SUM).orElseThrow();

        Files.move(hosts.directory(1).resolve("log"), hosts.directory(2));
        while (!host.stopped().isDone()) {
            host.client("carts/0", SUM).propose(1L).exceptionally(stopped -> 0L).join();
        }

        assertThat(host.stopped().join().kind()).isEqualTo(StopReason.Kind.FAILED);
        assertThat(host.stopped().join().cause()).isInstanceOf(StorageException.class);
        assertThat(idle.stopped()).isDone();
        assertThat(host.status().stopped()).isEqualTo(2);
    }
}
