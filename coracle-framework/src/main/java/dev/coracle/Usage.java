package dev.coracle;

/**
 * How much of something limited a state machine uses; see {@link WarningSource#usage}.
 *
 * @param name what is limited, in a few words for operators
 */
public record Usage(String name, long usedBytes, long limitBytes) {}
