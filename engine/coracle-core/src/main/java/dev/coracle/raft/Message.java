package dev.coracle.raft;

import java.util.List;

/**
 * A message between Raft servers, or between a server and its own storage and apply threads. Each message type is an
 * immutable record with only its own fields, and the accessors of this interface return zero values for fields that a
 * type lacks. The records include the fields of both etcd and raft-rs; fields that the cluster's protocol does not use
 * are zero.
 */
public sealed interface Message {
    /** Returns the type of this message. */
    MessageType type();

    /** Returns the sender's ID, or {@link RawNode#NONE} for a message that a server generates for itself. */
    default long from() {
        return RawNode.NONE;
    }

    /** Returns the receiver's ID. */
    default long to() {
        return RawNode.NONE;
    }

    /** Returns the sender's term, or 0 for a message that is valid in any term. */
    default long term() {
        return 0;
    }

    /** Returns the term of a log entry. Which entry it refers to depends on the message type. */
    default long logTerm() {
        return 0;
    }

    /** Returns the index of a log entry. Which entry it refers to depends on the message type. */
    default long index() {
        return 0;
    }

    /** Returns the entries that this message carries. If they have indexes, those are consecutive. */
    default List<Entry> entries() {
        return List.of();
    }

    /** Returns the sender's commit index, or 0 if this message does not carry one. */
    default long commit() {
        return 0;
    }

    /** Returns the snapshot that this message carries, or {@link Snapshot#EMPTY}. */
    default Snapshot snapshot() {
        return Snapshot.EMPTY;
    }

    /** Returns true if this message is a response that rejects its request. */
    default boolean reject() {
        return false;
    }

    /** Returns, for a rejected append, the highest index at which the follower's log may match the leader's. */
    default long rejectHint() {
        return 0;
    }

    /** Returns the opaque bytes that the receiver echoes in its response. */
    default Bytes context() {
        return Bytes.EMPTY;
    }

    /** Returns the vote to persist, for a message to the storage thread. */
    default long vote() {
        return RawNode.NONE;
    }

    /** Returns the messages to deliver after the storage or apply thread has completed this message's work. */
    default List<Message> responses() {
        return List.of();
    }

    /** A local message that makes the server start an election. */
    record Hup() implements Message {
        @Override
        public MessageType type() {
            return MessageType.HUP;
        }
    }

    /** A local message that makes the leader send heartbeats. */
    record Beat() implements Message {
        @Override
        public MessageType type() {
            return MessageType.BEAT;
        }
    }

    /**
     * A proposal of entries for the leader to append. The entries have no term or index yet. The message has no term
     * either, so that it can be forwarded.
     */
    record Propose(long from, long to, List<Entry> entries) implements Message {
        @Override
        public MessageType type() {
            return MessageType.PROPOSE;
        }
    }

    /**
     * The AppendEntries request, with which a leader replicates log entries (§5.3).
     *
     * @param index the index of the entry that precedes {@code entries} (prevLogIndex)
     * @param logTerm the term of that entry (prevLogTerm)
     * @param commit the leader's commit index
     */
    record Append(long from, long to, long term, long logTerm, long index, List<Entry> entries, long commit)
            implements Message {
        /** Returns a copy of this message with the given entries and commit index. All other fields are unchanged. */
        Append with(List<Entry> newEntries, long newCommit) {
            return new Append(from, to, term, logTerm, index, newEntries, newCommit);
        }

        @Override
        public MessageType type() {
            return MessageType.APPEND;
        }
    }

    /**
     * A follower's response to {@link Append} or {@link InstallSnapshot}.
     *
     * @param index if accepted, the last index that matches the leader's log; if rejected, the rejected index
     * @param rejectHint if rejected, the highest index at which the logs may match
     * @param logTerm if rejected, the follower's term at the hinted index, or 0 if it has none
     * @param commit the follower's commit index (raft-rs only)
     * @param requestSnapshot if the follower requests a snapshot instead of entries, the minimum index of that snapshot
     *     (raft-rs only)
     */
    record AppendReply(
            long from,
            long to,
            long term,
            long index,
            boolean reject,
            long rejectHint,
            long logTerm,
            long commit,
            long requestSnapshot)
            implements Message {
        /** Returns a response that acknowledges all entries up to and including {@code index}. */
        public static AppendReply accepted(long from, long to, long term, long index) {
            return new AppendReply(from, to, term, index, false, 0, 0, 0, 0);
        }

        /** Returns a response that rejects the append whose preceding entry is at {@code index}. */
        public static AppendReply rejected(long from, long to, long term, long index, long hint, long hintTerm) {
            return new AppendReply(from, to, term, index, true, hint, hintTerm, 0, 0);
        }

        /** Returns a copy of this response that carries the follower's commit index. */
        AppendReply withCommit(long commitIndex) {
            return new AppendReply(from, to, term, index, reject, rejectHint, logTerm, commitIndex, requestSnapshot);
        }

        @Override
        public MessageType type() {
            return MessageType.APPEND_REPLY;
        }
    }

