package dev.coracle.testkit.internal.world;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the simulated network that remote calls need: which process listens at an address, and whether data on a
 * link is lost or delayed.
 */
interface SimulatedNetworkLinks {
    /**
     * A listening port of a standalone member or a multi-group host.
     *
     * @param handlers maps a group's cluster ID to the group's RPC handler, or to null if there is none
     */
    record Port(
            SimProcess process, World.Binding binding, boolean isHost, LongFunction<@Nullable CallHandler> handlers) {}

    /**
     * Returns the address to which a host name currently resolves. In the simulation, a name normally resolves to the
     * identical string. The result differs only if the name has a stale DNS entry.
     */
    String resolve(String name);

    /** Returns the open port at an address, or null if there is none. */
    @Nullable
    Port listening(String address);

    /**
     * Decides whether the data that a process is sending now gets lost. Data is lost if the link is cut, and may also
     * be dropped at random.
     */
    boolean loses(SimProcess sender, String to);

    /** Checks whether the connections between two addresses were reset at or after {@code sinceNanos}. */
    boolean wasReset(String from, String to, long sinceNanos);

    /** Returns a random delay, in nanoseconds, for data on a healthy link. */
    long delay();

    /** Returns a random delay, in nanoseconds, for data on the given link. */
    long delay(String from, String to);

    /** Mixes a value into the hash that identifies this simulation run's sequence of events. */
    void note(long value);
}
