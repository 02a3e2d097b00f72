package dev.coracle.testkit.internal.run;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.Plan;
import java.util.BitSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The run of one seed of a {@code Simulation}. An instance can be run only once. */
public interface SeedRun extends AutoCloseable {
    /**
     * The settings that determine a run, apart from its seed.
     *
     * @param hosts the initial number of hosts, or 0 to let the seed choose
     */
    record Options(
            Set<Fault> faults,
            int hosts,
            Plan plan,
            @Nullable Consumer<String> diary) {}

    /** Creates the run of a seed. */
    interface Factory {
        SeedRun open(long seed, Options options);
    }

    /** Runs the seed to its end, and throws a {@link Violation} if an invariant is broken. */
    SeedReport run();

    /** Returns the sequence numbers of the faults that were injected. */
    BitSet injectedNumbers();

    /**
     * Returns the number of client operations in this run. They are numbered from 0, so that a {@link Plan} can select
     * some of them.
     */
    int operations();

    /** Returns the names of the API methods that were called while faults were being injected. */
    Set<String> callsDuringFaults();

    @Override
    void close();
}