    /** A request for a vote or a pre-vote. */
    sealed interface VoteRequest extends Message {
        /**
         * Returns true if the leader asked the candidate to take over, in which case voters ignore the leader's lease
         * (thesis §3.10).
         */
        boolean leaderTransfer();

        /** Returns the term of the entry at the candidate's {@link #commit} index (raft-rs only). */
        long commitTerm();

        /** Returns the candidate's election priority (raft-rs only). */
        long priority();

        /** Creates a vote or pre-vote request for a candidate whose log ends with the entry {@code last}. */
        static VoteRequest of(boolean preVote, long from, long to, long term, EntryId last, boolean leaderTransfer) {
            return of(preVote, from, to, term, last, leaderTransfer, EntryId.NONE, 0);
        }

        /**
         * Creates a vote or pre-vote request that also carries the candidate's priority and last committed entry. To
         * omit the committed entry, pass a {@code commit} whose term and index are 0.
         */
        static VoteRequest of(
                boolean preVote,
                long from,
                long to,
                long term,
                EntryId last,
                boolean leaderTransfer,
                EntryId commit,
                long priority) {
            long logTerm = last.term();
            long index = last.index();
            return preVote
                    ? new PreVote(
                            from, to, term, logTerm, index, leaderTransfer, commit.index(), commit.term(), priority)
                    : new Vote(from, to, term, logTerm, index, leaderTransfer, commit.index(), commit.term(), priority);
        }
    }

    /** A response to a vote or pre-vote request. */
    sealed interface VoteResponse extends Message {
        /** Returns the term of the entry at the voter's {@link #commit} index (raft-rs only). */
        long commitTerm();

        /** Creates a response that grants or rejects a vote or pre-vote. */
        static VoteResponse of(boolean preVote, long from, long to, long term, boolean reject) {
            return of(preVote, from, to, term, reject, EntryId.NONE);
        }

        /**
         * Creates a vote or pre-vote response that also carries the voter's last committed entry. To omit the committed
         * entry, pass a {@code commit} whose term and index are 0.
         */
        static VoteResponse of(boolean preVote, long from, long to, long term, boolean reject, EntryId commit) {
            return preVote
                    ? new PreVoteReply(from, to, term, reject, commit.index(), commit.term())
                    : new VoteReply(from, to, term, reject, commit.index(), commit.term());
        }
    }

    /** The RequestVote request (§5.2). {@code index} and {@code logTerm} identify the candidate's last log entry. */
    record Vote(
            long from,
            long to,
            long term,
            long logTerm,
            long index,
            boolean leaderTransfer,
            long commit,
            long commitTerm,
            long priority)
            implements VoteRequest {
        @Override
        public MessageType type() {
            return MessageType.VOTE;
        }
    }

    /** The response to a {@link Vote} request, which grants or rejects the vote. */
    record VoteReply(long from, long to, long term, boolean reject, long commit, long commitTerm)
            implements VoteResponse {
        @Override
        public MessageType type() {
            return MessageType.VOTE_REPLY;
        }
    }

    /** The InstallSnapshot request, with which a leader sends a snapshot to a lagging follower (§7). */
    record InstallSnapshot(long from, long to, long term, Snapshot snapshot) implements Message {
        @Override
        public MessageType type() {
            return MessageType.INSTALL_SNAPSHOT;
        }
    }

    /**
     * A leader's heartbeat. Its {@code commit} index never exceeds the last index that the receiver is known to have.
     */
    record Heartbeat(long from, long to, long term, long commit, Bytes context) implements Message {
        @Override
        public MessageType type() {
            return MessageType.HEARTBEAT;
        }
    }

    /** The response to a {@link Heartbeat}. {@code commit} is the follower's commit index (raft-rs only). */
    record HeartbeatReply(long from, long to, long term, Bytes context, long commit) implements Message {
        @Override
        public MessageType type() {
            return MessageType.HEARTBEAT_REPLY;
        }
    }

    /** A local report from the transport that the node {@code from} is unreachable. */
    record Unreachable(long from) implements Message {
        @Override
        public MessageType type() {
            return MessageType.UNREACHABLE;
        }
    }

