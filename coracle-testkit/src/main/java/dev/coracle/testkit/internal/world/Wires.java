package dev.coracle.testkit.internal.world;

import dev.coracle.World;
import dev.coracle.transport.grpc.CallHandler;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** What remote calls need of the simulated network: who listens where, and what becomes of the data on a link. */
interface Wires {
    /**
     * The open port of a member or a host.
     *
     * @param handlers finds the handler of the group that has a cluster id, or null
     */
    record Port(
            SimProcess process, World.Binding binding, boolean isHost, LongFunction<@Nullable CallHandler> handlers) {}

    /** The address to which a name leads now. That is the name itself, unless it is stale. */
    String resolve(String name);

    /** The open port at an address, or null. */
    @Nullable
    Port listening(String address);

    /** Decides whether data that a process sends now is lost, because the link is cut or by chance. */
    boolean loses(SimProcess sender, String to);

    /** Whether the connections between two addresses were reset at or after a time. */
    boolean wasReset(String from, String to, long sinceNanos);

    /** Draws the delay of data on a healthy link. */
    long delay();

    /** Draws the delay of data on a given link. */
    long delay(String from, String to);

    /** Adds a value to the fingerprint of the run. */
    void note(long value);
}
