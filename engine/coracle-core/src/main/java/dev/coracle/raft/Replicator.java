package dev.coracle.raft;

import dev.coracle.raft.Storage.CompactedException;
import dev.coracle.raft.tracker.Configuration;
import dev.coracle.raft.tracker.Progress;
import dev.coracle.raft.tracker.ProgressState;
import dev.coracle.raft.tracker.ProgressTracker;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Replicates a leader's log to the other members, and advances the commit index from their responses (§5.3). */
final class Replicator {
    private final Server server;
    private final RaftLog raftLog;
    private final ProgressTracker tracker;

    Replicator(Server server, ProgressTracker tracker) {
        this.server = server;
        this.raftLog = server.raftLog;
        this.tracker = tracker;
    }

    // ---- sending

    /** Sends each member its missing entries, or an empty append with the commit index. */
    void broadcastAppend() {
        for (int i = 0; i < tracker.size(); i++) {
            if (tracker.idAt(i) != server.id) {
                maybeSendAppend(tracker.idAt(i), tracker.at(i), true);
            }
        }
    }

    /** Sends one member its missing entries, or an empty append with the commit index. */
    void sendAppend(long to) {
        Progress progress = tracker.get(to);
        if (progress != null) {
            maybeSendAppend(to, progress, true);
        }
    }

    /**
     * Sends an append to each member that is missing entries. For a newly added member, this starts the search for the
     * point where its log matches the leader's.
     */
    void probeAll() {
        for (int i = 0; i < tracker.size(); i++) {
            if (tracker.idAt(i) != server.id) {
                maybeSendAppend(tracker.idAt(i), tracker.at(i), false);
            }
        }
    }

    /** Sends a member as many of its missing entries as the in-flight limits allow. */
    void sendRest(long to) {
        Progress progress = tracker.get(to);
        if (to == server.id || progress == null) {
            return;
        }
        boolean sent = true;
        while (sent) {
            sent = maybeSendAppend(to, progress, false);
        }
    }

    /**
     * Sends the current commit index to a member, if that could advance the member's commit index beyond what earlier
     * messages have told it.
     */
    void bumpCommit(long to, Progress progress) {
        if (to != server.id && progress.canBumpCommit(raftLog.committed())) {
            maybeSendAppend(to, progress, true);
        }
    }

    private boolean maybeSendAppend(long to, Progress progress, boolean sendIfEmpty) {
        if (progress.isPaused()) {
            return false;
        }
        if (progress.requestedSnapshot() != 0) {
            return maybeSendSnapshot(to, progress);
        }
        long previous = progress.next() - 1;
        long previousTerm = raftLog.term(previous);
        if (previousTerm < 0) {
            return maybeSendSnapshot(to, progress);
        }
        @Nullable List<Entry> entries = List.of();
        // If the limit on unacknowledged appends is reached, send an empty append instead of entries. The
        // unacknowledged appends may all have been lost. The follower would then reject the empty append, which tells
        // the leader to resend them.
        if (progress.next() <= raftLog.lastIndex() && progress.mayCarryEntries()) {
            EntryFetch fetch = new EntryFetch(to, server.term(), !sendIfEmpty);
            try {
                entries = raftLog.entriesFrom(progress.next(), server.config.maxSizePerMessage, fetch);
            } catch (CompactedException compacted) {
                return maybeSendSnapshot(to, progress);
            }
            if (entries == null) {
                // Storage is fetching the entries asynchronously, and onEntriesFetched will resume sending.
                return false;
            }
        }
        if (entries.isEmpty() && !sendIfEmpty) {
            return false;
        }
        Message.Append append =
                new Message.Append(server.id, to, server.term(), previousTerm, previous, entries, raftLog.committed());
        if (!server.tuning.batchAppend || !server.outbox().joinAppend(append, server.config.maxSizePerMessage)) {
            server.send(append);
        }
        progress.sentEntries(entries.size(), Entries.payloadSize(entries));
        progress.sentCommit(raftLog.committed());
        return true;
    }

