package dev.coracle;

/**
 * A state machine's usage of a limited resource, in bytes, as shown in {@link MemberReport#usage}.
 *
 * @param name a short name of the resource, for operators
 */
public record Usage(String name, long usedBytes, long limitBytes) {}
