package dev.coracle.scenarios.operations;

/**
 * A release of the simulated application.
 *
 * @param version the application version. Each version produces different effects, but only for commands proposed after
 *     the upgrade
 * @param mistake 0 for a correct release. Any other value selects an upgrade error, which changes the effects of
 *     commands that are already in the log
 * @param fixedBugs the simulated bugs are numbered, and this release fixes those up to this number. A bug that is not
 *     fixed makes {@code apply} throw
 */
public record ApplicationRelease(int version, int mistake, int fixedBugs) {}
