package dev.coracle.testkit.internal.operations;

/**
 * A version of the application.
 *
 * @param version its application version. Each changes the effects of commands, in the way that the manual prescribes
 * @param mistake not 0 if it also changes the effects of logged commands; the number chooses how
 * @param fixedBugs the number of the last bug at which {@code apply} no longer throws
 */
public record Release(int version, int mistake, int fixedBugs) {}
