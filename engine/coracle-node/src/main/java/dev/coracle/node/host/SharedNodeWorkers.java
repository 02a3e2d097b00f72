package dev.coracle.node.host;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.internal.apply.StateMachineApplier;
import dev.coracle.node.internal.loop.RaftEventLoop;
import dev.coracle.node.internal.pool.GroupCommitCoordinator;
import dev.coracle.node.internal.pool.SingleThreadWorkerScheduler;
import dev.coracle.node.internal.pool.SnapshotConcurrencyLimiter;
import dev.coracle.node.internal.pool.WorkerScheduler;
import dev.coracle.node.internal.pool.WorkerScheduler.Handle;
import dev.coracle.node.internal.snapshot.SnapshotWriter;
import dev.coracle.node.internal.storage.EntryReader;
import dev.coracle.node.internal.storage.StorageWriter;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs the event loops and the storage writers of all Raft nodes in one process (a host). One worker runs all event
 * loops, and a second worker runs all storage writers. {@link SharedThreadPools} gives each of the two workers a thread,
 * whereas a simulation calls them directly. A worker needs to run only when it is woken or its {@link Agent#restNanos}
 * have elapsed.
 */
public final class SharedNodeWorkers {
    private final Clock clock;
    private final SingleThreadWorkerScheduler loops;
    private final GroupCommitCoordinator writes;
    private final SnapshotConcurrencyLimiter permits = new SnapshotConcurrencyLimiter();
    private BooleanSupplier isOverloaded;

    /**
     * Creates the workers. The caller must run them, and also the log's housekeeping.
     *
     * @param log the shared log, whose {@code sync} makes the writes of all nodes durable
     * @param flush sends the messages of all nodes, after each round of their event loops
     * @param onError receives the exception of a failed sync or flush
     */
    public SharedNodeWorkers(LogStore log, Runnable flush, Clock clock, Consumer<Throwable> onError) {
        this.clock = clock;
        loops = new SingleThreadWorkerScheduler("loop", clock, true, () -> endRound(flush), onError);
        writes = new GroupCommitCoordinator(log, loops, clock, onError);
        isOverloaded = loops::isOverloaded;
    }

    /**
     * Makes nodes that are added after this call use the given condition to decide whether their shared thread is
     * overloaded. A simulation needs this because overload is normally detected from elapsed time, and simulated work
     * takes no time.
     */
    public void simulateOverload(BooleanSupplier condition) {
        isOverloaded = condition;
    }

    private void endRound(Runnable flush) {
        writes.agent().dispatchReady();
        flush.run();
    }

    /**
     * Returns the non-blocking worker that runs each node's event loop that has work, and then flushes all outgoing
     * messages together.
     */
    public Agent loops() {
        return loops;
    }

    /**
     * Checks whether the calling thread is currently running the nodes' event loops, and will therefore flush their
     * outgoing messages afterward.
     */
    boolean isInRoundOfLoops() {
        return loops.isBeforeAction();
    }

    /**
     * Returns the worker that runs each node's storage writer that has work, and syncs the shared log once for all
     * their writes.
     */
    public Agent storage() {
        return writes.agent();
    }

    /**
     * Starts running a node's event loop and storage writer. The caller must run the node's other three workers, which
     * the result provides: the applier, the snapshot writer and the entry reader.
     *
     * @param onError receives any exception from a worker that the node itself does not handle
     */
    public Node add(RaftNode node, NodeConfig config, Consumer<Throwable> onError) {
        return new Node(node, config, onError);
    }

    /**
     * A Raft node whose event loop and storage writer share threads with the other nodes in this process. It provides
     * the node's remaining workers, which the caller must run whenever they have work.
     */
    public final class Node {
        final StateMachineApplier applier;
        final SnapshotWriter snapshotWriter;

        private final RaftEventLoop loop;
        private final List<Agent> agents;
        private final Agent limitedSnapshotWriter;
        private final Handle loopHandle;
        private final Handle writerHandle;

        private Node(RaftNode node, NodeConfig config, Consumer<Throwable> onError) {
            agents = node.agents();
            applier = find(StateMachineApplier.class);
            snapshotWriter = find(SnapshotWriter.class);
            limitedSnapshotWriter = permits.limit(snapshotWriter);
            loop = find(RaftEventLoop.class);
            loop.shareThread(isOverloaded);
            long maxSleepNanos =
                    loop.restsUntilTick() ? WorkerScheduler.FOREVER_NANOS : Math.max(1, config.tickNanos() / 2);
            loopHandle = loops.addWithHelp(loop, maxSleepNanos, onError);
            writerHandle = writes.add(find(StorageWriter.class), loopHandle, onError);
        }

        private <T> T find(Class<T> type) {
            return type.cast(
                    agents.stream().filter(type::isInstance).findFirst().orElseThrow());
        }

        /** Returns the worker that applies entries to this node's state machine. */
        public Agent applier() {
            return applier;
        }

        /**
         * Returns the worker that writes this node's snapshots. At most two nodes on a host write snapshots
         * concurrently.
         */
        public Agent snapshotWriter() {
            return limitedSnapshotWriter;
        }

        /** Returns the worker that reads uncached log entries from disk. */
        public Agent entryReader() {
            return find(EntryReader.class);
        }

        /**
         * Stops scheduling a closed node, and lets its workers clean up on the calling thread. If the node's event loop
         * or storage writer is currently running, this method waits for it. The caller must already have stopped
         * running the node's other workers.
         */
        public void close() {
            leaveRounds();
            closeViews();
            if (!applier.isAbandoned()) {
                applier.doWork(clock.nanoTime());
            }
        }

        /** Stops scheduling a closed node's event loop and storage writer, and fails its unfinished requests. */
        void leaveRounds() {
            loopHandle.withdraw();
            writerHandle.withdraw();
            loopHandle.awaitEnd();
            writerHandle.awaitEnd();
            loop.doWork(clock.nanoTime());
        }

        /**
         * Closes the point-in-time views of the state machine that are still waiting to be written as snapshots. Call
         * this after {@link #leaveRounds}. It may block.
         */
        void closeViews() {
            loop.closeViews();
            if (!snapshotWriter.isAbandoned()) {
                snapshotWriter.doWork(clock.nanoTime());
            }
        }
    }
}
