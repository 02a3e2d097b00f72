package dev.coracle.testkit;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.world.Processes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Members of a cluster in a simulated world, each on a host of its own, numbered from 0. Time passes only in {@link #run}
 * and its like, and everything that happens meanwhile, faults included, follows from the seed and the calls of this class.
 *
 * <p>After each step some things are checked: a term has one leader, what a member has promised it remembers, terms,
 * commit and applied indexes never fall, and all members apply the same. {@link #run} throws an {@link AssertionError}
 * when one of them does not hold.
 *
 * <p>A {@link DiskStateMachine} gets real temporary directories, which {@link #close} removes. It is closed when its process
 * ends.
 *
 * <p>Used by one thread. When that waits for a member's answer, by {@code join} for example, time passes until it is there.
 *
 * @param <C> the commands
 * @param <R> the results
 */
public final class SimulatedCluster<C, R extends @Nullable Object> implements AutoCloseable {
    /** The length of a tick, unless the settings say otherwise. An election timeout is ten. */
    public static final Duration TICK = Timing.TICK;

    private final Cluster<C, R> cluster;
    private final Processes processes;

    /**
     * A world without hosts.
     *
     * @param machines makes a member's state machine, empty, at each of its starts
     * @param settings changes how members run; time in them is simulated time
     */
    public SimulatedCluster(
            long seed,
            Supplier<? extends StateMachine<C, R>> machines,
            Codec<C> commands,
            Codec<R> results,
            UnaryOperator<RaftBuilder<C, R, ? extends StateMachine<C, R>>> settings) {
        this(new Cluster<>(new Processes(seed), commands, results, host -> machines.get(), settings));
    }

    SimulatedCluster(Cluster<C, R> cluster) {
        this.cluster = cluster;
        this.processes = cluster.processes();
    }

    /** The implementation, for this module's tests. */
    Cluster<C, R> internals() {
        return cluster;
    }

    /** Sets who hears, a line each, of what happens to hosts and members. */
    public void setDiary(Consumer<String> newDiary) {
        processes.setDiary(newDiary);
    }

    /** Adds a host whose disk is empty and returns its number. */
    public int addHost() {
        return processes.addHost();
    }

    /** The number of hosts. */
    public int hosts() {
        return processes.hosts();
    }

    /** Gives a host another address, as a container gets one whenever it starts. Nothing may run on it. */
    public void move(int host) {
        processes.move(host);
    }

    /** Where the member on a host is found by the others. */
    public String address(int host) {
        return processes.address(host);
    }

    /** Starts a member as one of those that begin a cluster together: the hosts 0 to {@code count} - 1. */
    public void startFirst(int host, int count) {
        cluster.startFirst(host, count);
    }

    /**
     * Starts the founder of a cluster. If one of its companions answers and has a cluster, it joins that; or it goes on with
     * what its disk holds.
     */
    public void startFounder(int host, List<Integer> companions) {
        cluster.startFounder(host, companions);
    }

    /** Starts a member that joins the cluster of others, or goes on with what its disk holds. */
    public void startJoining(int host, List<Integer> others) {
        cluster.startJoining(host, others, 0);
    }

    /** Cuts a host's power: of what its disk was not told to keep, chance takes what it wants. */
    public void crash(int host) {
        processes.crash(host);
    }

    /** Ends a member's process at once; the machine below it goes on. */
    public void kill(int host) {
        processes.kill(host);
    }

    /** Closes a member in an orderly way, as its application would. */
    public void close(int host) {
        cluster.close(host);
    }

    /** Stops all threads of a member for a while, as a debugger or a garbage collection does. */
    public void pause(int host, Duration time) {
        processes.pause(host, time);
    }

    /**
     * Removes the data directory of a member while it runs, as somebody may by mistake. The member then stands still for
     * 20 ms, after which its log looks for its files before it acknowledges anything.
     */
    public void removeDirectory(int host) {
        cluster.removeDirectory(host);
    }

    /** Ends every member where it is, with whatever waits in it. Nothing happens in this world any more. */
    @Override
    public void close() {
        cluster.close();
    }

    /** Tells whether a process runs on a host, started or not. */
    public boolean isUp(int host) {
        return processes.isUp(host);
    }

    /** Tells whether a member is being started. */
    public boolean isStarting(int host) {
        return cluster.isStarting(host);
    }

    /** The running member on a host; null if there is none that has finished its start. */
    public @Nullable Raft<C, R, ? extends StateMachine<C, R>> member(int host) {
        return cluster.member(host);
    }

    /**
     * The same with the type of its state machine, for queries.
     *
     * @throws ClassCastException if the state machines are of another type
     */
    @SuppressWarnings("unchecked") // The machine of this very member was checked.
    public <S extends StateMachine<C, R>> @Nullable Raft<C, R, S> member(int host, Class<S> machineType) {
        StateMachineChecker<C, R>.CheckedMachine machine = cluster.machine(host);
        if (machine != null) {
            var unused = machineType.cast(machine.machine());
        }
        return (@Nullable Raft<C, R, S>) (@Nullable Raft<?, ?, ?>) cluster.member(host);
    }

    /** Why the last start on a host failed; null if it did not. */
    public @Nullable Throwable startFailure(int host) {
        return cluster.startFailure(host);
    }

    /** Why the last member on a host stopped; null if it did not stop by itself. */
    public @Nullable StopReason stopReason(int host) {
        return cluster.stopReason(host);
    }

    /** The host of a member that leads, in the highest term if several think so; -1 if there is none. */
    public int leader() {
        return cluster.leader();
    }

    /** How many leaders there were. */
    public int elections() {
        return cluster.elections();
    }

    /** Cuts the way from one host to another; the way back stays as it is. */
    public void cut(int from, int to) {
        processes.cut(from, to);
    }

    /** Cuts a host off from all others, both ways. */
    public void isolate(int host) {
        processes.isolate(host);
    }

    /** Mends every way that was cut. */
    public void mend() {
        processes.mend();
    }

    /** Lets time pass. */
    public void run(Duration time) {
        processes.run(time);
    }

    /** Lets time pass until something holds, but not more than so much; tells whether it holds. */
    public boolean runUntil(BooleanSupplier condition, Duration atMost) {
        return processes.runUntil(condition, atMost);
    }

    /** Lets time pass until a future is done, but not more than so much; tells whether it is. */
    public boolean runUntilDone(CompletableFuture<?> future, Duration atMost) {
        return processes.runUntilDone(future, atMost);
    }

    /**
     * Opens a client in a process of its own, on a machine without a member, that knows the addresses of all hosts. What is
     * under way to and from the client is late, lost or broken off as between members.
     */
    public RaftClient<C, R> openClient() {
        return cluster.openClient();
    }

    /** The simulated time since the beginning. */
    public Duration time() {
        return processes.time();
    }

    /** Plans something outside of all members: what clients do, or a fault. */
    public void after(Duration delay, Runnable action) {
        processes.after(delay, action);
    }

    /** Plans something that happens within a member's process, and waits while that is paused; nothing if it is down. */
    public void within(int host, Runnable action) {
        processes.within(host, action);
    }

    /** How much has happened so far. */
    public long happened() {
        return processes.happened();
    }

    /** A number that depends on all messages that arrived, in their order, and when. */
    public long trace() {
        return processes.network().trace();
    }

    /** What each host does, a line each. */
    @Override
    public String toString() {
        return cluster.toString();
    }
}
