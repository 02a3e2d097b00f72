package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Simulated hosts that can each run another release of {@link Orders}, and a client. */
final class OrderCluster implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    final SimulationEnvironment processes;
    final RaftHost[] hosts;
    final HostClient client;
    final int shards;
    private final SimProcess operator;

    OrderCluster(long seed, int hostCount, int shards, EntityType<?> type) {
        this.shards = shards;
        processes = new SimulationEnvironment(seed);
        hosts = new RaftHost[hostCount];
        IntStream.range(0, hostCount).forEach(host -> processes.addHost());
        operator = processes.bootClient();
        client = FrameworkAccess.get().open(HostClient.builder().addresses(processes.addresses()), operator.world());
        IntStream.range(0, hostCount)
                .mapToObj(host -> start(host, type))
                .toList()
                .forEach(this::join);
        awaitHealthy();
    }

    CompletableFuture<RaftHost> start(int host, EntityType<?> type) {
        processes.host(host).synchronizeCalendar();
        SimProcess process = processes.boot(processes.host(host));
        var group = ShardGroupTypeFactory.of(type, name -> new InMemoryShard(type, name));
        return runIn(
                process,
                () -> hosts[host] = FrameworkAccess.get()
                        .start(
                                RaftHost.builder()
                                        .raftAddress(processes.address(host))
                                        .dataDirectory(MemberFilePaths.DIRECTORY)
                                        .segmentBytes(1 << 16)
                                        .heartbeatTicks(3)
                                        .members(IntStream.range(0, hosts.length)
                                                .mapToObj(each -> Member.voter(each + 1, processes.address(each)))
                                                .toList())
                                        .shards(
                                                Orders.NAME,
                                                group.snapshotEntries(30).catchUpEntries(3),
                                                shards),
                                process.world()));
    }

    void close(int host) {
        join(runIn(processes.process(host), () -> {
            hosts[host].close();
            return true;
        }));
    }

    void restart(int host, EntityType<?> type, boolean crashes) {
        if (!crashes) {
            close(host);
        }
        processes.crash(host);
        join(start(host, type));
        awaitHealthy();
    }

    void awaitHealthy() {
        await(
                "readiness",
                () -> Stream.of(hosts)
                        .allMatch(host -> join(host.memberStatus()).isReady()));
        await(
                "placement",
                () -> join(client.placement().handle((status, failure) -> failure == null && status.isSettled())));
    }

    /** Returns the host that leads a key's shard. Asks all hosts, because each knows only its own replicas. */
    int leaderOf(String key) {
        String shard = Orders.NAME + "/"
                + hosts[0].shards(Orders.NAME, ShardGroupTypeFactory.ofClient(Orders.NAME))
                        .indexOf(key);
        Supplier<OptionalInt> leader = () -> IntStream.range(0, hosts.length)
                .filter(host ->
                        hosts[host].replica(shard).filter(Raft::isLeader).isPresent())
                .findFirst();
        await("a leader", () -> leader.get().isPresent());
        return leader.get().orElseThrow();
    }

    void await(String goal, BooleanSupplier condition) {
        Duration end = processes.time().plus(LIMIT);
        while (!condition.getAsBoolean()) {
            assertThat(processes.time()).as(goal).isLessThan(end);
            processes.run(Duration.ofMillis(200));
        }
    }

    <T> T join(CompletableFuture<T> future) {
        assertThat(processes.runUntilDone(future, LIMIT)).as("a request ends").isTrue();
        return future.join();
    }

    boolean succeeds(CompletableFuture<?> future) {
        return join(future.handle((result, failure) -> failure == null));
    }

    /** Runs blocking code in the client's process. */
    <T> T operate(Callable<T> code) {
        return join(runIn(operator, code));
    }

    private static <T> CompletableFuture<T> runIn(SimProcess process, Callable<T> code) {
        CompletableFuture<T> result = new CompletableFuture<>();
        process.start(() -> {
            try {
                result.complete(code.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    @Override
    public void close() {
        processes.close();
    }
}
