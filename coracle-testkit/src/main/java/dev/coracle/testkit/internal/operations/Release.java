package dev.coracle.testkit.internal.operations;

/**
 * A release of the simulated application.
 *
 * @param version the application version. Each version produces different events, messages or timers, but only for new
 *     commands, as the upgrade guide requires
 * @param mistake 0 for a correct release. Any other value selects a way in which the release wrongly changes the
 *     effects of commands that are already in the log
 * @param fixedBugs the number of the last simulated bug that this release fixes. A bug that is not fixed makes
 *     {@code apply} throw
 */
public record Release(int version, int mistake, int fixedBugs) {}
