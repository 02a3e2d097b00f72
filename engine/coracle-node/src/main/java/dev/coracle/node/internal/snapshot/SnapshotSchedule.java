package dev.coracle.node.internal.snapshot;

import dev.coracle.node.KeptState;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides when the next snapshot is due, and holds the requests that wait for one. At most one snapshot is in progress
 * at a time. A verification, which checks that the newest snapshot is still readable, also counts as a snapshot in
 * progress. Used only by the node's event loop.
 */
public final class SnapshotSchedule {
    /**
     * The maximum size of a snapshot that counts as small. The {@code snapshotGrowthPercent} setting, which makes
     * snapshots less frequent, applies only to larger snapshots.
     */
    static final long SMALL_BYTES = 4 << 20;

    /**
     * The default number of entries between snapshots in a process with many Raft groups. It is lower than for a
     * standalone node, because the groups' logs share one disk and are replayed together.
     */
    private static final long HOSTED_ENTRIES = 5_000;

    /**
     * The minimum time between two early snapshots. Raft groups that share a process take snapshots early, after fewer
     * entries than a standalone node. Without this minimum, a busy group would write dozens per second.
     */
    private static final long HOSTED_PAUSE_NANOS = 1_000_000_000;

    /** The longest pause between attempts at a snapshot that keeps failing, in election timeouts. */
    private static final long MAX_BACKOFF = 1024;

    private final long everyEntries;

    /**
     * The number of new entries that triggers a snapshot if the previous snapshot is at least
     * {@link #HOSTED_PAUSE_NANOS} old. If the previous snapshot is more recent, the threshold is {@link #everyEntries}
     * instead.
     */
    private final long entriesAfterPause;

    private final long everyBytes;
    private final LogSizeLimits logLimits;
    private final long everyNanos;
    private final int growthPercent;
    private final boolean checkpoints;

    /**
     * Whether {@code snapshotEntries} triggers a snapshot regardless of {@code snapshotGrowthPercent}. This is true if
     * the application set {@code snapshotEntries} but not the percentage. {@code exactBytes} is the corresponding flag
     * for {@code snapshotBytes}.
     */
    private final boolean exactEntries;

    private final boolean exactBytes;
    private final long electionNanos;

    /**
     * The waiting snapshot requests, sorted by {@code minIndex}, the log index that a request's snapshot must cover.
     * Invariant: a request succeeds only with a durable snapshot that covers that index.
     */
    private final List<NodeRequest.TakeSnapshot> waiting = new ArrayList<>();

    private boolean underWay;
    private boolean demanded;
    private long entriesSince;
    private long bytesSince;

    /**
     * The time from which the interval to the next periodic snapshot is measured. It is set by the first call of
     * {@link #isDue} after the node starts, and again after each snapshot.
     */
    private long sinceNanos;

    private boolean intervalStarted;

    /**
     * The size in bytes of the newest snapshot, or 0 if it is unknown. It is unknown for a restored checkpoint, whose
     * data is in the state machine's own files.
     */
    private long writtenBytes;

    /** Whether the size of the newest snapshot is unknown because the snapshot has not been restored yet. */
    private boolean awaitsSize;

    /** The newest snapshot whose metadata is in the log, or is queued to be written to it. */
    private SnapshotMetadata newest;

    /**
     * Whether the newest snapshot must be replaced even without new entries, because it is unreadable or wastes disk
     * space.
     */
    private boolean obsolete;

    /**
     * Whether sending the newest snapshot to a follower has failed. The snapshot may be damaged, so the node will read
     * it at {@code verifyAtNanos} to check. Cleared when that check or a new snapshot starts.
     */
    private boolean transferFailed;

    private long verifyAtNanos;

    /** The pause after the last snapshot that has begun, in election timeouts, or 0 if it has succeeded. */
    private long backoff;

    private boolean isPausing;
    private long pausedNanos;

    public SnapshotSchedule(NodeSettings settings, LogSizeLimits logLimits, SnapshotMetadata recovered) {
        this.logLimits = logLimits;
        checkpoints = settings.checkpoints;
        everyEntries = settings.snapshotEntries;
        boolean hostedDefault = settings.budgets != null && !settings.snapshotEntriesGiven && !settings.checkpoints;
        entriesAfterPause = hostedDefault ? HOSTED_ENTRIES : everyEntries;
        everyBytes = settings.snapshotBytes;
        everyNanos = settings.snapshotIntervalNanos;
        growthPercent = settings.snapshotGrowthPercent;
        exactEntries = settings.snapshotEntriesGiven && !settings.snapshotGrowthGiven;
        exactBytes = settings.snapshotBytesGiven && !settings.snapshotGrowthGiven;
        electionNanos = settings.electionTicks * settings.tickNanos;
        newest = recovered;
        awaitsSize = recovered.index() > 0 && !checkpoints;
    }

    public boolean isUnderWay() {
        return underWay;
    }

    public SnapshotMetadata newest() {
        return newest;
    }

    long writtenBytes() {
        return writtenBytes;
    }

    /** Counts a committed entry towards the limits that trigger the next snapshot. */
    public void count(int sizeBytes) {
        entriesSince++;
        bytesSince += sizeBytes;
    }

    /** Counts the entries that a kept state includes, because they are not replayed. */
    public void resume(KeptState kept) {
        entriesSince = kept.applied().index() - newest.index();
        bytesSince = kept.logBytes();
    }

