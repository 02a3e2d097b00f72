package dev.coracle.internal.foundation.world;

import dev.coracle.Heap;
import dev.coracle.node.Clock;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.host.SharedThreadPools;
import dev.coracle.node.host.SharedThreadPools.Kind;
import dev.coracle.node.transport.FlushBatcher;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Provides a host's groups with workers that run on the host's shared thread pools, {@link SharedThreadPools}. */
final class PooledWorkerFactory implements World.Pools {
    /**
     * How long the shutdown of a replica may wait for a thread of the shared pool. After this time it runs on a new,
     * dedicated thread. The pool can be exhausted, because shutdowns run application callbacks that may block until
     * other shutdowns have finished.
     */
    private static final long STOP_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The number of groups that can publish events to one topic concurrently. */
    private static final int PUBLISHER_THREADS = 8;

    private final PlatformThreadWorkerFactory unshared;
    private final Clock clock;
    private final SharedThreadPools pools;
    private final Map<String, Executor> publishersByTopic = new ConcurrentHashMap<>();

    PooledWorkerFactory(PlatformThreadWorkerFactory unshared, String name, Clock clock, Consumer<Throwable> onError) {
        this.unshared = unshared;
        this.clock = clock;
        this.pools = new SharedThreadPools(name, clock, onError);
    }

    @Override
    public World.Threads forGroup(String group, boolean reserved) {
        return new GroupThreads(
                group,
                reserved,
                World.Purpose.BLOCKING,
                task -> pools.execute(Kind.CALLBACK, () -> FlushBatcher.run(2, task)),
                task -> pools.execute(reserved ? Kind.CODEC : Kind.APPLY, task));
    }

    @Override
    public Executor diskHelpers() {
        return task -> pools.execute(Kind.SLOW, task);
    }

    @Override
    public void start(LogStore log, Runnable flush) {
        pools.start(log, flush);
    }

    @Override
    public void close() {
        pools.close();
    }

    private final class GroupThreads implements World.Threads {
        private final String group;
        private final boolean reserved;
        private final World.Purpose purpose;
        private final Executor dependents;
        private final Executor codecs;

        GroupThreads(String group, boolean reserved, World.Purpose purpose, Executor dependents, Executor codecs) {
            this.group = group;
            this.reserved = reserved;
            this.purpose = purpose;
            this.dependents = dependents;
            this.codecs = codecs;
        }

        @Override
        public AutoCloseable run(RaftNode node, NodeConfig config, Clock nodeClock, Consumer<Throwable> onError) {
            return pools.run(node, config, reserved, onError);
        }

        @Override
        public World.Worker worker(String name) {
            return worker(name, DedicatedThreadWorker.logging(name + " of group " + group));
        }

        @Override
        public World.Worker worker(String name, Consumer<Throwable> onError) {
            Kind pool = switch (purpose) {
                case BLOCKING -> reserved ? Kind.RESERVED : Kind.SLOW;
                case TIMERS -> Kind.RESERVED;
                case LISTENERS -> Kind.APPLY;
            };
            return PooledWorker.start(pools, pool, name, clock, onError);
        }

        @Override
        public World.Threads forPurpose(World.Purpose wanted) {
            return new GroupThreads(group, reserved, wanted, dependents, codecs);
        }

        @Override
        public void runToEnd(String name, Runnable task) {
            if (reserved) {
                // A group with reserved threads, such as the root group, shuts down on a dedicated thread. The root
                // group waits for all other groups to stop, and its thread must keep the JVM alive until the log is
                // closed.
                unshared.runToEnd(name, task);
                return;
            }
            World.Worker timer = forPurpose(World.Purpose.TIMERS).worker("coracle-timer-stop");
            AtomicReference<@Nullable Runnable> unclaimed = new AtomicReference<>(task);
            Runnable once = () -> {
                Runnable claimed = unclaimed.getAndSet(null);
                if (claimed != null) {
                    timer.close();
                    claimed.run();
                }
            };
            try {
                timer.repeat(() -> unshared.runToEnd(name, once), STOP_PATIENCE_NANOS);
                pools.execute(Kind.SLOW, once);
            } catch (OutOfMemoryError e) {
                // No thread could be started for the task. Rethrow, so that the caller runs the task itself.
                timer.close();
                throw e;
            }
        }

        @Override
        public Executor dependents() {
            return dependents;
        }

        @Override
        public Executor codecs() {
            return codecs;
        }

        @Override
        public Executor taskHandlers() {
            return unshared.taskHandlers();
        }

        @Override
        public Executor publishers(String topic) {
            return publishersByTopic.computeIfAbsent(topic, absent -> unshared.newPublishers(topic, PUBLISHER_THREADS));
        }

        @Override
        public World.Threads reserved() {
            Executor steps = unshared.reserved().dependents();
            return new GroupThreads(group, reserved, purpose, steps, steps);
        }

        @Override
        public void await(CompletableFuture<?> future) throws InterruptedException {
            unshared.await(future);
        }

        @Override
        public Heap heap() {
            return unshared.heap();
        }
    }
}
