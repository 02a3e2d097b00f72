package dev.coracle.testkit;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.sim.SimDisk;
import dev.coracle.store.Store;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.store.internal.member.HostedStoreService;
import dev.coracle.store.internal.wire.Wire;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of {@link RaftHost}s that runs the application's {@link GroupType}s in simulated time. It is the
 * multi-group counterpart of {@link SimulatedCluster}. Hosts are numbered from 0. Time passes only in {@link #run} and
 * {@link #runUntil}, and while the calling thread waits for a response.
 *
 * <p>After each event, each group is checked for the same safety properties as a {@code SimulatedCluster}, and an
 * {@link AssertionError} is thrown if a check fails. Use an instance from one thread at a time.
 */
public final class SimulatedHosts implements AutoCloseable {
    private final SimulationEnvironment processes;
    private final MultiGroupCluster cluster;
    private final int founders;

    /**
     * Creates a simulated cluster with the given number of initial hosts. The hosts do not run until they are
     * {@linkplain #start started}.
     *
     * @param count the number of initial hosts, from 1 to 9
     * @param settings customizes each host's builder, but must not declare groups; durations are in simulated time
     */
    public SimulatedHosts(long seed, int count, Consumer<RaftHostBuilder> settings) {
        if (count < 1 || count > 9) {
            throw new IllegalArgumentException("count: " + count + " must be from 1 to 9");
        }
        founders = count;
        processes = new SimulationEnvironment(seed);
        cluster = new MultiGroupCluster(processes, (host, builder) -> settings.accept(builder));
        for (int i = 0; i < count; i++) {
            processes.addHost();
        }
    }

    /**
     * Declares a group on all hosts that start from now on. The safety checks use the given codecs to compare commands
     * and results.
     */
    public <C, R extends @Nullable Object> SimulatedHosts group(
            String name, GroupType<C, R, ?> type, Codec<C> commands, Codec<R> results) {
        return declare(name, type, 0, commands, results);
    }

    /**
     * Declares a set of shards on all hosts that start from now on. The safety checks use the given codecs to compare
     * commands and results.
     */
    public <C, R extends @Nullable Object> SimulatedHosts shards(
            String name, GroupType<C, R, ?> type, int count, Codec<C> commands, Codec<R> results) {
        if (count < 1) {
            throw new IllegalArgumentException("count: " + count + " must be greater than 0");
        }
        return declare(name, type, count, commands, results);
    }

    /**
     * Declares the store's group on all hosts that start from now on, so that {@link #openStore} can open the store.
     */
    public SimulatedHosts store() {
        return group(Store.GROUP, HostedStoreService.TYPE, Wire.REQUESTS, Wire.REPLIES);
    }

    /**
     * Opens the store on a host, as {@link Store.Builder#on} does, but in simulated time.
     *
     * @throws IllegalStateException if the host does not run
     */
    public Store openStore(int host) {
        RaftHost started = host(host);
        if (started == null) {
            throw new IllegalStateException("host: " + host + " must have finished starting" + cluster);
        }
        return StoreAccess.inWorld(Store.builder(), processes.process(host).world())
                .on(started);
    }

    private <C, R extends @Nullable Object> SimulatedHosts declare(
            String name, GroupType<C, R, ?> type, int shards, Codec<C> commands, Codec<R> results) {
        MultiGroupCluster.groupNames(name, shards).forEach(group -> cluster.newGroup(group, commands, results));
        cluster.declare(name, shards, host -> type);
        return this;
    }

    /** Adds a host that joins the cluster when it is started, and returns the host's number. */
    public int addHost() {
        return processes.addHost();
    }

    /**
     * Starts or restarts a host, without waiting for it. {@link #host} returns the host once it has finished starting.
     */
    public void start(int host) {
        if (host < founders) {
            cluster.startFirst(host, founders);
        } else {
            cluster.startJoining(host, IntStream.range(0, host).boxed().toList(), 0);
        }
    }

    /** Returns the host with the given number, or null if it is not running or has not finished starting. */
    public @Nullable RaftHost host(int host) {
        return cluster.host(host);
    }

    /** Returns the exception from the latest attempt to start a host, or null if that attempt did not fail. */
    public @Nullable Throwable startFailure(int host) {
        return cluster.startFailure(host);
    }

    /** Returns the number of the host that leads a group or shard in the highest term, or -1 if none does. */
    public int leader(String group) {
        return cluster.group(group).leader();
    }

    /** Cuts a host's power. A random part of the writes that its disk has not synced is lost. */
    public void crash(int host) {
        processes.crash(host);
    }

    /** Kills a host's process. Unsynced writes survive. */
    public void kill(int host) {
        processes.kill(host);
    }

    /** Pauses all threads of a host for a time. */
    public void pause(int host, Duration time) {
        processes.pause(host, time);
    }

    /** Cuts all links between a host and the others, in both directions. */
    public void isolate(int host) {
        processes.isolate(host);
    }

    /** Repairs all links that were cut. */
    public void mend() {
        processes.mend();
    }

    /** Lets the given amount of simulated time pass. */
    public void run(Duration time) {
        processes.run(time);
    }

    /** Lets simulated time pass until a condition holds or {@code atMost} has passed. Returns whether the condition holds. */
    public boolean runUntil(BooleanSupplier condition, Duration atMost) {
        return processes.runUntil(condition, atMost);
    }

    SimulationEnvironment processes() {
        return processes;
    }

    SimDisk disk(int host) {
        return processes.host(host).disk();
    }

    /** Kills all simulated processes, and deletes the temporary directories of disk state machines. */
    @Override
    public void close() {
        cluster.close();
    }

    /** Describes the state of each host and each replica, one per line. */
    @Override
    public String toString() {
        return cluster.toString();
    }
}
