package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftHost;
import dev.coracle.Shards;
import dev.coracle.StateMachine;
import dev.coracle.ValueStateMachine;
import dev.coracle.ValueStateMachine.Next;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.store.Store;
import dev.coracle.testkit.SimulatedHosts;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.Violation;
import dev.coracle.wal.WalOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a type of the test's own on simulated hosts, as an application does. */
@Tag("slow")
class SimulatedHostsTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static GroupType<String, String, RegisterStateMachine> type(Supplier<RegisterStateMachine> machines) {
        return GroupType.of("registers", name -> machines.get(), Codec.utf8(), Codec.utf8());
    }

    private static void start(SimulatedHosts hosts, int... numbers) {
        IntStream.of(numbers).forEach(hosts::start);
        assertThat(hosts.runUntil(() -> IntStream.of(numbers).allMatch(host -> hosts.host(host) != null), LIMIT))
                .as("%s", hosts)
                .isTrue();
        hosts.run(Duration.ofSeconds(1));
    }

    @Test
    void shardsKeepTheirWritesWhenAHostJoinsAndALeaderLosesPower() {
        var type = type(RegisterStateMachine::new);
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> {})) {
            hosts.shards("carts", type, 4, Codec.utf8(), Codec.utf8());
            start(hosts, 0, 1, 2);
            Shards<String, String> carts = hosts.host(0).shards("carts", type);
            assertThat(carts.of("alice").propose("add items 2").join()).isEqualTo("2");
            int joiner = hosts.addHost();
            start(hosts, joiner);

            int leader = hosts.leader(carts.groupName(carts.indexOf("alice")));
            hosts.crash(leader);
            hosts.run(Duration.ofSeconds(1));

            RaftHost survivor = hosts.host(leader == joiner ? 0 : joiner);
            assertThat(survivor.shards("carts", type)
                            .of("alice")
                            .propose("add items 3")
                            .join())
                    .isEqualTo("5");
        }
    }

    @Test
    void theStoreKeepsItsDataWhenItsLeaderLosesPower() {
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> {}).store()) {
            start(hosts, 0, 1, 2);
            int leader = hosts.leader(Store.GROUP);
            hosts.openStore(leader).counter("visits").add(2);

            hosts.crash(leader);

            assertThat(hosts.openStore((leader + 1) % 3).counter("visits").add(3))
                    .isEqualTo(5);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHostsOwnClientRetriesALostQueryUnlessRetriesAreDisabled(boolean repeats) {
        AtomicInteger arrivals = new AtomicInteger();
        class Undecided extends ValueStateMachine<Long, Long, Long> implements QueryableStateMachine<Long, Long> {
            Undecided() {
                super(0L, Codec.int64(), (state, command) -> new Next<>(state, command));
            }

            @Override
            public Long query(Long question) {
                return question;
            }

            @Override
            public CompletableFuture<Long> queryAsync(Long question, Duration timeLeft) {
                return arrivals.incrementAndGet() == 1
                        ? new CompletableFuture<>()
                        : CompletableFuture.completedFuture(question);
            }
        }
        var type = GroupType.of("undecided", name -> new Undecided(), Codec.int64(), Codec.int64());
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> builder.repeatLostQueries(repeats))) {
            hosts.group("orders", type, Codec.int64(), Codec.int64());
            start(hosts, 0, 1, 2);
            int leader = hosts.leader("orders");
            CompletableFuture<Long> answer =
                    hosts.host((leader + 1) % 3).client("orders", type).query(7L, LIMIT);
            hosts.runUntil(() -> arrivals.get() == 1, LIMIT);

            hosts.kill(leader);
            hosts.runUntil(answer::isDone, LIMIT);

            assertThat(answer.handle((result, failure) -> String.valueOf(failure == null ? result : failure))
                            .join())
                    .contains(repeats ? "7" : "repeatLostQueries is off");
            assertThat(arrivals).hasValue(repeats ? 2 : 1);
        }
    }

    @Test
    void theLogsOfManyGroupsShrinkBeforeTheyFillTheDisk() {
        GroupType<byte[], Long, StateMachine<byte[], Long>> type = GroupType.of(
                "count",
                name -> new ValueStateMachine<byte[], Long, Long>(
                        0L, Codec.int64(), (count, command) -> new ValueStateMachine.Next<>(count + 1, count + 1)),
                Codec.bytes(),
                Codec.int64());
        try (SimulatedHosts hosts = new SimulatedHosts(1, 1, builder -> builder.segmentBytes(256 << 10))) {
            hosts.shards("carts", type, 8, Codec.bytes(), Codec.int64());
            start(hosts, 0);
            Shards<byte[], Long> carts = hosts.host(0).shards("carts", type);
            SimDisk disk = TestkitAccess.disk(hosts, 0);
            writeMebibytes(hosts, carts, 8);
            hosts.host(0).replica("carts/0", type).orElseThrow().snapshot().join();
            assertThat(disk.usedBytes()).isGreaterThan(8 << 20);

            // Another program takes all but 2 MiB. The idle groups give their entries up, with or without a recent
            // snapshot.
            disk.setCapacity(disk.usedBytes() + WalOptions.DEFAULTS.lowSpaceBytes() + (2 << 20));
            hosts.run(Duration.ofSeconds(3));
            assertThat(disk.usedBytes())
                    .as("four segments of the journal, and no entry files")
                    .isLessThan(5 * (256 << 10));

            hosts.kill(0);
            start(hosts, 0);
            writeMebibytes(hosts, hosts.host(0).shards("carts", type), 16);
        }
    }

    private static void writeMebibytes(SimulatedHosts hosts, Shards<byte[], Long> shards, int count) {
        for (int i = 0; i < 32 * count; i++) {
            shards.all()
                    .get(i % shards.all().size())
                    .propose(new byte[32 << 10])
                    .join();
            hosts.run(Duration.ofMillis(20));
        }
    }

    @Test
    void aDivergingStateMachineIsReportedWithItsGroup() {
        AtomicInteger made = new AtomicInteger();
        var type = type(() -> {
            RegisterStateMachine machine = new RegisterStateMachine();
            machine.apply("add items " + made.incrementAndGet());
            return machine;
        });
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> {})) {
            hosts.group("orders", type, Codec.utf8(), Codec.utf8());

            assertThatThrownBy(() -> start(hosts, 0, 1, 2))
                    .isInstanceOf(Violation.class)
                    .hasMessageStartingWith("orders: after command 0 the state is written otherwise")
                    .hasMessageContaining("new state machines must have equal states");
        }
    }
}
