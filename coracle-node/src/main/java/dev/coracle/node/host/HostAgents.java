package dev.coracle.node.host;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.internal.apply.Applier;
import dev.coracle.node.internal.loop.Loop;
import dev.coracle.node.internal.pool.AgentPool;
import dev.coracle.node.internal.pool.AgentPool.Handle;
import dev.coracle.node.internal.pool.Rounds;
import dev.coracle.node.internal.pool.SharedWrites;
import dev.coracle.node.internal.pool.SnapshotPermits;
import dev.coracle.node.internal.snapshot.SnapshotWriter;
import dev.coracle.node.internal.storage.EntryReader;
import dev.coracle.node.internal.storage.StorageWriter;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The two workers that run the event loops and the storage writers of all nodes on a host. They have no threads of
 * their own: {@link HostPools} gives each a thread, and a simulation calls them directly. Neither needs to run unless
 * it is woken or its {@link Agent#restNanos} have passed.
 */
public final class HostAgents {
    private final Clock clock;
    private final Rounds loops;
    private final SharedWrites writes;
    private final SnapshotPermits permits = new SnapshotPermits();
    private BooleanSupplier isOverloaded;

    /**
     * Creates the workers. The caller must run them, and also the log's housekeeping.
     *
     * @param log the shared log, whose {@code sync} makes the writes of all nodes durable
     * @param flush sends the messages of all nodes, after each round of their event loops
     * @param onError receives the exception of a failed sync or flush
     */
    public HostAgents(LogStore log, Runnable flush, Clock clock, Consumer<Throwable> onError) {
        this.clock = clock;
        loops = new Rounds("loop", clock, true, () -> endRound(flush), onError);
        writes = new SharedWrites(log, loops, clock, onError);
        isOverloaded = loops::isOverloaded;
    }

    /**
     * Sets the condition under which nodes that are added later count as overloaded. A simulation needs this, because
     * its rounds take no time.
     */
    public void simulateOverload(BooleanSupplier condition) {
        isOverloaded = condition;
    }

    private void endRound(Runnable flush) {
        writes.agent().dispatchReady();
        flush.run();
    }

    /** Returns the agent that runs every ready event loop, and then flushes once. It never blocks. */
    public Agent loops() {
        return loops;
    }

    /** Tells whether the calling thread is running event loops, and will flush afterwards. */
    boolean isInRoundOfLoops() {
        return loops.isBeforeAction();
    }

    /** Returns the agent that runs every ready storage writer, around one sync. */
    public Agent storage() {
        return writes.agent();
    }

    /**
     * Starts to run a node's event loop and storage writer. The caller runs the three agents of the result.
     *
     * @param onError receives what an agent throws past the node
     */
    public Node add(RaftNode node, NodeConfig config, Consumer<Throwable> onError) {
        return new Node(node, config, onError);
    }

    /** One node on the host. Its workers do not need to be run while they are idle. */
    public final class Node {
        final Applier applier;
        final SnapshotWriter snapshotWriter;

        private final Loop loop;
        private final List<Agent> agents;
        private final Agent limitedSnapshotWriter;
        private final Handle loopHandle;
        private final Handle writerHandle;

        private Node(RaftNode node, NodeConfig config, Consumer<Throwable> onError) {
            agents = node.agents();
            applier = find(Applier.class);
            snapshotWriter = find(SnapshotWriter.class);
            limitedSnapshotWriter = permits.limit(snapshotWriter);
            loop = find(Loop.class);
            loop.shareThread(isOverloaded);
            long maxSleepNanos = loop.restsUntilTick() ? AgentPool.FOREVER_NANOS : Math.max(1, config.tickNanos() / 2);
            loopHandle = loops.addWithHelp(loop, maxSleepNanos, onError);
            writerHandle = writes.add(find(StorageWriter.class), loopHandle, onError);
        }

        private <T> T find(Class<T> type) {
            return type.cast(
                    agents.stream().filter(type::isInstance).findFirst().orElseThrow());
        }

        /** Returns the agent that runs the state machine. */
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

        /** Returns the agent that reads old entries. */
        public Agent entryReader() {
            return find(EntryReader.class);
        }

        /**
         * Stops scheduling a closed node, and lets its workers clean up on the calling thread. Waits for a round that
         * is in progress. The caller must have stopped running the node's other workers.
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
         * Closes the state machine's pinned snapshots that were never written. Call this after {@link #leaveRounds}. It
         * may block.
         */
        void closeViews() {
            loop.closeViews();
            if (!snapshotWriter.isAbandoned()) {
                snapshotWriter.doWork(clock.nanoTime());
            }
        }
    }
}
