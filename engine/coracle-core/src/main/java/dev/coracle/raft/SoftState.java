package dev.coracle.raft;

/**
 * A server's volatile state, which need not be persisted: its known leader and its role. {@code leader} is
 * {@link RawNode#NONE} if no leader is known.
 */
public record SoftState(long leader, RoleName role) {}
