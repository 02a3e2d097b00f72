package dev.coracle;

import dev.coracle.internal.extension.WarningSource;

/**
 * A state machine's usage of a limited resource, in bytes, as reported by {@link WarningSource#usage}.
 *
 * @param name a short name of the resource, for operators
 */
public record Usage(String name, long usedBytes, long limitBytes) {}
