package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.world.GrpcNetworks;
import dev.coracle.internal.world.RealClock;
import dev.coracle.internal.world.RealThreads;
import dev.coracle.node.Clock;
import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.SnapshotStore;
import dev.coracle.raft.RandomSource;
import dev.coracle.transport.grpc.Admission;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.RaftServiceHandler;
import dev.coracle.transport.grpc.TransportListener;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Everything around a member that is not its own: time, disk, network, randomness and threads. {@link #real} has the
 * machine's; a simulation hands in its own, which is what this type is public for: applications never see it.
 *
 * @param clock the member's time
 * @param disk its files
 * @param random where its identity and its election timeouts come from; used by one thread at a time
 * @param threads where its work runs
 * @param networks how it reaches others
 */
public record World(Clock clock, Disk disk, RandomGenerator random, Threads threads, Networks networks) {
    /** Where work runs. */
    public interface Threads {
        /**
         * Runs a node's agents.
         *
         * @param onError hears of what an agent threw past the node
         * @return what ends them and waits for it
         */
        AutoCloseable run(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError);

        /** A worker for small things that may wait for the disk, one at a time. */
        Worker worker(String name);

        /**
         * A worker that passes what its tasks throw to {@code onError}. By default an ordinary one, as suits a simulation, which
         * fails in that case.
         */
        default Worker worker(String name, Consumer<Throwable> onError) {
            return worker(name);
        }

        /** Runs something that waits for the others to end. */
        void runToEnd(String name, Runnable task);

        /** Runs the callbacks of futures. The threads of a node call it, so it must not block or run a task directly. */
        Executor dependents();

        /**
         * Runs the application's codecs for requests and replies. These must go on however many callbacks block, so by default
         * this is the executor of {@link #reserved}. It must not block or run a task directly.
         */
        default Executor codecs() {
            return reserved().dependents();
        }

        /**
         * Runs the publisher of one topic, which may block. It must not block or run a task directly. By default this is {@link
         * #dependents}, as suits a simulation.
         */
        default Executor publishers(String topic) {
            return dependents();
        }

        /**
         * The same threads, but with {@link #dependents} that the application's callbacks do not share. For the member or
         * client of a library, such as the store, whose own steps must not wait for those. By default these threads, as suits
         * a simulation.
         */
        default Threads reserved() {
            return this;
        }

        /**
         * Waits until a future is done, for a start or an end. Called by the thread that starts or closes a member.
         *
         * @throws InterruptedException if the thread is not to wait any longer
         */
        void await(CompletableFuture<?> future) throws InterruptedException;

        /**
         * Called by a thread of the application that is about to wait until a request is answered. In a simulation, time
         * passes only in here: the future is done afterwards.
         */
        default void beforeWait(CompletableFuture<?> future) {}

        /** The heap on which the work runs. Unknown by default, so that no simulation depends on its process. */
        default Heap heap() {
            return Heap.UNKNOWN;
        }

        /** How many bytes of the {@link #heap} have outlived garbage collections; 0 if that is not known. */
        default long liveHeapBytes() {
            return 0;
        }

        /** How many bytes of the {@link #heap} the collector can surely fill with live objects; 0 if that is not known. */
        default long usableHeapBytes() {
            return heap().maxBytes();
        }

        /** How many bytes of the {@link #heap} are in use now, including garbage; 0 if that is not known. Must be cheap. */
        default long usedHeapBytes() {
            return liveHeapBytes();
        }

        /** Collects all garbage if it can, so that {@link #liveHeapBytes} is exact. May pause the process. */
        default void collectGarbage() {}

        /**
         * Creates the pools on which all groups of a host run.
         *
         * @param name part of the threads' names
         * @param onError receives a failure that must stop the host, such as that of the shared log; it must not block
         * @throws UnsupportedOperationException by default
         */
        default Pools share(String name, Clock clock, Consumer<Throwable> onError) {
            throw new UnsupportedOperationException(getClass().getName() + " cannot run a host: implement share");
        }
    }

    /**
     * A hosted replica as the catalogue of groups lists it.
     *
     * @param group the group's name
     * @param groupId the id with which it is {@linkplain Network#attach attached}
     * @param clusterId the group's own cluster id
     * @param memberId the replica's id in the group
     * @param key names its log and its directory on this host
     * @param firstMembers the ids of the members that founded the group
     */
    public record Replica(
            String group, long groupId, long clusterId, long memberId, long key, List<Long> firstMembers) {}

    /** The few threads on which the groups of a host run. */
    public interface Pools extends AutoCloseable {
        /**
         * Returns the threads for one group. Their workers can be used at once, and {@link Threads#run} after {@link #start}.
         *
         * @param group the group's name
         * @param reserved whether the group gets an applier of its own, and threads that other groups cannot use up
         */
        Threads forGroup(String group, boolean reserved);

        /**
         * Called with the new state machine whenever a replica starts, except the root group's. Returns what the replica applies
         * its commands to, as the observer of {@link RaftBuilder#start(World, StateMachine)}; by default the machine itself.
         */
        default <C, R extends @Nullable Object> StateMachine<C, R> observe(
                Replica replica, StateMachine<C, R> machine) {
            return machine;
        }

        /**
         * Runs tasks that help the log's housekeeping to sync many files at once. By default they run on the calling thread, as
         * suits a simulation.
         */
        default Executor diskHelpers() {
            return Runnable::run;
        }

        /**
         * Starts to write the shared log, and to run its housekeeping. Called once.
         *
         * @param log its {@code sync} makes the writes of all groups durable
         * @param flush sends the messages of all groups; it runs after each round of their event loops, and must not block
         */
        void start(LogStore log, Runnable flush);

        /**
         * Stops using the log and the network. Called after all nodes have stopped, and before the log is closed. Workers and
         * callbacks still run, and their threads end when they are idle.
         */
        @Override
        void close();
    }

    /** Does one thing after the other. */
    public interface Worker extends AutoCloseable {
        /** Does something soon. Nothing is done after the end. */
        void execute(Runnable task);

        /** Does something after a while. Nothing is done after the end. */
        void schedule(Runnable task, long delayNanos);

        /**
         * Does something after each period until the end, whatever it throws. The machine's workers need no memory for that,
         * so the task runs again after a full heap.
         *
         * @param periodNanos greater than 0
         */
        default void repeat(Runnable task, long periodNanos) {
            schedule(
                    () -> {
                        repeat(task, periodNanos);
                        task.run();
                    },
                    periodNanos);
        }

        /** Ends; what is under way is finished. */
        @Override
        void close();
    }

    /**
     * A member as its network sees it.
     *
     * @param id its id
     * @param clusterId its cluster
     * @param incarnation the identity of its directory
     * @param dialect its cluster's, by which the members speak to each other
     * @param listenAddress where it listens, {@code host:port}
     * @param snapshots what it sends from and receives into
     * @param maxSnapshotTransfers how many snapshots may be on their way at once, in each direction
     * @param snapshotBytesPerSecond how many bytes of snapshots may pass in a second, in each direction; 0 for no limit
     * @param random randomness for the waits between attempts
     * @param admission who may talk to it
     * @param listener hears of refusals
     * @param callHandler answers requests
     * @param raftServiceHandler answers raftify's requests; null if they are not served
     * @param serverCredentials TLS for those who call, or null
     * @param channelCredentials TLS for those who are called, or null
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
            @Nullable ServerCredentials serverCredentials,
            @Nullable ChannelCredentials channelCredentials) {}

    /** What binds and calls. */
    public interface Networks {
        /** Opens the port. Requests are answered from now on, messages are taken once the transport was started. */
        Network bind(Binding binding) throws IOException;

        /**
         * Like {@link #bind}, for the root group of a host, whose id is below 2^32. Further groups can be {@linkplain
         * Network#attach attached} to the result. Hosts and single members refuse each other.
         *
         * @throws UnsupportedOperationException by default
         */
        default Network bindHost(Binding binding) throws IOException {
            throw new UnsupportedOperationException(
                    "world: its networks cannot carry a RaftHost; implement World.Networks.bindHost");
        }

        /** Calls in nobody's name. */
        Caller caller(@Nullable ChannelCredentials credentials);

        /**
         * Like {@link #caller(ChannelCredentials)}, for calls that clusters of another kind must refuse. The default
         * implementation ignores the kind.
         *
         * @param clusterKind the text of a {@link ClusterKind}
         */
        default Caller caller(@Nullable ChannelCredentials credentials, String clusterKind) {
            return caller(credentials);
        }
    }

    /** The machine's. Its threads run the application's code with the caller's context class loader. */
    public static World real() {
        return new World(new RealClock(), new FileDisk(), new SecureRandom(), new RealThreads(), new GrpcNetworks());
    }

    /** The calendar's time in milliseconds since 1970. Consensus does not depend on it. */
    public long timeMillis() {
        return clock.timeMillis();
    }
}
