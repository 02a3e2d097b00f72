package dev.coracle.node.host;

import static dev.coracle.node.internal.pool.WorkerScheduler.FOREVER_NANOS;

import dev.coracle.node.Agent;
import dev.coracle.node.AgentRunner;
import dev.coracle.node.Clock;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.internal.base.ApplicationCodeWorker;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.pool.ElasticWorkerPool;
import dev.coracle.node.internal.pool.WorkerScheduler.Handle;
import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.raft.Check;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that all Raft nodes in one process (a host) share. One thread runs all event loops, and one runs all
 * storage writers. Each {@link Kind} of potentially blocking work has its own thread pool, which grows on demand. This
 * class is thread-safe.
 */
public final class SharedThreadPools implements AutoCloseable {
    /**
     * The kinds of work that have their own thread pool. Separate pools let work of one kind wait for work of another
     * without deadlock.
     */
    public enum Kind {
        /**
         * The pool for state machines, listeners and codecs. It can grow large, because the state machines of many Raft
         * groups may block concurrently, for example on one database.
         */
        APPLY(Math.min(8, Runtime.getRuntime().availableProcessors()), MAX_THREADS),
        /**
         * The pool for slow work: writing snapshots, reading old entries, parallel file writes for log compaction,
         * background workers, and stopping replicas.
         */
        SLOW(3, MAX_THREADS),
        /**
         * The pool for work that must continue even if all application state machines block: timers, log maintenance,
         * and the host's internal Raft groups.
         */
        RESERVED(2, 64),
        /**
         * The pool that runs codecs and command validation for Raft groups that have a dedicated apply thread. On the
         * {@code APPLY} pool, other groups' state machines could delay this work. On the {@code RESERVED} pool, this
         * work could delay timers.
         */
        CODEC(2, MAX_THREADS),

        /** The pool that runs the callbacks of futures. */
        CALLBACK(2, 256);

        private final int baseThreads;
        private final int maxThreads;

        Kind(int baseThreads, int maxThreads) {
            this.baseThreads = baseThreads;
            this.maxThreads = maxThreads;
        }
    }

    /**
     * The maximum size of a pool that runs state machines. It is enough for each of 256 groups to block three threads.
     */
    private static final int MAX_THREADS = 776;

    /** How long stopping a node waits for its state machine to return. */
    private static final long CLOSE_TIMEOUT_NANOS = 5_000_000_000L;

    /**
     * The maximum interval between two runs of the log's background maintenance, which includes measuring the free disk
     * space.
     */
    private static final long HOUSEKEEPING_NANOS = 1_000_000_000;

    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    private final String name;
    private final Clock clock;
    private final Consumer<Throwable> onError;
    private final Map<Kind, ElasticWorkerPool> pools = new EnumMap<>(Kind.class);

    // These fields are set by start(), and guarded by this.
    private @Nullable SharedNodeWorkers agents;
    private @Nullable AgentRunner loops;
    private @Nullable AgentRunner storage;
    private @Nullable Handle housekeeping;
    private boolean closed;

    /**
     * Creates the pools, which start their threads when they need them.
     *
     * @param name part of the threads' names
     * @param onError receives a failure that must stop the host; it must not block
     */
    public SharedThreadPools(String name, Clock clock, Consumer<Throwable> onError) {
        this.name = name;
        this.clock = clock;
        this.onError = onError;
        for (Kind kind : Kind.values()) {
            String threads = threadName(kind.name().toLowerCase(Locale.ROOT));
            pools.put(
                    kind,
                    new ElasticWorkerPool(
                            DaemonThreadFactory.named(threads), clock, kind.baseThreads, kind.maxThreads));
        }
    }

    private String threadName(String work) {
        return "coracle-" + work + "-" + name;
    }

    private ElasticWorkerPool pool(Kind kind) {
        return Objects.requireNonNull(pools.get(kind));
    }

    /**
     * Starts the shared event loop thread, the shared storage thread, and the log's background maintenance. Call this
     * only once.
     */
    public synchronized void start(LogStore log, Runnable flush) {
        Check.that(agents == null && !closed, "the pools were started or closed before");
        ElasticWorkerPool appliers = pool(Kind.APPLY);
        Runnable endOfRound = () -> {
            appliers.dispatchReady();
            flush.run();
        };
        SharedNodeWorkers created = new SharedNodeWorkers(log, endOfRound, clock, onError);
        appliers.dispatchLaterIf(created::isInRoundOfLoops);
        loops = AgentRunner.start(threadName("loop"), created.loops(), clock, FOREVER_NANOS, onError);
        storage = AgentRunner.start(threadName("storage"), created.storage(), clock, FOREVER_NANOS, onError);
        housekeeping = pool(Kind.RESERVED).add(log.housekeeping(), HOUSEKEEPING_NANOS, onError);
        agents = created;
    }

    /**
     * Schedules a worker on a thread pool. The worker runs whenever it is woken or its {@link Agent#restNanos} have
     * elapsed.
     *
     * @param onAgentError called if the worker throws an exception, after which the worker is not run again
     */
    public ScheduledAgent add(Kind kind, Agent agent, Consumer<Throwable> onAgentError) {
        return new ScheduledAgent(pool(kind), pool(kind).add(agent, FOREVER_NANOS, onAgentError));
    }

