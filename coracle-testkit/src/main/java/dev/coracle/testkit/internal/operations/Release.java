package dev.coracle.testkit.internal.operations;

/**
 * A release of the simulated application.
 *
 * @param version the application version; each version changes the effects of commands in the documented, compatible
 *     way
 * @param mistake 0 for a correct release; otherwise the release also changes the effects of commands that are already
 *     in the log, and the number selects how
 * @param fixedBugs the number of the last simulated bug that is fixed, so that {@code apply} no longer throws for it
 */
public record Release(int version, int mistake, int fixedBugs) {}
