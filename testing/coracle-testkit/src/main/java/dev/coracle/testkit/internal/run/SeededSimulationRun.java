package dev.coracle.testkit.internal.run;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import java.util.BitSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One execution of a {@code Simulation} with one seed. An instance can be run only once. */
public interface SeededSimulationRun extends AutoCloseable {
    /**
     * The settings that determine a run, apart from its seed.
     *
     * @param hosts the initial number of hosts, or 0 to let the seed choose
     */
    record Options(
            Set<Fault> faults,
            int hosts,
            FaultAndOperationFilter plan,
            @Nullable Consumer<String> diary) {}

    /** Creates a {@code SeededSimulationRun} for a given seed. */
    interface Factory {
        SeededSimulationRun open(long seed, Options options);
    }

    /** Runs the whole simulation for this seed. Throws a {@link Violation} if an invariant is broken. */
    SeedReport run();

    /** Returns which faults this run injected. Each fault is identified by its position in the run, counted from 0. */
    BitSet injectedNumbers();

    /**
     * Returns how many client operations this run has. A {@link FaultAndOperationFilter} selects operations by their sequence numbers,
     * which go from 0 to this count minus one.
     */
    int operations();

    /** Returns the names of the API methods that were called while faults were being injected. */
    Set<String> callsDuringFaults();

    @Override
    void close();
}