    /** Tells whether a snapshot should start now, even if no caller has requested one. */
    boolean isDue(long nowNanos) {
        if (!intervalStarted) {
            intervalStarted = true;
            sinceNanos = nowNanos;
        }
        boolean wanted = demanded || obsolete;
        boolean intervalElapsed = everyNanos > 0 && entriesSince > 0 && nowNanos - sinceNanos >= everyNanos;
        boolean pauseOver = nowNanos - sinceNanos >= HOSTED_PAUSE_NANOS;
        long entries = pauseOver ? entriesAfterPause : everyEntries;
        // When disk space is low, take a snapshot after fewer bytes of new entries. But wait until the entries are at
        // least as large as the last snapshot, because an earlier snapshot would save no space.
        long bytes = pauseOver ? Math.min(everyBytes, Math.max(logLimits.afterSnapshot(), writtenBytes)) : everyBytes;
        boolean limitReached = (entriesSince >= entries && (exactEntries || hasGrown()))
                || (bytesSince >= bytes && (exactBytes || hasGrown()));
        return !underWay && (wanted || intervalElapsed || limitReached);
    }

    /** Tells whether a snapshot that must eventually succeed may start now. The pause doubles after each failure. */
    boolean isAttemptDue(long nowNanos) {
        if (underWay) {
            return false;
        }
        if (!isPausing) {
            isPausing = true;
            pausedNanos = nowNanos;
        }
        return nowNanos - pausedNanos >= backoff * electionNanos;
    }

    boolean hasRequests() {
        return waiting.stream().anyMatch(NodeRequest::isOpen);
    }

    /** Tells whether a snapshot at {@code index} could start now and would satisfy a waiting request. */
    boolean isRequested(long index) {
        return !underWay && !waiting.isEmpty() && waiting.get(0).minIndex <= index;
    }

    /**
     * Schedules a check that the newest snapshot is still readable, because sending it to a follower has failed. The
     * check is delayed by one election timeout and covers all failures in that time, because most failures are caused
     * by the receiver rather than by a damaged snapshot.
     */
    public void onTransferFailed(long nowNanos) {
        if (!transferFailed && !underWay) {
            transferFailed = true;
            verifyAtNanos = nowNanos + electionNanos;
        }
    }

    boolean isVerificationDue(long nowNanos) {
        return transferFailed && !underWay && nowNanos - verifyAtNanos >= 0;
    }

    void beginVerification() {
        underWay = true;
        transferFailed = false;
    }

    /**
     * Marks the newest snapshot as unreadable, so that a replacement is taken. Waiting requests keep waiting for the
     * replacement.
     */
    void verificationFailed() {
        underWay = false;
        obsolete = true;
    }

    /**
     * Schedules a new snapshot even if no entry was applied since the newest one. Does nothing while a snapshot is in
     * progress.
     */
    void forceReplacement() {
        obsolete |= !underWay;
    }

    boolean isObsolete() {
        return obsolete;
    }

    /** Tells whether the log has grown enough, relative to the size of the last snapshot, to justify the next one. */
    private boolean hasGrown() {
        return growthPercent == 0
                || (!awaitsSize && (writtenBytes <= SMALL_BYTES || bytesSince >= writtenBytes / 100 * growthPercent));
    }

    /** Records the size of a snapshot that the state machine has restored. */
    void onRestored(SnapshotMetadata snapshot, long bytes) {
        if (awaitsSize && snapshot.index() == newest.index()) {
            awaitsSize = false;
            writtenBytes = bytes;
        }
    }

    /**
     * Schedules a new snapshot for a member that is missing from the newest snapshot's configuration, and would
     * therefore ignore that snapshot. Does nothing while a snapshot is in progress.
     */
    void demand() {
        demanded = !underWay;
    }

    void begin() {
        underWay = true;
        demanded = false;
        transferFailed = false;
        obsolete = false;
        backoff = Math.min(Math.max(1, 2 * backoff), MAX_BACKOFF);
        isPausing = false;
        startCounting();
    }

    /** Records that this node has written a new snapshot of the given size, which is now its newest snapshot. */
    public void advanceTo(SnapshotMetadata snapshot, long bytes) {
        newest = snapshot;
        writtenBytes = bytes;
        awaitsSize = false;
        backoff = 0;
    }

    /**
     * Records a snapshot from the leader as the newest one, and restarts the counters that trigger the next snapshot.
     */
    void receive(SnapshotMetadata snapshot) {
        newest = snapshot;
        writtenBytes = 0;
        awaitsSize = !checkpoints;
        obsolete = false;
        startCounting();
    }

    private void startCounting() {
        entriesSince = 0;
        bytesSince = 0;
        intervalStarted = false;
    }

    /** Ends the snapshot in progress without a result. Waiting requests keep waiting for the next snapshot. */
    void cancel() {
        underWay = false;
        demanded = false;
    }

    /**
     * Ends the snapshot in progress, and returns the requests that a snapshot at {@code index} satisfies. The other
     * requests keep waiting.
     */
    List<NodeRequest.TakeSnapshot> finish(long index) {
        cancel();
        List<NodeRequest.TakeSnapshot> covered =
                waiting.stream().filter(request -> request.minIndex <= index).toList();
        waiting.subList(0, covered.size()).clear();
        return covered;
    }

    /** Adds a request that waits for a snapshot covering at least the index {@code commit}. */
    public void await(NodeRequest.TakeSnapshot request, long commit) {
        request.minIndex = commit;
        waiting.removeIf(other -> !other.isOpen());
        waiting.add(request);
    }
}
