package dev.coracle.internal.foundation.world;

import dev.coracle.ClusterKind;
import dev.coracle.Heap;
import dev.coracle.RaftBuilder;
import dev.coracle.StateMachine;
import dev.coracle.codec.Dialect;
import dev.coracle.node.Clock;
import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.SnapshotStore;
import dev.coracle.raft.RandomSource;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The runtime environment of a member: its clock, disk, network, random numbers and threads. {@link #real} returns the
 * production environment, and a simulation supplies its own. For Coracle's own modules; applications do not need this
 * type.
 *
 * @param clock the member's source of time
 * @param disk the member's file system
 * @param random the source of the member's identity and election timeouts, which is used by one thread at a time
 * @param threads runs the member's work
 * @param networks connects the member to others
 * @hidden
 */
public record World(Clock clock, Disk disk, RandomGenerator random, Threads threads, Networks networks) {
    /**
     * The kind of tasks that a {@link Worker} runs. A host chooses the worker's thread pool by its purpose.
     *
     * @hidden
     */
    public enum Purpose {
        /** Tasks that may block on disk I/O. This is the default purpose of a worker. */
        BLOCKING,

        /** Short timer tasks that must run on time even while state machines or listeners block. */
        TIMERS,

        /** Calls to the application's listeners, which may block indefinitely. */
        LISTENERS
    }

    /**
     * Provides the threads and executors that run a member's work. For Coracle's own modules; applications do not need
     * this interface.
     *
     * @hidden
     */
    public interface Threads {
        /**
         * Starts running the event loops (agents) of the given Raft node.
         *
         * @param onError receives any exception that an event loop throws and the node does not handle
         * @return a handle whose {@code close} method stops the event loops and waits for them to finish
         */
        AutoCloseable run(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError);

        /** Creates a worker that runs short tasks sequentially. The tasks may block on disk I/O. */
        Worker worker(String name);

        /**
         * Creates a worker that runs tasks sequentially, and passes their exceptions to {@code onError}. The default
         * implementation ignores {@code onError}. It is meant for simulations, in which any exception fails the whole
         * run.
         */
        default Worker worker(String name, Consumer<Throwable> onError) {
            return worker(name);
        }

        /**
         * Returns a thread provider like this one, except that the workers it creates run on the thread pool for the
         * given kind of task. The default implementation ignores the purpose.
         */
        default Threads forPurpose(Purpose purpose) {
            return this;
        }

        /**
         * Runs a long task, such as the member's shutdown. The task may block until the member's other threads have
         * finished.
         */
        void runToEnd(String name, Runnable task);

        /**
         * Starts a background task, such as a scheduled backup, and returns without waiting for it. The task may wait
         * for requests or block forever, so it needs its own thread, which must not keep the JVM alive. The default
         * implementation submits the task to {@link #taskHandlers}.
         */
        default void runDetached(Runnable task) {
            taskHandlers().execute(task);
        }

        /**
         * Returns the executor for the callbacks of futures. Raft threads submit to it, so it must neither block nor
         * run a task on the calling thread.
         */
        Executor dependents();

        /**
         * Returns the executor that runs the application's codecs for requests and responses. The executor must neither
         * block nor run a task on the calling thread.
         *
         * <p>By default, codecs run on the threads that are {@link #reserved} for Coracle's own callbacks. They
         * therefore keep running even if the application's callbacks block all other threads.
         */
        default Executor codecs() {
            return reserved().dependents();
        }

        /**
         * Returns the executor that runs a topic's event publisher. The submitted tasks may block, but the executor
         * itself must neither block nor run a task on the calling thread. The default, meant for simulations, is the
         * callback executor {@link #dependents}.
         */
        default Executor publishers(String topic) {
            return dependents();
        }

        /**
         * Returns the executor that runs the background tasks that entities ({@code coracle-entities}) have started.
         * The submitted tasks may block forever, so each needs a thread of its own. The default, meant for simulations,
         * is the callback executor {@link #dependents}.
         */
        default Executor taskHandlers() {
            return dependents();
        }

        /**
         * Returns a thread provider like this one, but with a separate executor for the callbacks of futures
         * ({@link #dependents}). Modules such as the key-value store use it so that slow application callbacks cannot
         * delay them. The default implementation, meant for simulations, returns this instance.
         */
        default Threads reserved() {
            return this;
        }

        /**
         * Blocks until the given future is complete. Called by the thread that starts or closes a member.
         *
         * @throws InterruptedException if the thread is interrupted while waiting
         */
        void await(CompletableFuture<?> future) throws InterruptedException;

        /**
         * Called before an application thread blocks on a request's future. A simulation advances its time here until
         * the future is complete.
         */
        default void beforeWait(CompletableFuture<?> future) {}

        /**
         * Returns the size and layout of the JVM heap. The default is {@link Heap#UNKNOWN}, so that a simulation does
         * not depend on the JVM that runs it.
         */
        default Heap heap() {
            return Heap.UNKNOWN;
        }

        /**
         * Returns the number of bytes on the {@link #heap} that have survived garbage collection, or 0 if it is
         * unknown.
         */
        default long liveHeapBytes() {
            return 0;
        }

        /**
         * Returns the number of bytes of the {@link #heap} that can safely be filled with live objects, or 0 if it is
         * unknown.
         */
        default long usableHeapBytes() {
            return heap().maxBytes();
        }

        /**
         * Returns the number of bytes of the {@link #heap} that are in use, including garbage, or 0 if it is unknown.
         * This method must be cheap.
         */
        default long usedHeapBytes() {
            return liveHeapBytes();
        }

        /**
         * Requests a full garbage collection, so that {@link #liveHeapBytes} is accurate. This may pause the process.
         */
        default void collectGarbage() {}

        /**
         * Creates the thread pools that all groups of a host share.
         *
         * @param name a name to include in the thread names
         * @param onError receives a failure that must stop the host, such as a failure of the shared log; it must not
         *     block
         * @throws UnsupportedOperationException in the default implementation
         */
        default Pools share(String name, Clock clock, Consumer<Throwable> onError) {
            throw new UnsupportedOperationException(getClass().getName() + " cannot run a host: implement share");
        }
    }

    /**
     * Identifies a replica on a host, as recorded in the cluster's catalog of groups. For Coracle's own modules;
     * applications do not need this type.
     *
     * @param group the group's name
     * @param groupId the ID under which the group is {@linkplain Network#attach attached} to the network
     * @param clusterId the group's own cluster ID
     * @param memberId the replica's member ID in the group
     * @param key identifies the replica's log and directory on this host
     * @param firstMembers the IDs of the group's initial members
     * @hidden
     */
    public record Replica(
            String group, long groupId, long clusterId, long memberId, long key, List<Long> firstMembers) {}

    /**
     * The thread pools that all groups of a host share. For Coracle's own modules; applications do not need this
     * interface.
     *
     * @hidden
     */
    public interface Pools extends AutoCloseable {
        /**
         * Returns the thread provider for one group. The provider's workers can be used immediately. Do not call
         * {@link Threads#run} on it before calling {@link #start} on these pools.
         *
         * @param group the group's name
         * @param reserved true to give the group a dedicated thread for applying commands, and further threads that
         *     other groups cannot use up
         */
        Threads forGroup(String group, boolean reserved);

        /**
         * Lets a simulation wrap the state machine of a starting replica, as
         * {@link RaftBuilder#start(World, StateMachine)} does for a standalone member. This method is not called for
         * the root group, which stores the list of groups.
         *
         * @return the state machine to which the replica applies commands; by default the given one
         */
        default <C, R extends @Nullable Object> StateMachine<C, R> observe(
                Replica replica, StateMachine<C, R> machine) {
            return machine;
        }

        /**
         * Returns the executor for syncing many files to disk in parallel, during maintenance of the log that all
         * groups share. The default implementation, meant for simulations, runs tasks on the calling thread.
         */
        default Executor diskHelpers() {
            return Runnable::run;
        }

        /**
         * Starts the threads that write and maintain the shared log. Called once.
         *
         * @param log the shared log, whose {@code sync} makes the writes of all groups durable
         * @param flush sends the queued messages of all groups. It runs after each round of their event loops, and must
         *     not block
         */
        void start(LogStore log, Runnable flush);

        /**
         * Stops using the log and the network. Called after all replicas have stopped, and before the log is closed.
         * Workers and callbacks continue to run, and their threads exit when they are idle.
         */
        @Override
        void close();
    }

    /**
     * An executor that runs tasks sequentially, immediately or after a delay. For Coracle's own modules; applications
     * do not need this interface.
     *
     * @hidden
     */
    public interface Worker extends AutoCloseable {
        /** Runs a task as soon as possible. The task is dropped if this worker has been closed. */
        void execute(Runnable task);

        /** Runs a task after the given delay. The task is dropped if this worker has been closed by then. */
        void schedule(Runnable task, long delayNanos);

        /**
         * Runs a task periodically until this worker is closed, even if the task throws. The production implementation
         * allocates no memory to reschedule the task, so the task keeps running even after an {@code OutOfMemoryError}.
         *
         * @param periodNanos the period in nanoseconds, greater than 0
         */
        default void repeat(Runnable task, long periodNanos) {
            schedule(
                    () -> {
                        repeat(task, periodNanos);
                        task.run();
                    },
                    periodNanos);
        }

        /** Closes this worker. A task that is already running is allowed to finish. */
        @Override
        void close();
    }

    /**
     * The parameters for opening a member's network endpoint. For Coracle's own modules; applications do not need this
     * type.
     *
     * @param id the member's ID
     * @param clusterId the ID of the member's cluster
     * @param incarnation the unique ID of the member's data directory
     * @param dialect the cluster's wire protocol
     * @param listenAddress the {@code host:port} address to listen on
     * @param snapshots the store from which snapshots are sent, and into which they are received
     * @param maxSnapshotTransfers the maximum number of concurrent snapshot transfers in each direction
     * @param snapshotBytesPerSecond the bandwidth limit for snapshots in each direction, or 0 for no limit
     * @param random the source of jitter for retry backoff
     * @param admission decides which peers may connect
     * @param listener is notified of refused connections
     * @param callHandler handles incoming requests
     * @param raftServiceHandler handles requests from nodes of the Rust framework raftify, or null if they are not
     *     served
     * @param serverCredentials the TLS credentials for incoming connections, or null
     * @param channelCredentials the TLS credentials for outgoing connections, or null
     * @hidden
     */
    public record Binding(
            long id,
            long clusterId,
            long incarnation,
            Dialect dialect,
            String listenAddress,
            SnapshotStore snapshots,
            int maxSnapshotTransfers,
            long snapshotBytesPerSecond,
            RandomSource random,
            Admission admission,
            TransportListener listener,
            CallHandler callHandler,
            @Nullable RaftServiceHandler raftServiceHandler,
            @Nullable TlsCredentials serverCredentials,
            @Nullable TlsCredentials channelCredentials) {}

    /**
     * A factory for the network endpoints of members and clients. For Coracle's own modules; applications do not need
     * this interface.
     *
     * @hidden
     */
    public interface Networks {
        /**
         * Opens a member's listening port. Requests are served immediately, and Raft messages are accepted once the
         * transport has been started.
         */
        Network bind(Binding binding) throws IOException;

        /**
         * Opens a host's listening port, like {@link #bind}, and returns the endpoint of the host's root group, which
         * stores the list of groups. Further groups can be {@linkplain Network#attach attached} to that endpoint. The
         * host's ID must be below 2^32. Hosts and standalone members reject each other's connections.
         *
         * @throws UnsupportedOperationException in the default implementation
         */
        default Network bindHost(Binding binding) throws IOException {
            throw new UnsupportedOperationException(
                    "world: its networks cannot carry a RaftHost; implement World.Networks.bindHost");
        }

        /**
         * Creates an endpoint that sends requests as a client, without a member ID.
         *
         * @param credentials the TLS credentials, or null for unencrypted connections
         */
        Caller caller(@Nullable TlsCredentials credentials);

        /**
         * Creates a client endpoint like {@link #caller(TlsCredentials)}, but for one kind of cluster. Clusters of
         * any other kind refuse its requests. The default implementation ignores the kind.
         *
         * @param clusterKind the string form of a {@link ClusterKind}
         */
        default Caller caller(@Nullable TlsCredentials credentials, String clusterKind) {
            return caller(credentials);
        }
    }

    /**
     * Returns the production environment, with the system clock, file system, network and threads. Its threads run
     * application code with the caller's context class loader.
     */
    public static World real() {
        return new World(
                new SystemClockSource(),
                new FileDisk(),
                new SecureRandom(),
                new PlatformThreadWorkerFactory(),
                new TcpNetworkFactory());
    }

    /** Returns the wall-clock time in milliseconds since the epoch. Consensus does not depend on this time. */
    public long timeMillis() {
        return clock.timeMillis();
    }
}