    /**
     * A local report from the transport that a snapshot transfer to the node {@code from} has ended. {@code reject} is
     * true if the transfer failed.
     */
    record SnapshotStatus(long from, boolean reject) implements Message {
        @Override
        public MessageType type() {
            return MessageType.SNAPSHOT_STATUS;
        }
    }

    /** A local message that makes the leader step down unless it has recently heard from a quorum. */
    record CheckQuorum() implements Message {
        @Override
        public MessageType type() {
            return MessageType.CHECK_QUORUM;
        }
    }

    /** A request to transfer leadership to the node {@code from} (thesis §3.10). */
    record TransferLeader(long from, long to, long term) implements Message {
        @Override
        public MessageType type() {
            return MessageType.TRANSFER_LEADER;
        }
    }

    /**
     * A leader's instruction to the receiver to start an election immediately, which completes a leadership transfer
     * (thesis §3.10).
     */
    record TimeoutNow(long from, long to, long term) implements Message {
        @Override
        public MessageType type() {
            return MessageType.TIMEOUT_NOW;
        }
    }

    /**
     * A request for a read index, for a linearizable read (thesis §6.4). The data of its single entry is echoed in the
     * response.
     */
    record ReadIndex(long from, long to, List<Entry> entries) implements Message {
        @Override
        public MessageType type() {
            return MessageType.READ_INDEX;
        }
    }

    /** The response to a {@link ReadIndex} request, with the index that must be applied before the read. */
    record ReadIndexReply(long from, long to, long term, long index, List<Entry> entries) implements Message {
        @Override
        public MessageType type() {
            return MessageType.READ_INDEX_REPLY;
        }
    }

    /** A pre-vote request, which asks whether a {@link Vote} for {@code term} would be granted (thesis §9.6). */
    record PreVote(
            long from,
            long to,
            long term,
            long logTerm,
            long index,
            boolean leaderTransfer,
            long commit,
            long commitTerm,
            long priority)
            implements VoteRequest {
        @Override
        public MessageType type() {
            return MessageType.PRE_VOTE;
        }
    }

    /** The response to a {@link PreVote} request, which grants or rejects the pre-vote. */
    record PreVoteReply(long from, long to, long term, boolean reject, long commit, long commitTerm)
            implements VoteResponse {
        @Override
        public MessageType type() {
            return MessageType.PRE_VOTE_REPLY;
        }
    }

    /**
     * A request to the storage thread to persist entries, a hard state and a snapshot, each of which may be empty. The
     * entries overwrite any stored entries from their first index on. The thread must sync everything to disk before it
     * delivers {@code responses}. If there are no responses, it need not sync.
     */
    record StorageAppend(
            long from, HardState hardState, List<Entry> entries, Snapshot snapshot, List<Message> responses)
            implements Message {
        @Override
        public MessageType type() {
            return MessageType.STORAGE_APPEND;
        }

        @Override
        public long to() {
            return RawNode.APPEND_THREAD;
        }

        @Override
        public long term() {
            return hardState.term();
        }

        @Override
        public long vote() {
            return hardState.vote();
        }

        @Override
        public long commit() {
            return hardState.commit();
        }
    }

    /**
     * The storage thread's confirmation that a write is durable. The log is durable up to the entry identified by
     * {@code logTerm} and {@code index}. A non-empty {@code snapshot} is durable too. {@code term} is the server's term
     * at the time it requested the write.
     */
    record StorageAppendReply(long to, long term, long logTerm, long index, Snapshot snapshot) implements Message {
        @Override
        public MessageType type() {
            return MessageType.STORAGE_APPEND_REPLY;
        }

        @Override
        public long from() {
            return RawNode.APPEND_THREAD;
        }
    }

    /** A request to the apply thread to apply committed entries in order. */
    record StorageApply(long from, List<Entry> entries, List<Message> responses) implements Message {
        @Override
        public MessageType type() {
            return MessageType.STORAGE_APPLY;
        }

        @Override
        public long to() {
            return RawNode.APPLY_THREAD;
        }
    }

    /** The apply thread's confirmation that the entries have been applied. */
    record StorageApplyReply(long to, List<Entry> entries) implements Message {
        @Override
        public MessageType type() {
            return MessageType.STORAGE_APPLY_REPLY;
        }

        @Override
        public long from() {
            return RawNode.APPLY_THREAD;
        }
    }

    /** A message that makes a follower forget its leader, so that it can vote for another server immediately. */
    record ForgetLeader(long from, long to, long term) implements Message {
        @Override
        public MessageType type() {
            return MessageType.FORGET_LEADER;
        }
    }
}
