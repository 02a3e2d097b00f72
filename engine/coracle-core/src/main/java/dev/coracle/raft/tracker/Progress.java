package dev.coracle.raft.tracker;

import dev.coracle.raft.Check;

/**
 * The leader's view of one member's replication progress.
 *
 * <p>The leader probes a member with one append at a time until the member accepts one, and then pipelines appends.
 * After a rejection or a lost message, the leader returns to probing. If the member needs entries that have been
 * compacted, the leader sends a snapshot and pauses appends. See {@link ProgressState}.
 */
public final class Progress {
    /**
     * The highest index at which the member's log is known to match the leader's (Raft's {@code matchIndex}). It never
     * decreases, and {@code 0 <= match < next}.
     */
    private long match;

    /**
     * The index of the next entry to send (Raft's {@code nextIndex}). While a snapshot is being sent, this is the first
     * index after the snapshot. During pipelined replication, the entries between {@code match} and {@code next}, both
     * exclusive, are in flight.
     */
    private long next;

    /**
     * The highest commit index that has been sent to the member. It may exceed {@code next - 1}. It is lowered when
     * messages may have been lost, so that the commit index is sent again.
     */
    private long sentCommit;

    private ProgressState state = ProgressState.PROBE;

    /**
     * The index of the snapshot that is being sent to the member, or 0 if none is being sent or the transfer has
     * failed.
     */
    private long pendingSnapshot;

    /**
     * The minimum index of the snapshot that the member has requested, or 0 if it has requested none. It is reset to 0
     * when the leader starts sending a snapshot.
     */
    private long requestedSnapshot;

    /** The highest commit index that the member has reported, or 0 if it has reported none. */
    private long committed;

    /** Whether the member has responded since the leader's last quorum check. */
    private boolean recentlyActive;

    /**
     * Whether the leader must wait for a response before it sends this member another append. The flag is set after a
     * probe with entries has been sent, or when the window of in-flight appends becomes full.
     *
     * <p>A heartbeat response clears the flag even if the window is still full. Otherwise replication would stall if
     * all in-flight appends were lost.
     */
    private boolean paused;

    /**
     * The non-empty appends that the member has not yet acknowledged. They are tracked only during pipelined
     * replication.
     */
    private final Inflights inflights;

    /**
     * Creates the replication state for a member about whose log nothing is known yet. The first append to it will
     * start at index {@code next}.
     */
    public Progress(long next, Inflights inflights) {
        Check.that(next > 0, "next %d of a new member must be positive", next);
        this.next = next;
        this.inflights = inflights;
    }

    /** Returns the highest index at which the member's log is known to match the leader's, or 0 if none is known. */
    public long match() {
        return match;
    }

    /** Returns the index of the next entry to send to the member. */
    public long next() {
        return next;
    }

    /**
     * Returns the replication mode for this member: probing with single appends, pipelining appends, or sending a
     * snapshot.
     */
    public ProgressState state() {
        return state;
    }

    /**
     * Returns the index of the snapshot that is being sent to the member, or 0 if none is being sent or the transfer
     * has failed.
     */
    public long pendingSnapshot() {
        return pendingSnapshot;
    }

    /** Returns the highest commit index that has been sent to the member. */
    public long sentCommit() {
        return sentCommit;
    }

    /**
     * Returns the minimum index of the snapshot that the member has requested, or 0 if it has requested none or a
     * snapshot is already being sent.
     */
    public long requestedSnapshot() {
        return requestedSnapshot;
    }

    /** Returns the highest commit index that the member has reported, or 0 if it has reported none. */
    public long committed() {
        return committed;
    }

    /** Records the commit index that the member has reported. */
    public void updateCommitted(long index) {
        committed = Math.max(committed, index);
    }

    /** Returns true if the member has responded since the leader's last quorum check. */
    public boolean recentlyActive() {
        return recentlyActive;
    }

    /** Returns the window of appends that the member has not yet acknowledged. */
    public Inflights inflights() {
        return inflights;
    }

    /** Returns true if the leader must not send appends to the member at the moment. */
    public boolean isPaused() {
        return switch (state) {
            case PROBE, REPLICATE -> paused;
            case SNAPSHOT -> true;
        };
    }

    /**
     * Pauses or resumes appends to the member. While a snapshot is being sent, appends stay paused regardless of this
     * flag.
     */
    public void setPaused(boolean paused) {
        this.paused = paused;
    }

    /** Records that the member has responded, or clears that flag for the next quorum check. */
    public void setRecentlyActive(boolean recentlyActive) {
        this.recentlyActive = recentlyActive;
    }

    /**
     * Switches to probing, in which the leader sends one append at a time until the member accepts one. The first probe
     * starts after the match index, or after the snapshot's index if a snapshot was being sent.
     */
    public void becomeProbe() {
        // If a snapshot has been sent or is being sent, probe from the entry after that snapshot. In all other cases
        // pendingSnapshot is 0, so probing starts after the match index.
        next = Math.max(match, pendingSnapshot) + 1;
        enter(ProgressState.PROBE);
        lowerSentCommit();
    }

