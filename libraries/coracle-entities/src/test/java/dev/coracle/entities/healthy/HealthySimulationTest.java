package dev.coracle.entities.healthy;

import static dev.coracle.entities.healthy.Shop.WALLETS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link HealthyRun} in the simulation. The properties {@code coracle.seed} and {@code coracle.seeds} choose other seeds. */
@Tag("slow")
class HealthySimulationTest {
    static LongStream seeds() {
        long first = Long.getLong("coracle.seed", 1);
        return LongStream.range(first, first + Long.getLong("coracle.seeds", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noSafeguardHarmsAHealthyCluster(long seed) {
        try (SimulationEnvironment processes = new SimulationEnvironment(seed);
                HealthyRun run = new HealthyRun(new SimulatedMachines(processes), seed)) {
            run.run();
        }
    }

    private static final class SimulatedMachines implements HealthyRun.Machines {
        private final SimulationEnvironment processes;
        private final SimProcess client;
        private final RaftHost[] hosts = new RaftHost[HealthyRun.HOSTS];

        SimulatedMachines(SimulationEnvironment processes) {
            this.processes = processes;
            while (processes.hosts() < hosts.length) {
                processes.host(processes.addHost()).synchronizeCalendar();
            }
            client = processes.bootClient();
            client.host().synchronizeCalendar();
        }

        @Override
        public List<Member> members() {
            return IntStream.range(0, hosts.length)
                    .mapToObj(host -> Member.voter(host + 1, processes.address(host)))
                    .toList();
        }

        @Override
        public World world() {
            return client.world();
        }

        @Override
        public void start(int host, Shop shop) {
            SimProcess process = processes.boot(processes.host(host));
            CrossShardPoisonJobTracker coordinator = new CrossShardPoisonJobTracker();
            var wallets = ShardGroupTypeFactory.of(WALLETS, group -> new InMemoryShard(WALLETS, group, coordinator));
            process.start(() -> {
                try {
                    hosts[host] = FrameworkAccess.get()
                            .start(
                                    shop.builder(wallets)
                                            .members(members())
                                            .raftAddress(processes.address(host))
                                            .dataDirectory(MemberFilePaths.DIRECTORY)
                                            .segmentBytes(64 << 10),
                                    process.world());
                } catch (StartException | StorageException e) {
                    throw new AssertionError("host " + host + " does not start", e);
                }
            });
        }

        @Override
        public void stop(int host) {
            CompletableFuture<Boolean> closed = new CompletableFuture<>();
            processes.process(host).start(() -> {
                hosts[host].close();
                closed.complete(true);
            });
            assertThat(processes.runUntilDone(closed, Duration.ofMinutes(1))).isTrue();
            kill(host);
        }

        @Override
        public void kill(int host) {
            processes.kill(host);
        }

        @Override
        public void pause(int host, Duration time) {
            processes.pause(host, time);
        }

        /** A simulated heap has no garbage. */
        @Override
        public void setGarbage(boolean produced) {}

        @Override
        public void letTimePass(Duration time) {
            processes.run(time);
        }

        @Override
        public Duration timerDuration() {
            return Duration.ZERO;
        }
    }
}
