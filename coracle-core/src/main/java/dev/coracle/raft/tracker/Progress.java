package dev.coracle.raft.tracker;

import dev.coracle.raft.Check;

/**
 * What a leader knows of one member's log, and how it may send to it.
 *
 * <p>A member is probed until it has accepted an append, then replicated to; a rejection or a lost message leads back
 * to probing, and a member that needs compacted entries waits in the snapshot state. The methods named {@code becomeX}
 * and the answers to appends are the only transitions.
 */
public final class Progress {
    /**
     * The highest index at which the member's log is known to equal the leader's: {@code matchIndex} of Figure 2. Never
     * falls, and {@code 0 <= match < next}.
     */
    private long match;

    /**
     * The index of the next entry to send: {@code nextIndex} of Figure 2. In the snapshot state it lies just behind the
     * snapshot; while replicating, {@code (match, next)} is what is in flight.
     */
    private long next;

    /**
     * The highest commit index that has been sent to the member. It may exceed {@code next - 1}. It is lowered when
     * messages may have been lost, so that the commit index is sent again.
     */
    private long sentCommit;

    private ProgressState state = ProgressState.PROBE;

    /** The index of the snapshot under way; 0 unless in the snapshot state, or if it has failed. */
    private long pendingSnapshot;

    /** The least index of a snapshot that the member asked for; 0 if it did not, or is being sent one. */
    private long requestedSnapshot;

    /** The member's commit index, as far as it has told; 0 if it has not. Never falls. */
    private long committed;

    /** Whether the member was heard of since the last check of the quorum. */
    private boolean recentlyActive;

    /**
     * Whether the next append must wait for a response. While probing, an append with entries is outstanding. While
     * replicating, the window was full after the last append. This is a separate flag so that a heartbeat response can
     * allow one more append despite a full window; otherwise replication would stall if all in-flight appends were
     * lost.
     */
    private boolean paused;

    /** The appends with entries under way; empty unless replicating. */
    private final Inflights inflights;

    /** Creates the progress of a member whose log is unknown, to be probed starting at {@code next}. */
    public Progress(long next, Inflights inflights) {
        Check.that(next > 0, "next %d of a new member must be positive", next);
        this.next = next;
        this.inflights = inflights;
    }

    /** The highest index at which the member's log is known to equal the leader's; 0 if none. */
    public long match() {
        return match;
    }

    /** The index of the next entry to send. */
    public long next() {
        return next;
    }

    /** How the leader replicates to the member. */
    public ProgressState state() {
        return state;
    }

    /** The index of the snapshot under way; 0 if none, or if it has failed. */
    public long pendingSnapshot() {
        return pendingSnapshot;
    }

    /** The highest commit index in flight to the member. */
    public long sentCommit() {
        return sentCommit;
    }

    /** The least index of a snapshot that the member asked for; 0 if it did not, or is being sent one. */
    public long requestedSnapshot() {
        return requestedSnapshot;
    }

    /** The member's commit index, as far as it has told; 0 if it has not. */
    public long committed() {
        return committed;
    }

    /** Records the commit index that the member has reported. */
    public void updateCommitted(long index) {
        committed = Math.max(committed, index);
    }

    /** Tells whether the member was heard of since {@link #setRecentlyActive} was last told otherwise. */
    public boolean recentlyActive() {
        return recentlyActive;
    }

    /** The appends under way. */
    public Inflights inflights() {
        return inflights;
    }

    /** Tells whether nothing may be sent to the member now. */
    public boolean isPaused() {
        return switch (state) {
            case PROBE, REPLICATE -> paused;
            case SNAPSHOT -> true;
        };
    }

    /** Sets or lifts the pause of appends that {@link #isPaused} shows outside the snapshot state. */
    public void setPaused(boolean paused) {
        this.paused = paused;
    }

    /** Records that the member has responded, or clears that flag for the next quorum check. */
    public void setRecentlyActive(boolean recentlyActive) {
        this.recentlyActive = recentlyActive;
    }

    /** Switches to probing, starting after the match index or after a snapshot that was being sent. */
    public void becomeProbe() {
        // Only in the snapshot state is there a pending snapshot, and only if it was not reported as failed.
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

    /** Waits for the member to take the snapshot that covers everything up to {@code index}. */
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
     * Notes an append of {@code count} entries, possibly none, from {@link #next} on. Not allowed in the snapshot
     * state.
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

    /** Notes that a message with this commit index was sent. */
    public void sentCommit(long commit) {
        sentCommit = commit;
    }

    /**
     * Checks whether sending an append would let the member commit more. A member cannot commit beyond the entries sent
     * to it, so a commit index that already covers them is enough.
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
            // Only one probe is outstanding, so a current rejection must refer to the entry before next.
            if (next - 1 != rejected) {
                return false;
            }
            next = Math.max(Math.min(rejected, hint + 1), match + 1);
            paused = false;
        }
        lowerSentCommit();
        return true;
    }

    /** Lowers the sent commit index, because the messages from {@link #next} on may have been lost. */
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