    /** Switches to pipelined replication, starting after the match index. */
    public void becomeReplicate() {
        next = match + 1;
        enter(ProgressState.REPLICATE);
    }

    /** Records that the member has requested a snapshot that covers at least {@code index}. */
    public void requestSnapshot(long index) {
        if (state == ProgressState.SNAPSHOT) {
            // A snapshot is already being sent. If it is too old, the member will ask again.
            return;
        }
        if (state == ProgressState.REPLICATE) {
            // Stop pipelining, because the member rejects appends while it waits for the snapshot.
            becomeProbe();
        }
        requestedSnapshot = index;
        paused = false;
    }

    /** Tells whether the next append may carry entries. */
    public boolean mayCarryEntries() {
        return !inflights.isClosed() && (state != ProgressState.REPLICATE || !inflights.isFull());
    }

    /**
     * Switches to the snapshot state, in which the leader waits for the member to install the snapshot with the given
     * index.
     */
    public void becomeSnapshot(long index) {
        enter(ProgressState.SNAPSHOT);
        pendingSnapshot = index;
        next = index + 1;
        sentCommit = index;
    }

    private void enter(ProgressState newState) {
        state = newState;
        paused = false;
        pendingSnapshot = 0;
        requestedSnapshot = 0;
        inflights.reset();
    }

    /**
     * Records that the snapshot transfer failed. Call this before {@link #becomeProbe}, which would otherwise resume
     * after the snapshot.
     */
    public void clearPendingSnapshot() {
        pendingSnapshot = 0;
    }

    /**
     * Records that an append with {@code count} entries, starting at {@link #next}, was sent. The count may be 0. This
     * must not be called while a snapshot is being sent.
     */
    public void sentEntries(int count, long payloadBytes) {
        switch (state) {
            case PROBE -> paused |= count > 0;
            case REPLICATE -> {
                if (count > 0) {
                    // Advance optimistically, so that the next append can be sent before this one is acknowledged.
                    next += count;
                    inflights.add(next - 1, payloadBytes);
                }
                paused = inflights.isFull();
            }
            case SNAPSHOT -> throw Check.fail("append from %d sent while a snapshot is under way", next);
        }
    }

    /** Records that the given commit index was sent to the member. */
    public void sentCommit(long commit) {
        sentCommit = commit;
    }

    /**
     * Checks whether sending the given commit index could advance the member's commit index. The result is false if
     * that index was already sent, or if the member was already told that all entries sent to it are committed.
     */
    public boolean canBumpCommit(long commit) {
        return commit > sentCommit && sentCommit < next - 1;
    }

    /**
     * Records that the member has acknowledged all entries up to {@code index}.
     *
     * @return true if the match index advanced
     */
    public boolean maybeUpdate(long index) {
        if (index <= match) {
            return false;
        }
        match = index;
        next = Math.max(next, index + 1);
        paused = false;
        return true;
    }

    /**
     * Handles the member's rejection of the append after index {@code rejected}. Late and duplicate rejections are
     * ignored.
     *
     * @param hint the highest index at which the member's log may match
     * @return true if the rejection was current, in which case the next append must start at {@link #next}
     */
    public boolean maybeDecreaseTo(long rejected, long hint) {
        if (state == ProgressState.REPLICATE) {
            if (rejected <= match) {
                return false;
            }
            next = match + 1;
        } else {
            // While probing, only one append is in flight, and its previous log index is next - 1. A rejection of any
            // other index is stale, so ignore it.
            if (next - 1 != rejected) {
                return false;
            }
            next = Math.max(Math.min(rejected, hint + 1), match + 1);
            paused = false;
        }
        lowerSentCommit();
        return true;
    }

    /**
     * Lowers {@code sentCommit} to at most {@code next - 1}. The appends from index {@link #next} on may have been
     * lost, so the member may not have received the commit index that they carried.
     */
    private void lowerSentCommit() {
        sentCommit = Math.min(sentCommit, next - 1);
    }

    /** Formats this progress as etcd does. The caller passes whether the member is a learner. */
    public String describe(boolean learner) {
        StringBuilder text = new StringBuilder();
        text.append(state.etcdName())
                .append(" match=")
                .append(match)
                .append(" next=")
                .append(next);
        if (learner) {
            text.append(" learner");
        }
        if (isPaused()) {
            text.append(" paused");
        }
        if (pendingSnapshot > 0) {
            text.append(" pendingSnap=").append(pendingSnapshot);
        }
        if (!recentlyActive) {
            text.append(" inactive");
        }
        if (inflights.count() > 0) {
            text.append(" inflight=").append(inflights.count());
            if (inflights.isFull()) {
                text.append("[full]");
            }
        }
        return text.toString();
    }
}
