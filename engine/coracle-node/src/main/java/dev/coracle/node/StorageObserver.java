package dev.coracle.node;

/**
 * Receives the events and timings of a node's log, snapshots, replication and state machine, for metrics. Every method
 * does nothing by default.
 *
 * <p>Each method is called on the thread that did the work, so several calls may run concurrently. An implementation
 * must return quickly and must not throw. An exception stops a {@link RaftNode} that is used directly; the higher-level
 * {@code Raft} API logs it instead. The node allocates nothing for these calls.
 *
 * <p>Durations are in nanoseconds, measured by the {@link Clock} that was configured with the observer. Sizes are in
 * bytes.
 */
public interface StorageObserver {
    /** An observer that ignores all events. */
    StorageObserver NONE = new StorageObserver() {};

    /**
     * Called after a segment file of the log was synced.
     *
     * @param nanos the duration of the sync
     * @param bytes the number of bytes written to the segment since its previous sync
     * @param records the number of records written since the previous sync, including the segment's header records
     */
    default void onSync(long nanos, long bytes, long records) {}

    /**
     * Called after the log has rolled over to a new segment file. The sync of the new segment's header has already been
     * reported to {@link #onSync}.
     *
     * @param nanos the duration of the rollover, during which appends had to wait
     * @param segments the number of segment files that the log still needs
     */
    default void onSegmentCut(long nanos, int segments) {}

    /** Called after a new segment file was filled with zeros, ready for the log to switch to it. */
    default void onSegmentPrepared() {}

    /** Called after an obsolete segment file was deleted. */
    default void onSegmentPurged() {}

    /**
     * Called when requested log entries were found in the in-memory cache.
     *
     * @param entries the number of entries returned
     */
    default void onCacheHit(int entries) {}

    /**
     * Called when log entries were requested for a follower or the state machine, and the first of them was not in the
     * in-memory cache.
     */
    default void onCacheMiss() {}

    /**
     * Called after log entries were read from disk because of a cache miss.
     *
     * @param nanos the duration of the read
     * @param bytes the encoded size of the entries
     * @param entries the number of entries read
     */
    default void onRead(long nanos, long bytes, int entries) {}

    /**
     * Called after this node has written a snapshot durably, or has failed to.
     *
     * @param nanos the duration, including the time spent in the state machine
     * @param bytes the size of the data that the state machine wrote
     * @param failed whether the snapshot could not be written
     */
    default void onSnapshotWritten(long nanos, long bytes, boolean failed) {}

    /**
     * Called after the state machine was restored from a snapshot.
     *
     * @param nanos the duration, including the time spent in the state machine
     * @param bytes the size of the snapshot's data
     */
    default void onSnapshotRestored(long nanos, long bytes) {}

    /**
     * Called after each purge of old snapshots, even if none was deleted.
     *
     * @param nanos the duration of the purge
     */
    default void onSnapshotsPurged(long nanos) {}

    /**
     * Called once for each batch of this node's proposals that was committed.
     *
     * @param nanos the time from the arrival of the batch's oldest proposal at the leader to its commit
     */
    default void onCommitted(long nanos) {}

    /**
     * Called after the state machine has applied a batch of committed entries.
     *
     * @param nanos the duration for the whole batch
     * @param entries the number of entries in the batch
     */
    default void onApplied(long nanos, int entries) {}

    /**
     * Called just before {@link #onApplied} in a process that hosts many Raft groups, to report which group has applied
     * the batch of entries.
     */
    default void onGroupApplied(String group, long nanos, int entries) {}

    /**
     * Called when a snapshot transfer from this leader to another member has ended.
     *
     * @param to the receiving member
     * @param failed false if the member has stored the snapshot; true if the transfer failed, in which case the leader
     *     tries again
     */
    default void onSnapshotSent(long to, boolean failed) {}

    /**
     * Called when a snapshot from the leader has arrived and replaces this node's log.
     *
     * @param from the leader
     */
    default void onSnapshotReceived(long from) {}

    /**
     * Called on the leader when a member has acknowledged an append whose round trip was measured. For each member,
     * only one append is measured at a time.
     *
     * @param nanos the round-trip time, including the member's sync
     */
    default void onReplicated(long to, long nanos) {}

    /** Called when the transport has dropped messages to a member. A transport may report a whole outage only once. */
    default void onSendFailed(long to) {}

    /**
     * Called on the leader when a member has been {@linkplain Vitals#silentPeers unresponsive} for two election
     * timeouts, and again when it responds. The leader forgets which members are unresponsive when the term changes.
     */
    default void onPeerSilent(long peer, boolean silent) {}

    /**
     * Called when a host (a process with replicas of many Raft groups) becomes unresponsive, and again when it
     * responds. Only the leader of the cluster of hosts receives this call. To observe individual replicas, use
     * {@link #onPeerSilent}.
     */
    default void onHostSilent(long host, boolean silent) {}

    /**
     * Called on leaders and followers when this process connects to another member or host, and when that connection
     * is lost or cannot be established. The same state may be reported more than once.
     */
    default void onPeerConnection(long peer, boolean connected) {}
}
