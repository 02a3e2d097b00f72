package dev.coracle.internal.management.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Cluster;
import dev.coracle.Codec;
import dev.coracle.RaftClient;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A passing {@link OutOfMemoryError} may cost a client the request that meets it, but no later one. */
@Tag("slow")
@Timeout(120)
class ClientAfterFullHeapTest {
    /** Covers what a new client hands to its worker for its first request, and the first ticks after that. */
    private static final int STEPS = 16;

    /** Threads whose workers refuse one task for want of memory. */
    private record FailingThreads(AtomicInteger tasksLeft, CompletableFuture<Boolean> failed) implements World.Threads {
        @Override
        public World.Worker worker(String name) {
            World.Worker real = World.real().threads().worker(name);
            return new World.Worker() {
                @Override
                public void execute(Runnable task) {
                    schedule(task, 0);
                }

                @Override
                public void schedule(Runnable task, long delayNanos) {
                    if (tasksLeft.decrementAndGet() == 0) {
                        failed.complete(true);
                        throw new OutOfMemoryError("planted");
                    }
                    real.schedule(task, delayNanos);
                }

                @Override
                public void close() {
                    real.close();
                }
            };
        }

        @Override
        public void runToEnd(String name, Runnable task) {
            World.real().threads().runToEnd(name, task);
        }

        @Override
        public Executor dependents() {
            return World.real().threads().dependents();
        }

        @Override
        public void await(CompletableFuture<?> future) throws InterruptedException {
            World.real().threads().await(future);
        }

        @Override
        public AutoCloseable run(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
            throw new UnsupportedOperationException("a client runs no node");
        }
    }

    @Test
    void theNextRequestSucceedsWhicheverStepHasFailed(@TempDir Path root) throws Exception {
        try (Cluster cluster = new Cluster(root)) {
            String address = cluster.start("only").raftAddress();
            World real = World.real();
            for (int step = 1; step <= STEPS; step++) {
                FailingThreads threads = new FailingThreads(new AtomicInteger(step), new CompletableFuture<>());
                try (RaftClient<String, Long> client = FrameworkAccess.get()
                        .open(
                                RaftClient.builder(Codec.utf8(), Codec.int64())
                                        .addresses(address)
                                        .requestTimeout(Cluster.PATIENCE),
                                new World(real.clock(), real.disk(), real.random(), threads, real.networks()))) {
                    var unused = CompletableFuture.supplyAsync(() -> client.propose("first"));
                    threads.failed().join();
                    assertThat(client.propose("second")).as("step %d", step).succeedsWithin(Cluster.PATIENCE);
                }
            }
        }
    }
}
