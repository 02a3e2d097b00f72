package dev.coracle.testkit;

/**
 * A failing seed, reduced to the fewest faults and operations that were found to break the same invariant.
 *
 * @param violation the violation of the reduced run
 * @param faults the numbers of the remaining faults, as {@link Simulation#only} takes them
 * @param faultCount how many faults remain
 * @param operations the numbers of the remaining client operations, in the same form
 * @param operationCount how many operations remain
 * @param runs how often the seed was run to find this result
 */
public record Shrunk(
        Violation violation, String faults, int faultCount, String operations, int operationCount, int runs) {}
