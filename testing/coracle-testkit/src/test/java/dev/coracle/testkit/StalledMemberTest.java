package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException;
import dev.coracle.store.Event;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.client.StoreConnection;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A process that keeps renewing its lease, but learns nothing from its own member. */
@Tag("slow")
class StalledMemberTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    @ParameterizedTest(name = "{0}")
    @EnumSource(names = {"HANGING_DISK", "FULL_DISK"})
    void aMembersProcessAsksTheLeader(Fault fault) {
        SimulationEnvironment processes = new SimulationEnvironment(1);
        StoreCluster stores = new StoreCluster(processes, TTL, builder -> builder.segmentBytes(32_768));
        try (SimulatedCluster<?, ?> cluster = startThree(stores)) {
            int leader = cluster.leader();
            int follower = (leader + 1) % 3;
            check(processes, stores.member(leader), stores.member(follower), processes.host(follower), fault);
        }
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(names = {"HANGING_DISK", "FULL_DISK"})
    void aHostsProcessAsksTheLeader(Fault fault) {
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> builder.segmentBytes(256 << 10)).store()) {
            IntStream.range(0, 3).forEach(hosts::start);
            hosts.run(Duration.ofSeconds(5));
            int leader = hosts.leader(Store.GROUP);
            int follower = (leader + 1) % 3;
            SimulationEnvironment processes = hosts.processes();
            check(processes, hosts.openStore(leader), hosts.openStore(follower), processes.host(follower), fault);
        }
    }

    private static SimulatedCluster<?, ?> startThree(StoreCluster stores) {
        SimulatedCluster<?, ?> cluster = new SimulatedCluster<>(stores.cluster());
        IntStream.range(0, 3).forEach(host -> cluster.addHost());
        IntStream.range(0, 3).forEach(host -> cluster.startFirst(host, 3));
        cluster.run(Duration.ofSeconds(2));
        return cluster;
    }

    private static <T> T await(SimulationEnvironment processes, CompletableFuture<T> future) {
        assertThat(processes.runUntilDone(future, TTL.dividedBy(2))).isTrue();
        return future.join();
    }

    private static void check(
            SimulationEnvironment processes, Store healthy, Store stalled, SimulatedMachine host, Fault fault) {
        Hold first = await(processes, healthy.lock("job").acquireAsync());
        Hold freed = await(processes, stalled.lock("freed").acquireAsync());
        Hold kept = await(processes, stalled.lock("kept").acquireAsync());
        CompletableFuture<Hold> second = stalled.lock("job").acquireAsync();
        CompletableFuture<List<Event>> heard = new CompletableFuture<>();
        Watch watch = stalled.keys().watch(Span.of("watched"), kept.token(), heard::complete);
        processes.run(Duration.ofSeconds(1));

        if (fault == Fault.HANGING_DISK) {
            host.hangDisk(Duration.ofDays(1).toNanos());
        } else {
            host.disk().setCapacity(host.disk().usedBytes());
        }
        await(processes, healthy.keys().put(Op.put("watched", "x".repeat(300_000))));
        assertThat(await(processes, stalled.keys().get(Op.get(Span.of("watched"))))
                        .count())
                .isOne();
        assertThat(stalled.status().revision()).isGreaterThan(kept.token());
        await(processes, healthy.locks().free("freed", freed.token()));
        await(processes, freed.lost());
        first.close();

        assertThat(await(processes, second).isValid()).isTrue();
        assertThat(await(processes, heard)).hasSize(1);
        processes.run(TTL.multipliedBy(3));
        assertThat(kept.isValid()).isTrue();
        assertThat(watch.ended()).isNotDone();
    }

    @Test
    void aProcessThatLearnsNothingForATtlLosesItsHoldsAndItsPlaces() {
        SimulationEnvironment processes = new SimulationEnvironment(1);
        StoreCluster stores = new StoreCluster(processes, TTL, builder -> builder);
        try (SimulatedCluster<?, ?> cluster = startThree(stores)) {
            StoreConnection real = ((DefaultStore) stores.member(0)).cluster();
            StoreConnection deaf = (StoreConnection) Proxy.newProxyInstance(
                    StoreConnection.class.getClassLoader(),
                    new Class<?>[] {StoreConnection.class},
                    (proxy, method, arguments) -> Set.of("ask", "poll").contains(method.getName())
                            ? CompletableFuture.failedFuture(
                                    StoreExceptionFactory.retryable(RaftException.Kind.TIMED_OUT, "no answer"))
                            : method.invoke(real, arguments));
            Supplier<Store> uninformed =
                    () -> new DefaultStore(deaf, processes.process(0).world(), TTL, TTL);
            Store healthy = stores.member(1);
            Hold first = await(processes, healthy.lock("job").acquireAsync());
            Hold held = await(processes, uninformed.get().lock("other").acquireAsync());
            CompletableFuture<Hold> blocking = uninformed.get().lock("job").acquireAsync();
            cluster.run(Duration.ofSeconds(1));
            CompletableFuture<Hold> behind = healthy.lock("job").acquireAsync();
            first.close();

            cluster.run(TTL.dividedBy(2));
            assertThat(held.isValid()).isTrue();
            assertThat(cluster.runUntilDone(behind, TTL.multipliedBy(2))).isTrue();

            assertThat(behind.join().isValid()).isTrue();
            assertThat(blocking).isNotDone();
            assertThatThrownBy(held::close).hasMessageContaining("received no up-to-date response");
        }
    }
}
