package dev.coracle.testkit.internal.operations;

import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.node.StorageException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The machines on which hosts run, simulated or real. They are counted from 0. */
public interface Site {
    /** Starts a host. */
    interface Program {
        RaftHost start(World world) throws StartException, StorageException;
    }

    int machines();

    String address(int machine);

    Path directory(int machine);

    /** The hosts' tick, which is also the unit of the operator's pauses. */
    Duration tick();

    /** The world of the operator and of the application's clients. */
    World world();

    /** Runs code that may wait, on a thread of the operator. */
    void spawn(Runnable code);

    /** Begins to start a host, and starts it again after each crash until {@link #stop}. */
    void start(int machine, Program program, BiConsumer<World.Replica, StateMachine<?, ?>> onReplica);

    /** Runs code that may wait in a host's process. Fails unless the host runs until the code has returned. */
    <T> CompletableFuture<T> within(int machine, Function<RaftHost, T> code);

    /** Closes a host, and completes when it is down. */
    CompletableFuture<?> stop(int machine);

    /** The world in which tools reach the directory of a host that is down. */
    World offline(int machine);

    /** Gives a host that is down an empty directory. */
    void wipe(int machine);

    /** Lets faults begin, or ends them all. */
    void setFaulty(boolean faulty);

    /** Sets whether the responses to a group's incoming messages are lost, if this site can lose them. */
    default void setReceiptsLost(long clusterId, boolean areLost) {}

    /** Adds a line to the run's diary. */
    void note(String line);
}