    /** An agent that runs on one of the pools. Its methods do not block. */
    public static final class ScheduledAgent {
        private final ElasticWorkerPool pool;
        private final Handle handle;

        private ScheduledAgent(ElasticWorkerPool pool, Handle handle) {
            this.pool = pool;
            this.handle = handle;
        }

        /** Tells the pool that the agent's {@link Agent#restNanos} have shrunk to this delay. */
        public void wakeAfter(long delayNanos) {
            pool.wakeAfter(handle, delayNanos);
        }

        /** Removes the agent after one final call of {@code doWork}. */
        public void finish() {
            handle.finish();
        }
    }

    /** Runs a task on a pool. */
    public void execute(Kind kind, Runnable task) {
        pool(kind).execute(task);
    }

    /**
     * Starts running a node's workers on the shared threads. This does not include the log's background maintenance,
     * which {@code start} runs once for all nodes.
     *
     * @param reserved whether the node must keep working even if other nodes block all shared threads. Such a node gets
     *     a dedicated apply thread, and uses {@link Kind#RESERVED} instead of {@link Kind#SLOW} for slow work
     * @return a handle whose {@code close} stops the node and waits for its workers. It stops waiting for a worker that
     *     is still inside the state machine after five seconds. Closing works even if all threads of the
     *     {@link Kind#SLOW} pool are busy.
     */
    public synchronized AutoCloseable run(
            RaftNode node, NodeConfig config, boolean reserved, Consumer<Throwable> onNodeError) {
        if (agents == null || closed) {
            throw new IllegalStateException("the host's pools are not running, so no node can start");
        }
        try {
            return new RunningNode(node, agents.add(node, config, onNodeError), reserved, onNodeError);
        } catch (RuntimeException | Error e) {
            // Close the node, because some of its workers may already be running.
            node.close();
            throw e;
        }
    }

    /**
     * Stops the shared threads that use the log and the network, and waits for them. All nodes must have stopped first.
     * Other workers and tasks keep running on the pools, whose threads exit when they become idle.
     */
    @Override
    public synchronized void close() {
        closed = true;
        if (housekeeping != null) {
            housekeeping.withdraw();
            housekeeping.awaitEnd();
        }
        if (storage != null) {
            storage.close();
        }
        if (loops != null) {
            loops.close();
        }
        pools.values().forEach(ElasticWorkerPool::close);
    }

    private final class RunningNode implements AutoCloseable {
        private final RaftNode node;
        private final SharedNodeWorkers.Node hosted;
        private final AtomicBoolean ended = new AtomicBoolean();
        private final Handle snapshotWriter;
        private final Handle entryReader;

        // The state machine runs either on its own thread (ownApplier) or on a shared pool (pooledApplier). The other
        // field is null.
        private final @Nullable AgentRunner ownApplier;
        private final @Nullable Handle pooledApplier;

        RunningNode(RaftNode node, SharedNodeWorkers.Node hosted, boolean reserved, Consumer<Throwable> onNodeError) {
            this.node = node;
            this.hosted = hosted;
            ElasticWorkerPool slow = pool(reserved ? Kind.RESERVED : Kind.SLOW);
            snapshotWriter = slow.add(hosted.snapshotWriter(), FOREVER_NANOS, onNodeError);
            entryReader = slow.add(hosted.entryReader(), FOREVER_NANOS, onNodeError);
            hosted.applier.onRealThread();
            ownApplier = reserved
                    ? AgentRunner.start(threadName("own-apply"), hosted.applier, clock, FOREVER_NANOS, onNodeError)
                    : null;
            pooledApplier = reserved ? null : pool(Kind.APPLY).add(hosted.applier, FOREVER_NANOS, onNodeError);
        }

        @Override
        public void close() {
            if (ended.getAndSet(true)) {
                return;
            }
            node.close();
            long deadlineNanos = clock.nanoTime() + CLOSE_TIMEOUT_NANOS;
            if (pooledApplier != null) {
                pooledApplier.finish();
            }
            entryReader.withdraw();
            snapshotWriter.withdraw();
            hosted.leaveRounds();
            awaitOrAbandon(snapshotWriter, hosted.snapshotWriter, deadlineNanos);
            if (pooledApplier != null) {
                awaitOrAbandon(pooledApplier, hosted.applier, deadlineNanos);
            }
            if (ownApplier != null) {
                ownApplier.close();
            }
            // Close any snapshots that the state machine has captured but that were never written. Do this on another
            // thread, because the state machine may hang in close(). Do not use the SLOW pool, because all its threads
            // may be busy stopping replicas.
            Handle views = pool(ownApplier == null ? Kind.APPLY : Kind.RESERVED).execute(hosted::closeViews);
            awaitOrAbandon(views, hosted.snapshotWriter, clock.nanoTime() + CLOSE_TIMEOUT_NANOS);
            entryReader.awaitEnd();
        }

        private void awaitOrAbandon(Handle handle, ApplicationCodeWorker agent, long deadlineNanos) {
            if (!agent.isAbandoned() && !handle.awaitEnd(deadlineNanos)) {
                agent.abandon();
                Thread thread = handle.runner();
                LOGGER.warn(
                        "the shutdown of node {} stopped waiting for its worker {}, which is at {}",
                        Long.toUnsignedString(node.id()),
                        agent.name(),
                        thread == null ? "the queue for a thread" : List.of(thread.getStackTrace()));
            }
        }
    }
}
