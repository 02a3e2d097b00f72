package dev.coracle.node.internal.snapshot;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.request.Request;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;

/**
 * When the next snapshot is due, and who waits for it. One is under way at a time: pinned by the applier, written by the
 * snapshot writer, recorded in the log by the storage writer. The check that the newest snapshot can still be read takes the
 * place of a snapshot under way.
 */
public final class SnapshotSchedule {
    /** What a snapshot may have and still cost so little that the number of entries alone decides about the next one. */
    static final long SMALL_BYTES = 4 << 20;

    private final long everyEntries;
    private final long everyBytes;
    private final long everyNanos;
    private final int growthPercent;

    /** Whether a limit counts however little the log has grown, because the application has set it. */
    private final boolean exactEntries;

    private final boolean exactBytes;
    private final long verifyDelayNanos;

    /** Ascending by least index. Invariant: a request succeeds only with a recorded snapshot that covers that index. */
    private final List<Request.TakeSnapshot> waiting = new ArrayList<>();

    private boolean underWay;
    private boolean demanded;
    private long entriesSince;
    private long bytesSince;

    /** Since when the interval runs, if it does: it begins at the first look after the start or after a snapshot. */
    private long sinceNanos;

    private boolean intervalStarted;

    /** What the last snapshot that was written here took; 0 if it is not known. */
    private long writtenBytes;

    /** The newest snapshot that the log knows or will know once all writes that are queued are done. */
    private SnapshotMetadata newest;

    /** Whether the newest snapshot is unreadable or wastes room, so that it is replaced even if nothing was applied since. */
    private boolean obsolete;

    /** Whether a transfer has failed since the last snapshot or check, and when the check for it is due. */
    private boolean transferFailed;

    private long verifyAtNanos;

    public SnapshotSchedule(NodeSettings settings, SnapshotMetadata recovered) {
        everyEntries = settings.snapshotEntries;
        everyBytes = settings.snapshotBytes;
        everyNanos = settings.snapshotIntervalNanos;
        growthPercent = settings.snapshotGrowthPercent;
        exactEntries = settings.snapshotEntriesGiven && !settings.snapshotGrowthGiven;
        exactBytes = settings.snapshotBytesGiven && !settings.snapshotGrowthGiven;
        verifyDelayNanos = settings.electionTicks * settings.tickNanos;
        newest = recovered;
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

    /** Counts an entry that was handed to the applier. */
    public void count(int sizeBytes) {
        entriesSince++;
        bytesSince += sizeBytes;
    }

    /** Tells whether a snapshot is to be begun without a request. */
    boolean isDue(long nowNanos) {
        if (!intervalStarted) {
            intervalStarted = true;
            sinceNanos = nowNanos;
        }
        boolean wanted = demanded || obsolete;
        boolean intervalElapsed = everyNanos > 0 && entriesSince > 0 && nowNanos - sinceNanos >= everyNanos;
        boolean limitReached = (entriesSince >= everyEntries && (exactEntries || hasGrown()))
                || (bytesSince >= everyBytes && (exactBytes || hasGrown()));
        return !underWay && (wanted || intervalElapsed || limitReached);
    }

    /** Tells whether a request waits that a snapshot at {@code index} would answer. */
    boolean isRequested(long index) {
        return !underWay && !waiting.isEmpty() && waiting.get(0).minIndex <= index;
    }

    /** Notes a failed transfer. Most failures are the receiver's, so those of one election timeout share a check. */
    public void onTransferFailed(long nowNanos) {
        if (!transferFailed && !underWay) {
            transferFailed = true;
            verifyAtNanos = nowNanos + verifyDelayNanos;
        }
    }

    boolean isVerificationDue(long nowNanos) {
        return transferFailed && !underWay && nowNanos - verifyAtNanos >= 0;
    }

    void beginVerification() {
        underWay = true;
        transferFailed = false;
    }

    /** Ends a check that failed. The requests wait for the replacement. */
    void verificationFailed() {
        underWay = false;
        obsolete = true;
    }

    /** Makes one due even if nothing was applied since the newest, unless one is under way. */
    void forceReplacement() {
        obsolete |= !underWay;
    }

    boolean isObsolete() {
        return obsolete;
    }

    /** Tells whether the log has grown by enough of what the next snapshot will take. */
    private boolean hasGrown() {
        return writtenBytes <= SMALL_BYTES || bytesSince >= writtenBytes / 100 * growthPercent;
    }

    /** Makes one due that is newer than the configuration now: for a member that the newest one does not know. */
    void demand() {
        demanded = !underWay;
    }

    void begin() {
        underWay = true;
        demanded = false;
        transferFailed = false;
        obsolete = false;
        startCounting();
    }

    /** Notes the newest one, written here and about to be recorded, and how many bytes its data took. */
    public void advanceTo(SnapshotMetadata snapshot, long bytes) {
        newest = snapshot;
        writtenBytes = bytes;
    }

    /** Notes a leader's, which covers everything that was counted. */
    void receive(SnapshotMetadata snapshot) {
        newest = snapshot;
        writtenBytes = 0;
        obsolete = false;
        startCounting();
    }

    private void startCounting() {
        entriesSince = 0;
        bytesSince = 0;
        intervalStarted = false;
    }

    /** Ends the one under way without a result. The requests wait for the next one. */
    void cancel() {
        underWay = false;
        demanded = false;
    }

    /** Ends the one under way, and returns the requests that it covers. Later ones wait for the next snapshot. */
    List<Request.TakeSnapshot> finish(long index) {
        cancel();
        List<Request.TakeSnapshot> covered =
                waiting.stream().filter(request -> request.minIndex <= index).toList();
        waiting.subList(0, covered.size()).clear();
        return covered;
    }

    /** Lets a request wait for a snapshot that covers the commit index. */
    public void await(Request.TakeSnapshot request, long commit) {
        request.minIndex = commit;
        waiting.removeIf(other -> !other.isOpen());
        waiting.add(request);
    }
}
