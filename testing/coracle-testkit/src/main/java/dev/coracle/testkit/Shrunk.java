package dev.coracle.testkit;

/**
 * The result of shrinking a failing simulation run. Shrinking reruns the seed with fewer and fewer faults and client
 * operations, and keeps the smallest run found that still breaks the same invariant.
 *
 * @param violation the violation that the smallest run causes
 * @param faults which faults the smallest run keeps, as a list of sequence numbers such as {@code 3,7-9}; pass it to
 *     {@link Simulation#only} to repeat that run
 * @param faultCount how many faults the smallest run keeps
 * @param operations which client operations the smallest run keeps, in the same format as {@code faults}
 * @param operationCount how many client operations the smallest run keeps
 * @param runs how many times the seed was run to find this result
 */
public record Shrunk(
        Violation violation, String faults, int faultCount, String operations, int operationCount, int runs) {}
