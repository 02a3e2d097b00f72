package dev.coracle.testkit;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A cluster whose members run in simulated time, each on its own simulated machine (host). Hosts are numbered from 0.
 * Time passes only in {@link #run} and similar methods. A run is deterministic: it depends only on the seed and on the
 * calls made to this object.
 *
 * <p>After each event the cluster checks that a term has at most one leader, that members remember their votes and
 * entries, that terms, commit indexes and applied indexes never decrease, and that all members apply the same commands.
 * {@link #run} throws an {@link AssertionError} if a check fails.
 *
 * <p>A {@link DiskStateMachine} gets real temporary directories, which {@link #close} removes. The state machine is
 * closed when its process ends.
 *
 * <p>Use an instance from one thread at a time. When that thread waits for a member's response, for example in
 * {@code join}, simulated time passes until the response arrives. If two threads use the instance concurrently, both
 * get an {@link IllegalStateException}.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 */
public final class SimulatedCluster<C, R extends @Nullable Object> implements AutoCloseable {
    /**
     * The default length of a tick, the unit in which members measure Raft's timeouts. An election timeout is ten
     * ticks.
     */
    public static final Duration TICK = SimulationTimeouts.TICK;

    private final SingleGroupCluster<C, R> cluster;
    private final SimulationEnvironment processes;

    /**
     * Creates a cluster that has no hosts yet.
     *
     * @param machines creates an empty state machine each time that a member starts
     * @param settings changes the configuration of each member; durations in it are simulated time
     */
    public SimulatedCluster(
            long seed,
            Supplier<? extends StateMachine<C, R>> machines,
            Codec<C> commands,
            Codec<R> results,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        this(new SingleGroupCluster<>(
                new SimulationEnvironment(seed), commands, results, host -> machines.get(), settings));
    }

    /**
     * Creates a cluster that has no hosts yet, for a state machine that keeps its state in files, as described for
     * {@link FileWorkload#newMachine(Path)}. Call {@link #close} to delete the files.
     *
     * @param machines creates a state machine each time that a member starts, in a directory that keeps its contents
     *     across that host's crashes
     * @param settings changes the configuration of each member; durations in it are simulated time
     */
    public static <C, R extends @Nullable Object> SimulatedCluster<C, R> withFiles(
            long seed,
            Function<Path, ? extends StateMachine<C, R>> machines,
            Codec<C> commands,
            Codec<R> results,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        return new SimulatedCluster<>(new SimulationEnvironment(seed), commands, results, machines, settings);
    }

    private SimulatedCluster(
            SimulationEnvironment processes,
            Codec<C> commands,
            Codec<R> results,
            Function<Path, ? extends StateMachine<C, R>> machines,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        this.processes = processes;
        cluster = new SingleGroupCluster<>(
                processes,
                commands,
                results,
                host -> internals().realFiles().inKeptDirectory(host, machines),
                settings);
    }

    SimulatedCluster(SingleGroupCluster<C, R> cluster) {
        this.cluster = cluster;
        this.processes = cluster.processes();
    }

    /** Returns the internal cluster to which this class delegates. It is not part of the API. */
    SingleGroupCluster<C, R> internals() {
        return cluster;
    }

    /** Sets a callback that gets a line of text for each notable event of a host or member. */
    public void setDiary(Consumer<String> newDiary) {
        processes.setDiary(newDiary);
    }

    /** Adds a host whose disk is empty and returns its number. */
    public int addHost() {
        return processes.addHost();
    }

    /** Returns the number of hosts that were added. */
    public int hosts() {
        return processes.hosts();
    }

    /**
     * Gives a host a new network address, as happens when a container restarts. Call this only while no process runs on
     * the host.
     */
    public void move(int host) {
        processes.move(host);
    }

    /** Returns the address at which other members reach the member on a host. */
    public String address(int host) {
        return processes.address(host);
    }

    /**
     * Starts a member on {@code host} as one of the cluster's {@code count} initial members. The initial members are
     * those on the hosts numbered from 0 up to, but not including, {@code count}.
     */
    public void startFirst(int host, int count) {
        cluster.startFirst(host, count);
    }

    /**
     * Starts a member on {@code host} in bootstrap mode. If the host's disk has data, the member resumes from that
     * data. Otherwise, the member joins an existing cluster if one of the hosts in {@code others} runs a member,
     * and creates a new cluster if none does.
     */
    public void startFounder(int host, List<Integer> others) {
        cluster.startFounder(host, others);
    }

    /**
     * Starts a member on {@code host} that joins an existing cluster by contacting the hosts listed in {@code others}.
     * If the disk of {@code host} has data, the member resumes from that data instead.
     */
    public void startJoining(int host, List<Integer> others) {
        cluster.startJoining(host, others, 0);
    }

    /** Cuts a host's power. A random part of the writes that its disk has not synced is lost. */
    public void crash(int host) {
        processes.crash(host);
    }

    /** Kills the process on a host. The host keeps running, so unsynced writes survive. */
    public void kill(int host) {
        processes.kill(host);
    }

    /** Starts an orderly shutdown of the member on a host, using {@link Raft#close}. Does not wait for the result. */
    public void close(int host) {
        cluster.close(host);
    }

    /** Pauses all threads of the process on a host for a time, as a debugger or a garbage collection does. */
    public void pause(int host, Duration time) {
        processes.pause(host, time);
    }

    /**
     * Deletes the data directory of a running member, as an operator might by mistake. This method also pauses the
     * member for 20 ms, so that the member's periodic check notices the missing files before the member acknowledges
     * any further write.
     */
    public void removeDirectory(int host) {
        cluster.removeDirectory(host);
    }

    /** Kills all processes and removes the temporary directories. Requests that are still pending never complete. */
    @Override
    public void close() {
        cluster.close();
    }

    /** Tells whether a process runs on a host, even if its member has not finished starting. */
    public boolean isUp(int host) {
        return processes.isUp(host);
    }

    /** Tells whether the member on a host is still starting up. */
    public boolean isStarting(int host) {
        return cluster.isStarting(host);
    }

    /** Returns the member on a host, or null if no member runs there or it has not finished starting. */
    public @Nullable Raft<C, R, ? extends StateMachine<C, R>> member(int host) {
        return cluster.member(host);
    }

    /**
     * Returns the member on a host like {@link #member(int)}, but typed with the class of its state machine. Use this
     * method to run queries that need that class.
     *
     * @throws ClassCastException if the member's state machine is not a {@code machineType}
     */
    @SuppressWarnings("unchecked") // The cast is safe, because the state machine's class is checked below.
    public <S extends StateMachine<C, R>> @Nullable Raft<C, R, S> member(int host, Class<S> machineType) {
        StateMachineChecker<C, R>.CheckedMachine machine = cluster.machine(host);
        if (machine != null) {
            var unused = machineType.cast(machine.machine());
        }
        return (@Nullable Raft<C, R, S>) (@Nullable Raft<?, ?, ?>) cluster.member(host);
    }

    /**
     * Returns the exception from the latest attempt to start a member on a host, or null if that attempt did not fail.
     */
    public @Nullable Throwable startFailure(int host) {
        return cluster.startFailure(host);
    }

    /**
     * Returns why the most recently started member on a host has stopped. Returns null if that member still runs, or if
     * its process was killed.
     */
    public @Nullable StopReason stopReason(int host) {
        return cluster.stopReason(host);
    }

    /**
     * Returns the number of the leader's host, or -1 if there is no leader. If several members consider themselves
     * leader, this method picks the one with the highest term.
     */
    public int leader() {
        return cluster.leader();
    }

    /** Returns the number of terms that have had a leader so far. */
    public int elections() {
        return cluster.elections();
    }

    /** Cuts the link from one host to another. The opposite direction is not affected. */
    public void cut(int from, int to) {
        processes.cut(from, to);
    }

    /** Cuts all links between a host and the other hosts, in both directions. */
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

    /**
     * Lets simulated time pass until a condition holds or {@code atMost} has passed. Returns whether the condition
     * holds.
     */
    public boolean runUntil(BooleanSupplier condition, Duration atMost) {
        return processes.runUntil(condition, atMost);
    }

    /**
     * Lets simulated time pass until a future is done or {@code atMost} has passed. Returns whether the future is done.
     */
    public boolean runUntilDone(CompletableFuture<?> future, Duration atMost) {
        return processes.runUntilDone(future, atMost);
    }

    /**
     * Opens a client that knows the addresses of all hosts. The client runs in a new process, on a host without a
     * member. The simulated network can delay or lose the client's requests and the answers to them.
     */
    public RaftClient<C, R> openClient() {
        return cluster.openClient();
    }

    /** Returns the simulated time that has passed since the simulation began. */
    public Duration time() {
        return processes.time();
    }

    /**
     * Schedules an action, such as injecting a fault, to run after a simulated delay. The action belongs to no
     * simulated process, so pausing or killing a process does not affect the action.
     */
    public void after(Duration delay, Runnable action) {
        processes.after(delay, action);
    }

    /**
     * Schedules an action to run inside the simulated process on a host. While that process is paused, the action
     * waits. If no process runs on the host, the action is dropped.
     */
    public void within(int host, Runnable action) {
        processes.within(host, action);
    }

    /** Returns the number of simulated events so far. */
    public long happened() {
        return processes.happened();
    }

    /**
     * Returns a fingerprint for checking that two runs behaved identically. It is a hash of all messages that the
     * network has delivered, including their order and their arrival times.
     */
    public long trace() {
        return processes.network().trace();
    }

    /** Describes the state of each host, one line per host. */
    @Override
    public String toString() {
        return cluster.toString();
    }
}