    /** Sends the latest snapshot to a member whose next entry has been compacted (§7). */
    private boolean maybeSendSnapshot(long to, Progress progress) {
        if (!progress.recentlyActive()) {
            server.log.debug("ignore sending snapshot to %x since it is not recently active", to);
            return false;
        }
        Snapshot snapshot = raftLog.snapshot(progress.requestedSnapshot(), to);
        if (snapshot == null) {
            server.log.debug(
                    "%x failed to send snapshot to %x because snapshot is temporarily unavailable", server.id, to);
            return false;
        }
        if (snapshot.isEmpty()) {
            throw server.log.fatal("need non-empty snapshot");
        }
        if (server.log.isDebug()) {
            server.log.debug(
                    "%x [firstindex: %d, commit: %d] sent snapshot[index: %d, term: %d] to %x [%s]",
                    server.id,
                    raftLog.firstIndex(),
                    raftLog.committed(),
                    snapshot.index(),
                    snapshot.term(),
                    to,
                    describe(to, progress));
        }
        progress.becomeSnapshot(snapshot.index());
        debug("%x paused sending replication messages to %x [%s]", to, progress);
        server.send(new Message.InstallSnapshot(server.id, to, server.term(), snapshot));
        return true;
    }

    /**
     * Sends heartbeats to all members. Each commit index is capped at the member's match index, because the member may
     * have conflicting entries beyond it.
     */
    void broadcastHeartbeat(Bytes context) {
        for (int i = 0; i < tracker.size(); i++) {
            long to = tracker.idAt(i);
            if (to != server.id) {
                Progress progress = tracker.at(i);
                long commit = Math.min(progress.match(), raftLog.committed());
                server.send(new Message.Heartbeat(server.id, to, server.term(), commit, context));
                progress.sentCommit(commit);
            }
        }
    }

    // ---- responses

    /**
     * Advances the commit index to the highest index that a quorum has stored, if that entry is from the current term
     * (§5.4.2).
     */
    boolean maybeCommit() {
        return raftLog.maybeCommit(server.term(), quorumIndex());
    }

    /** Returns the highest index that is stored on a quorum. */
    long quorumIndex() {
        Configuration configuration = server.configuration();
        return server.tuning.groupCommit
                ? configuration.committedIndex(tracker, server.groups)
                : configuration.committedIndex(tracker);
    }

    /** Handles a response to an append, and returns true if the member made progress. */
    boolean onAppendReply(Message.AppendReply message, Progress progress) {
        progress.setRecentlyActive(true);
        progress.updateCommitted(message.commit());
        if (message.requestSnapshot() != 0) {
            return onSnapshotRequest(message, progress);
        }
        if (message.reject()) {
            onRejection(message, progress);
            return false;
        }
        long index = message.index();
        // The leader may be probing for the point where the member's log matches its own. An acknowledgment of the
        // match index confirms that point, so it counts as progress although the index does not advance.
        boolean confirmsProbe = progress.match() == index && progress.state() == ProgressState.PROBE;
        if (!progress.maybeUpdate(index) && !confirmsProbe) {
            return false;
        }
        switch (progress.state()) {
            case PROBE -> progress.becomeReplicate();
            case SNAPSHOT -> {
                // Resume normal replication as soon as the leader's log contains the member's next entry. It does not
                // matter whether the member caught up with the pending snapshot or with another one.
                if (progress.match() + 1 >= raftLog.firstIndex()) {
                    debug(
                            "%x recovered from needing snapshot, resumed sending replication messages to %x [%s]",
                            message.from(), progress);
                    progress.becomeProbe();
                    progress.becomeReplicate();
                }
            }
            case REPLICATE -> progress.inflights().freeUpTo(index);
        }
        return true;
    }

