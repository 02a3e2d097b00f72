package dev.coracle.testkit.internal.run;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.Plan;
import java.util.BitSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The world of one seed of a {@link Simulation}. It runs once. */
public interface SeedRun extends AutoCloseable {
    /**
     * What decides about a world besides its seed.
     *
     * @param hosts how many there are at first; 0 for as many as the seed wants
     */
    record Options(
            Set<Fault> faults,
            int hosts,
            Plan plan,
            @Nullable Consumer<String> diary) {}

    /** Makes the world of a seed. */
    interface Factory {
        SeedRun open(long seed, Options options);
    }

    /** Runs to the end, or throws a {@link Violation}. */
    SeedReport run();

    /** The numbers of the faults that were done. */
    BitSet injectedNumbers();

    /** How many operations have numbers. */
    int operations();

    /** The names of the public calls that were made while the faults lasted. */
    Set<String> callsDuringFaults();

    @Override
    void close();
}
