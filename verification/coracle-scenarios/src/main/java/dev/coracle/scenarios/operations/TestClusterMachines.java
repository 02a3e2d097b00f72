package dev.coracle.scenarios.operations;

import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The simulated or real machines on which the hosts run. Machines are numbered from 0. */
public interface TestClusterMachines {
    /** The code that starts a host on a machine. */
    interface Program {
        RaftHost start(World world) throws StartException, StorageException;
    }

    int machines();

    String address(int machine);

    Path directory(int machine);

    /** Returns the hosts' tick interval, which is also the unit in which the operator's waits are measured. */
    Duration tick();

    /** Returns the environment in which the operator and the application's clients run. */
    World world();

    /** Runs the given code on a new thread in the operator's process. The code may block. */
    void spawn(Runnable code);

    /** Starts a host asynchronously, and restarts it after each crash until {@link #stop} is called. */
    void start(int machine, Program program, BiConsumer<World.Replica, StateMachine<?, ?>> onReplica);

    /**
     * Runs code that may block inside a host's process. The future fails if the host is not running, or stops before
     * the code returns.
     */
    <T> CompletableFuture<T> within(int machine, Function<RaftHost, T> code);

    /** Closes a host. The future completes when the host is down. */
    CompletableFuture<?> stop(int machine);

    /** Returns the environment in which offline tools access the data directory of a stopped host. */
    World offline(int machine);

    /** Replaces the data directory of a stopped host with an empty one. */
    void wipe(int machine);

    /** Starts fault injection, or ends all faults. */
    void setFaulty(boolean faulty);

    /**
     * Sets whether the acknowledgments of messages delivered to a group are lost. Does nothing if this environment
     * cannot simulate such losses.
     */
    default void setReceiptsLost(long clusterId, boolean areLost) {}

    /** Adds a line to the run's trace. */
    void note(String line);
}
