package dev.coracle.raft;

/**
 * Receives the Raft core's state changes, for metrics and monitoring. The methods are called on the thread that drives
 * the core, and must return immediately.
 */
public interface RaftObserver {
    /** An observer that ignores all events. */
    RaftObserver NONE = new RaftObserver() {};

    /** Called when the server enters a role, such as follower, candidate or leader, in the given term. */
    default void onRole(RoleName role, long term) {}

    /** Called when the known leader has changed. {@code leader} is {@link RawNode#NONE} if no leader is known. */
    default void onLeader(long leader, long term) {}

    /** Called when the commit index has advanced. */
    default void onCommit(long index) {}

    /** Called when a new cluster configuration has taken effect. */
    default void onConfiguration(ConfState configuration) {}

    /** Called when a snapshot from the leader has replaced the log. */
    default void onSnapshotRestored(long index, long term) {}
}
