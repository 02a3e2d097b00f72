package dev.coracle.testkit.internal.world;

import dev.coracle.Heap;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.host.SharedNodeWorkers;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated thread pools of a host. The event loop and the log writer that all groups share are the production
 * {@link SharedNodeWorkers}, each on one simulated thread. Every other worker gets its own simulated thread, as if the pools
 * never ran out of threads.
 */
final class SimulatedThreadPools implements World.Pools {
    private static final long HOUSEKEEPING_NANOS = 1_000_000_000;

    /**
     * An infinite sleep time for idle workers. A missed wake-up then makes the cluster hang, which the test detects.
     */
    private static final long NO_IDLE_TURNS = Long.MAX_VALUE;

    private final SimProcess process;
    private final Clock clock;
    private final Consumer<Throwable> onError;
    private final ReplicaStartListener observer;
    private final BooleanSupplier isOverloaded;
    private @Nullable SharedNodeWorkers shared;
    private List<Runnable> threads = List.of();

    SimulatedThreadPools(
            SimProcess process,
            Clock clock,
            Consumer<Throwable> onError,
            ReplicaStartListener observer,
            BooleanSupplier isOverloaded) {
        this.isOverloaded = isOverloaded;
        this.process = process;
        this.clock = clock;
        this.onError = onError;
        this.observer = observer;
    }

    @Override
    public void start(LogStore log, Runnable flush) {
        SharedNodeWorkers agents = new SharedNodeWorkers(log, flush, clock, onError);
        agents.simulateOverload(isOverloaded);
        shared = agents;
        threads = List.of(
                process.startAgent(agents.loops(), "", clock, NO_IDLE_TURNS, onError),
                process.startAgent(agents.storage(), "", clock, NO_IDLE_TURNS, onError),
                process.startAgent(log.housekeeping(), "", clock, HOUSEKEEPING_NANOS, onError));
    }

    @Override
    public World.Threads forGroup(String group, boolean reserved) {
        return new GroupThreads(group, process.world().threads());
    }

    @Override
    public <C, R extends @Nullable Object> StateMachine<C, R> observe(
            World.Replica replica, StateMachine<C, R> machine) {
        return observer.onMachine(replica, machine);
    }

    @Override
    public void close() {
        threads.forEach(Runnable::run);
    }

    private final class GroupThreads implements World.Threads {
        private final String group;
        private final World.Threads common;

        GroupThreads(String group, World.Threads common) {
            this.group = group;
            this.common = common;
        }

        @Override
        public AutoCloseable run(RaftNode node, NodeConfig config, Clock nodeClock, Consumer<Throwable> onNodeError) {
            SharedNodeWorkers.Node added = Objects.requireNonNull(shared).add(node, config, onNodeError);
            observer.onNode(group, node);
            List<Runnable> own = Stream.of(added.applier(), added.snapshotWriter(), added.entryReader())
                    .map(agent -> process.startAgent(agent, group, nodeClock, NO_IDLE_TURNS, onNodeError))
                    .toList();
            return () -> {
                node.close();
                own.forEach(Runnable::run);
                added.close();
            };
        }

        @Override
        public World.Worker worker(String name) {
            return common.worker(name);
        }

        @Override
        public void runToEnd(String name, Runnable task) {
            // Use a new thread, because the task may wait for other tasks. For example, stopping a host waits for its
            // replicas to stop.
            process.start(task);
        }

        @Override
        public void runDetached(Runnable task) {
            common.runDetached(task);
        }

        @Override
        public Executor dependents() {
            return common.dependents();
        }

        @Override
        public void await(CompletableFuture<?> future) throws InterruptedException {
            common.await(future);
        }

        @Override
        public void beforeWait(CompletableFuture<?> future) {
            common.beforeWait(future);
        }

        @Override
        public Heap heap() {
            return common.heap();
        }
    }
}
