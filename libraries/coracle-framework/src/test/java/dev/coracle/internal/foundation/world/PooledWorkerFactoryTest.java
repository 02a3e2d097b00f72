package dev.coracle.internal.foundation.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.world.PooledHosts.Replica;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.host.SharedThreadPools;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.testsupport.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("jdk")
class PooledWorkerFactoryTest {
    /** State machines block on this until the test opens it. */
    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

    @TempDir
    Path directory;

    @AfterEach
    void allThreadsEnd() {
        gate.complete(true);
        Await.until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().contains("pooled")));
    }

    private static void proposeToEach(PooledHosts cluster, int from, int to) {
        IntStream.range(from, to).mapToObj(cluster::propose).toList().forEach(CompletableFuture::join);
    }

    @Test
    void aTaskThatMayRunEarlyIsDueAtTheNextMultipleOfItsDelay() {
        long hour = TimeUnit.HOURS.toNanos(1);
        Clock clock = () -> 7 * hour + 5;
        try (var pools = new SharedThreadPools("pooled", clock, gate::completeExceptionally);
                World.Worker worker = PooledWorker.start(
                        pools, SharedThreadPools.Kind.RESERVED, "any", clock, gate::completeExceptionally)) {
            worker.schedule(() -> {}, PooledWorker.alignedDelay(worker, hour));
            assertThat(((PooledWorker) worker).restNanos(clock.nanoTime())).isEqualTo(hour - 5);
        }
    }

    @Test
    @Tag("slow")
    void blockedMachinesHoldUpNeitherOtherGroupsNorTimers() throws Exception {
        try (PooledHosts cluster = new PooledHosts(directory, 16)) {
            AtomicInteger blocked = new AtomicInteger();
            for (int group = 1; group <= 8; group++) {
                for (PooledHosts.Host host : cluster.hosts) {
                    host.replicas.get(group).inApply = () -> {
                        blocked.incrementAndGet();
                        gate.join();
                    };
                }
                var unused = cluster.propose(group);
            }
            Await.until(() -> blocked.get() == 3 * 8);
            proposeToEach(cluster, 9, 16);
            CompletableFuture<Boolean> fired = new CompletableFuture<>();
            try (World.Worker timer =
                    cluster.leader(1).threads.forPurpose(World.Purpose.TIMERS).worker("any")) {
                timer.schedule(() -> fired.complete(true), 1_000_000);
                fired.join();
            }
            gate.complete(true);
        }
    }

    @Test
    @Tag("long")
    void everyAcknowledgedCommandOfManyGroupsSurvivesARestart() throws Exception {
        int groups = 32;
        try (PooledHosts cluster = new PooledHosts(directory, groups)) {
            for (int i = 0; i < 50; i++) {
                proposeToEach(cluster, 0, groups);
            }
            assertThat(cluster.leader(0).log.syncs()).isLessThan(50L * groups);
        }
        PooledHosts again = new PooledHosts(directory, groups);
        try (again) {
            for (int group = 0; group < groups; group++) {
                assertThat((Long) again.propose(group).join()).isGreaterThan(50);
            }
        }
        assertThat(again.hosts)
                .flatMap(host -> host.replicas)
                .allMatch(replica -> replica.ended && !replica.node.hasAbandonedStateMachine());
    }

    @Test
    @Tag("long")
    void aStopAbandonsAMachineThatHangsAndNoOther() throws Exception {
        try (PooledHosts cluster = new PooledHosts(directory, 4)) {
            proposeToEach(cluster, 0, 4);
            List<Replica> replicas = cluster.hosts.get(0).replicas;
            Await.until(() -> replicas.stream().allMatch(replica -> replica.count > 0));
            AtomicInteger blocked = new AtomicInteger();
            Runnable hang = () -> {
                blocked.incrementAndGet();
                gate.join();
            };
            replicas.get(1).inApply = hang;
            replicas.get(2).inSnapshot = hang;
            var unused = cluster.propose(1);
            replicas.get(2).node.snapshot(System.nanoTime() + TimeUnit.MINUTES.toNanos(1), new Reply<>() {
                @Override
                public void done(SnapshotMetadata snapshot) {}

                @Override
                public void failed(Failure failure) {}
            });
            Await.until(() -> blocked.get() == 2);

            replicas.stream().map(Replica::stop).toList().forEach(CompletableFuture::join);
            assertThat(replicas)
                    .map(replica -> replica.node.hasAbandonedStateMachine())
                    .containsExactly(false, true, true, false);
        }
    }

    @Test
    void aWorkerRunsItsTasksInOrderWhateverTheyThrowAlsoAfterThePoolsAreClosed() {
        List<Throwable> errors = new CopyOnWriteArrayList<>();
        World.Pools pools = new PlatformThreadWorkerFactory().share("pooled", System::nanoTime, errors::add);
        World.Worker worker =
                pools.forGroup("a", false).forPurpose(World.Purpose.LISTENERS).worker("any", errors::add);
        pools.close();
        List<Integer> order = new ArrayList<>();
        CompletableFuture<Boolean> last = new CompletableFuture<>();
        worker.execute(gate::join);
        worker.execute(() -> {
            throw new OutOfMemoryError();
        });
        IntStream.range(0, 100).forEach(i -> worker.execute(() -> order.add(i)));
        worker.schedule(() -> order.add(-1), TimeUnit.HOURS.toNanos(1));
        worker.execute(() -> last.complete(true));
        worker.close();
        worker.execute(() -> order.add(-2));
        gate.complete(true);
        last.join();
        allThreadsEnd();
        assertThat(order).isEqualTo(IntStream.range(0, 100).boxed().toList());
        assertThat(errors).singleElement().isInstanceOf(OutOfMemoryError.class);
    }

    @Test
    void codecsOfAGroupWithItsOwnApplierShareNoThreadsWithTimersOrMachines() {
        try (World.Pools pools = new PlatformThreadWorkerFactory().share("pooled", System::nanoTime, error -> {})) {
            Thread thread = CompletableFuture.supplyAsync(
                            Thread::currentThread, pools.forGroup("a", true).codecs())
                    .join();

            assertThat(thread.getName()).startsWith("coracle-codec");
        }
    }
}
