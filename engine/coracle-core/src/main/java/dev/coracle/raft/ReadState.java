package dev.coracle.raft;

/**
 * The result of a read index request (thesis §6.4). Once {@code index} has been applied, reading the state is
 * linearizable.
 *
 * @param index the confirmed commit index
 * @param context the bytes that were passed with the request
 */
public record ReadState(long index, Bytes context) {}
