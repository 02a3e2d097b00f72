package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.ValueStateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class HostedStoreTest {
    @TempDir
    Path folder;

    private Hosts hosts;

    @BeforeEach
    void prepare() {
        hosts = new Hosts(folder);
    }

    @AfterEach
    void stop() {
        hosts.close();
    }

    @Test
    void aHostThatOpensNoStoreServesClientsAlsoAfterARestartOfItsReplica() throws Exception {
        RaftHost host = hosts.add();
        try (Store store = Hosts.patient().connect(client -> client.addresses(host.raftAddress()))) {
            assertThat(store.counter("a").add(40)).isEqualTo(40);
            Hosts.replica(host).close();
            host.restart(Store.GROUP).join();
            assertThat(store.counter("a").add(2)).isEqualTo(42);

            BlockingQueue<Event> events = new LinkedBlockingQueue<>();
            long from = store.status().revision() + 1;
            try (Watch watch = store.keys().watch(Span.prefix("map:m/"), from, events::addAll)) {
                store.map("m", Codec.utf8()).put("k", "v", Duration.ofMillis(100));
                assertThat(events.take().isDeletion()).isFalse();
                assertThat(events.take().isDeletion()).isTrue();
                assertThat(watch.ended()).isNotDone();
            }
            try (Hold hold = store.lock("billing").acquire()) {
                assertThat(store.locks().free("billing", hold.token() + 1).join())
                        .isEmpty();
            }
        }
    }

    @Test
    void aHoldOutlivesTheMoveOfTheReplicaAndAHostWithoutOneServesTheStore() throws Exception {
        hosts.setType(Store.TYPE.replicas(1));
        RaftHost first = hosts.add();
        RaftHost second = hosts.add();
        try (Store holder = Hosts.patient().on(first);
                Store waiter = Hosts.patient().on(second);
                HostClient operator = HostClient.builder()
                        .addresses(first.raftAddress())
                        .requestTimeout(Hosts.PATIENCE)
                        .open()) {
            Hold hold = holder.lock("billing").acquire();
            assertThat(waiter.member()).isEmpty();
            CompletableFuture<Hold> waiting = waiter.lock("billing").acquireAsync();

            operator.drain(first.id()).join();

            assertThat(waiter.member()).isPresent();
            assertThat(holder.counter("a").add(2)).isEqualTo(2);
            assertThat(hold.isValid()).isTrue();
            assertThat(waiting).isNotDone();
            hold.close();
            assertThat(waiting.join().token()).isGreaterThan(hold.token());
        }
    }

    @Test
    void closingTheStoreLeavesTheHostAndStoppingTheHostEndsTheStore() throws Exception {
        RaftHost host = hosts.add();
        Store first = Hosts.patient().on(host);
        Hold given = first.lock("billing").acquire();
        assertThat(first.member().map(Raft::clusterId))
                .contains(Hosts.replica(host).clusterId());
        assertThat(first.capacity().orElseThrow().heapLimitBytes())
                .isBetween(1L, Runtime.getRuntime().maxMemory() / 3);
        first.close();
        assertThat(given.isValid()).isFalse();

        try (Store second = Hosts.patient().leaseTtl(Duration.ofSeconds(4)).on(host)) {
            Hold held = second.lock("billing").acquire();
            CompletableFuture<Hold> waiting = second.lock("billing").acquireAsync();
            Watch watch = second.keys().watch(Span.prefix("a"), 1, events -> {});
            host.close();

            held.lost().join();
            assertThatThrownBy(waiting::join).satisfies(HostedStoreTest::assertStopped);
            assertThatThrownBy(watch.ended()::join).satisfies(HostedStoreTest::assertStopped);
            assertThatThrownBy(() -> second.counter("a").add(1)).satisfies(HostedStoreTest::assertStopped);
        }
    }

    private static void assertStopped(Throwable failure) {
        assertThat(RaftException.of(failure).kind()).isEqualTo(RaftException.Kind.STOPPED);
    }

    @Test
    void aBlockedMachineAndAStalledCallbackExecutorDelayNoLock() throws Exception {
        CompletableFuture<Boolean> entered = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        GroupType<Long, Long, ValueStateMachine<Long, Long, Long>> blocking = GroupType.of(
                "blocking",
                group -> new ValueStateMachine<>(0L, Codec.int64(), (state, command) -> {
                    entered.complete(true);
                    released.join();
                    return new ValueStateMachine.Next<>(state, command);
                }),
                Codec.int64(),
                Codec.int64());
        RaftHost host = hosts.add(builder -> builder.shards("slow", blocking, 4).callbackExecutor(callback -> {
            var unused = released.thenRun(callback);
        }));
        try (Store store = Hosts.patient().on(host)) {
            host.shards("slow", blocking).all().forEach(shard -> {
                var unused = shard.propose(1L);
            });
            entered.join();
            try (Hold hold = store.lock("billing").acquire()) {
                assertThat(store.counter("a").add(hold.token())).isEqualTo(hold.token());
            }
        } finally {
            released.complete(true);
        }
    }

    @Test
    void aHostWithoutTheStoreIsRefused() throws Exception {
        try (RaftHost host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder)
                .segmentBytes(1 << 20)
                .start()) {
            assertThatThrownBy(() -> Store.builder().on(host))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("call group(Store.GROUP, Store.TYPE)");
            try (Store connected = Hosts.patient().connect(client -> client.addresses(host.raftAddress()))) {
                assertThatThrownBy(connected::status).hasMessageContaining("there is no group \"store\"");
            }
        }
    }

    @Test
    @Tag("long")
    void holdsWaitersAndWatchesOutliveTheLocalReplica() throws Exception {
        RaftHost first = hosts.add();
        RaftHost second = hosts.add();
        hosts.add();
        try (Store here = Hosts.patient().on(first);
                Store there = Hosts.patient().on(second)) {
            Hold own = here.lock("own").acquire();
            Hold other = there.lock("other").acquire();
            CompletableFuture<Hold> waiting = here.lock("other").acquireAsync();
            BlockingQueue<Event> events = new LinkedBlockingQueue<>();
            Watch watch = here.keys().watch(Span.prefix("counter:"), other.token(), events::addAll);

            Hosts.replica(first).close();
            assertThat(here.member()).isEmpty();
            assertThat(here.counter("a").add(1)).isEqualTo(1);
            assertThat(events.take().isDeletion()).isFalse();
            other.close();
            waiting.join().close();

            first.restart(Store.GROUP).join();
            assertThat(here.member()).isPresent();
            assertThat(here.counter("a").add(1)).isEqualTo(2);
            assertThat(events.take().isDeletion()).isFalse();
            assertThat(there.lock("own").tryAcquire(Duration.ZERO)).isEmpty();
            own.close();
            watch.close();
        }
    }

    @Test
    @Tag("long")
    void aLockSurvivesTheKillOfTheLeadingHost() throws Exception {
        try (MemberProcess victim = MemberProcess.start(
                "-Xmx256m", Hosts.class, folder.resolve("victim").toString())) {
            RaftHost first = hosts.add(builder -> builder.join(victim.address()));
            RaftHost second = hosts.add();
            try (Store holder = Hosts.patient().on(first);
                    Store rival = Hosts.patient().connect(client -> client.addresses(victim.address()))) {
                Hold hold = holder.lock("billing").acquire();
                assertThat(rival.lock("billing").tryAcquire(Duration.ZERO)).isEmpty();
                CompletableFuture<Hold> waiting = rival.lock("billing").acquireAsync();
                long founder = second.members().stream()
                        .filter(host -> host.address().equals(victim.address()))
                        .findFirst()
                        .orElseThrow()
                        .id();
                Hosts.replica(first).transferLeadership(founder).join();

                victim.process().destroyForcibly().waitFor();

                assertThat(holder.keys()
                                .txn(Op.when(hold.guard()).then(Op.put("k", "v")))
                                .join()
                                .succeeded())
                        .isTrue();
                assertThat(waiting).isNotDone();
                hold.close();
                assertThat(waiting.join().token()).isGreaterThan(hold.token());
            }
        }
    }

    @Test
    void aNewClientConnectsWithoutAMajorityOfTheHosts() throws Exception {
        hosts.setType(Store.TYPE.replicas(1));
        RaftHost first = hosts.add();
        hosts.add().close();
        while (first.memberStatus().join().leader() != 0) {
            Thread.yield();
        }
        try (Store store = Hosts.patient().connect(client -> client.addresses(first.raftAddress()))) {
            assertThat(store.counter("a").add(1)).isOne();
        }
    }
}