    /**
     * Handles a rejected append by choosing an earlier index to probe. The follower's hint is its last entry that could
     * match. The leader also skips its own entries whose term is higher than the hint's term. Finding the matching
     * entry
     * therefore takes one round trip per term instead of one per entry. In this example, the rows show the term of each
     * entry:
     *
     * <pre>
     *   index     1 2 3 4 5 6 7 8 9
     *   leader    1 3 3 3 5 5 5 5 5
     *   follower  1 1 1 1 2 3 6 6 6
     * </pre>
     *
     * <p>The follower rejects index 9 with the hint (term 3, index 6). The leader's entries 5 and 6 have term 5 and so
     * cannot match, and the leader probes index 4 next.
     */
    private void onRejection(Message.AppendReply message, Progress progress) {
        server.log.debug(
                "%x received MsgAppResp(rejected, hint: (index %d, term %d)) from %x for index %d",
                server.id, message.rejectHint(), message.logTerm(), message.from(), message.index());
        long probe = message.rejectHint();
        if (message.logTerm() > 0) {
            probe = raftLog.findConflictByTerm(message.rejectHint(), message.logTerm())
                    .index();
        }
        if (progress.maybeDecreaseTo(message.index(), probe)) {
            debug("%x decreased progress of %x to [%s]", message.from(), progress);
            if (progress.state() == ProgressState.REPLICATE) {
                progress.becomeProbe();
            }
            sendAppend(message.from());
        }
    }

    /** Handles a follower's request for a snapshot. The follower accepts no entries until it receives one. */
    private boolean onSnapshotRequest(Message.AppendReply message, Progress progress) {
        // The snapshot request also identifies the follower's last durable entry. If the leader's log has that entry,
        // count it as acknowledged by the follower. The requested snapshot must include the entry, and can do so only
        // once the entry is committed. Without this acknowledgment, the entry might never reach a quorum.
        boolean moved = message.logTerm() > 0
                && raftLog.matches(message.logTerm(), message.rejectHint())
                && progress.maybeUpdate(message.rejectHint());
        progress.requestSnapshot(message.requestSnapshot());
        maybeSendAppend(message.from(), progress, true);
        return moved;
    }

    /** Resumes sending to a member after storage has fetched the entries for it. */
    RequestOutcome onEntriesFetched(EntryFetch fetch) {
        Progress progress = tracker.get(fetch.to());
        if (progress == null) {
            return RequestOutcome.NOT_MEMBER;
        }
        if (fetch.all()) {
            sendRest(fetch.to());
        } else {
            maybeSendAppend(fetch.to(), progress, true);
        }
        return RequestOutcome.ACCEPTED;
    }

    /** Changes a member's limit of in-flight appends, and sends more entries if the new limit allows it. */
    void adjustInflight(long to, Progress progress, int maxMessages) {
        boolean wasFull = progress.inflights().isFull();
        progress.inflights().setMaxMessages(maxMessages);
        if (wasFull && !progress.inflights().isFull() && progress.state() == ProgressState.REPLICATE) {
            progress.setPaused(false);
        }
        sendRest(to);
    }

    void onHeartbeatReply(long from, Progress progress) {
        progress.setRecentlyActive(true);
        progress.setPaused(false);
        if (progress.match() < raftLog.lastIndex() || progress.state() == ProgressState.PROBE) {
            maybeSendAppend(from, progress, true);
        }
    }

    void onUnreachable(long from, Progress progress) {
        // The pipelined appends have probably been lost, so go back to sending one append at a time (probing).
        if (progress.state() == ProgressState.REPLICATE) {
            progress.becomeProbe();
        }
        debug("%x failed to send message to %x because it is unreachable [%s]", from, progress);
    }

    void onSnapshotStatus(long from, Progress progress, boolean failed) {
        if (progress.state() != ProgressState.SNAPSHOT) {
            return;
        }
        if (failed) {
            // The transfer failed, so forget the snapshot's index first. Otherwise becomeProbe() would resume
            // replication after the snapshot instead of after the member's match index.
            progress.clearPendingSnapshot();
            progress.becomeProbe();
            debug("%x snapshot failed, resumed sending replication messages to %x [%s]", from, progress);
        } else {
            progress.becomeProbe();
            debug("%x snapshot succeeded, resumed sending replication messages to %x [%s]", from, progress);
        }
        // Pause appends to the member. They resume when it acknowledges the snapshot or responds to a heartbeat.
        progress.setPaused(true);
    }

    private void debug(String format, long peer, Progress progress) {
        if (server.log.isDebug()) {
            server.log.debug(format, server.id, peer, describe(peer, progress));
        }
    }

    private String describe(long peer, Progress progress) {
        return Leader.describe(server, peer, progress);
    }
}
