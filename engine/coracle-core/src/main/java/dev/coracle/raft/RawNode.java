package dev.coracle.raft;

import dev.coracle.raft.Message.StorageAppend;
import dev.coracle.raft.Message.StorageAppendReply;
import dev.coracle.raft.Message.StorageApply;
import dev.coracle.raft.Message.StorageApplyReply;
import dev.coracle.raft.tracker.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A Raft server as a deterministic state machine without I/O. The caller feeds it ticks, messages and proposals, and
 * carries out the work in each resulting {@link Ready}. This class is not thread-safe.
 *
 * <pre>
 *   while (running) {
 *       raw.tick() periodically; raw.step(message) for each received message; raw.propose(data)
 *       if (raw.hasReady()) {
 *           Ready ready = raw.ready();
 *           store ready.hardState(), ready.entries(), ready.snapshot(), and sync if ready.mustSync()
 *               or if there is a snapshot;
 *           send ready.messages(); apply ready.snapshot() and ready.committedEntries();
 *           raw.advance();
 *       }
 *   }
 * </pre>
 *
 * <p>With {@link RaftConfig.Builder#asyncStorageWrites}, {@code advance} is not used. Storing and applying are instead
 * requested by messages to {@link #APPEND_THREAD} and {@link #APPLY_THREAD}, whose responses must all be passed to
 * {@link #step} in order. If a write fails, stop using the server.
 *
 * <p>A {@link Check.BrokenInvariantException} from any method indicates a bug or a damaged log, and the server must not
 * be used again.
 */
public final class RawNode {
    /** The ID that stands for no node, for example if there is no leader. */
    public static final long NONE = 0;

    /** The ID of the local storage thread, to which {@link StorageAppend} messages are addressed. */
    public static final long APPEND_THREAD = -1;

    /** The ID of the local apply thread, to which {@link StorageApply} messages are addressed. */
    public static final long APPLY_THREAD = -2;

    final Server server;
    private final boolean async;

    /** The soft and hard state in the last {@link Ready}, so that the next one reports only changes. */
    private SoftState shownSoftState;

    private HardState shownHardState;

    /**
     * The messages that this server has sent to itself, such as the acknowledgment of its own entries. {@link #advance}
     * delivers them once the current {@link Ready} has been processed. Null if no {@code Ready} is outstanding, or if
     * storage writes are asynchronous.
     */
    private @Nullable List<Message> stepsOnAdvance;

    /**
     * Creates a server from the state in its configured storage.
     *
     * @throws Check.BrokenInvariantException if the stored state is inconsistent
     */
    public RawNode(RaftConfig config) {
        server = new Server(config);
        async = config.asyncStorageWrites;
        shownSoftState = server.softState();
        shownHardState = server.hardState();
    }

    /** Returns true if the ID is {@link #APPEND_THREAD} or {@link #APPLY_THREAD}. */
    public static boolean isLocalThread(long id) {
        return id == APPEND_THREAD || id == APPLY_THREAD;
    }

    /** Advances the server's logical clock by one tick, and returns true if {@link #ready} now has work. */
    public boolean tick() {
        server.role().tick();
        return hasReady();
    }

    /** Processes a message from another server, or from this server's storage or apply thread. */
    public StepOutcome step(Message message) {
        boolean fromThread = isLocalThread(message.from());
        if (message.type().isLocal() && !fromThread) {
            return StepOutcome.LOCAL_MESSAGE;
        }
        if (message.type().isResponse()
                && !fromThread
                && !server.configuration().isMember(message.from())) {
            return StepOutcome.PEER_NOT_FOUND;
        }
        return server.step(message);
    }

    /** Starts an election, unless this server is already the leader or is not eligible. */
    public RequestOutcome campaign() {
        return server.campaign();
    }

    /**
     * Adds a delay to this server's election timeout, so that other servers campaign first. It does not delay this
     * server's votes. The default is 0.
     *
     * @throws IllegalArgumentException if {@code ticks} is negative
     */
    public void setElectionDelay(long ticks) {
        if (ticks < 0) {
            throw new IllegalArgumentException("ticks: " + ticks + " must not be negative");
        }
        server.electionTimer.setDelay(ticks);
    }

    /** Proposes an entry with the given data, which must not be modified afterward. */
    public Proposal propose(byte[] data) {
        return propose(List.of(Entry.normal(data)));
    }

    /** Proposes several entries, which are appended atomically. Their terms and indexes are ignored. */
    public Proposal propose(List<Entry> entries) {
        return server.role().propose(new Message.Propose(server.id, NONE, entries));
    }

    /** Proposes a configuration change for a single node, in the older format. */
    public Proposal proposeConfChange(ConfChange change) {
        return proposeConfChange(EntryType.CONF_CHANGE, server.config.codec.encode(change), null);
    }

    /** Proposes a configuration change, which may affect several nodes. */
    public Proposal proposeConfChange(ConfChangeV2 change) {
        return proposeConfChange(change, null);
    }

    /**
     * Proposes a configuration change, with a context for its log entry.
     *
     * @param context the entry's context, which only the raft-rs format supports, or null
     */
    public Proposal proposeConfChange(ConfChangeV2 change, byte @Nullable [] context) {
        return proposeConfChange(EntryType.CONF_CHANGE_V2, server.config.codec.encode(change), context);
    }

    private Proposal proposeConfChange(EntryType type, byte[] data, byte @Nullable [] context) {
        Entry entry = new Entry(0, 0, type, data, context);
        return server.role().propose(new Message.Propose(NONE, NONE, List.of(entry)));
    }

    /**
     * Applies a committed configuration change. Call this for each change in log order, before reporting its entry as
     * applied. Do not call it for a change that the application rejects.
     *
     * @return the new configuration
     * @throws InvalidConfChangeException if the change is invalid, in which case the configuration is unchanged
     */
    public ConfState applyConfChange(ConfChangeV2 change) throws InvalidConfChangeException {
        return server.apply(change);
    }

    // ---- ready

    /** Returns true if {@link #ready} would return any work. */
    public boolean hasReady() {
        return softStateChanged()
                || hardStateChanged()
                || server.raftLog.unstable().nextSnapshot() != null
                || !server.outbox().isEmpty()
                || server.raftLog.unstable().hasNextEntries()
                || server.raftLog.hasNextCommitted(!async)
                || server.hasReadStates();
    }

    // Compare the fields directly instead of allocating state records, because these checks run very often.

    private boolean softStateChanged() {
        return server.leader() != shownSoftState.leader() || server.role().name() != shownSoftState.role();
    }

    private boolean hardStateChanged() {
        return server.raftLog.committed() != shownHardState.commit()
                || server.term() != shownHardState.term()
                || server.vote() != shownHardState.vote();
    }

    /**
     * Returns all work that has accumulated since the last call, which may be none. In synchronous mode, call
     * {@link #advance} when the work is done.
     */
    public Ready ready() {
        Check.that(stepsOnAdvance == null, "two accepted Ready structs without call to Advance");
        RaftLog raftLog = server.raftLog;
        Unstable unstable = raftLog.unstable();

        @Nullable SoftState soft = softStateChanged() ? server.softState() : null;
        HardState toStore = hardStateChanged() ? server.hardState() : HardState.EMPTY;
        List<Entry> entries = unstable.nextEntries();
        Snapshot next = unstable.nextSnapshot();
        Snapshot snapshot = next == null ? Snapshot.EMPTY : next;
        List<Entry> committed = raftLog.nextCommitted(!async);
        boolean mustSync =
                !entries.isEmpty() || server.vote() != shownHardState.vote() || server.term() != shownHardState.term();
        List<Message> messages = server.outbox().takeImmediate();
        List<Message> afterAppend = server.outbox().takeAfterAppend();
        @Nullable StorageAppendReply stored = unstable.size() > 0 || !snapshot.isEmpty() ? storedReply(snapshot) : null;
        @Nullable StorageApplyReply applied = committed.isEmpty() ? null : new StorageApplyReply(server.id, committed);
        if (async) {
            if (!entries.isEmpty() || !toStore.isEmpty() || !snapshot.isEmpty() || !afterAppend.isEmpty()) {
                if (stored != null) {
                    // Deliver the write's confirmation last, because it removes the written entries from memory. The
                    // other responses can then still look up those entries' terms without reading from storage.
                    afterAppend.add(stored);
                }
                messages.add(new StorageAppend(server.id, toStore, entries, snapshot, afterAppend));
            }
            if (applied != null) {
                messages.add(new StorageApply(server.id, committed, List.of(applied)));
            }
        } else {
            List<Message> steps = new ArrayList<>();
            for (Message message : afterAppend) {
                (message.to() == server.id ? steps : messages).add(message);
            }
            if (stored != null) {
                steps.add(stored);
            }
            if (applied != null) {
                steps.add(applied);
            }
            stepsOnAdvance = steps;
        }

        Ready ready =
                new Ready(soft, toStore, server.takeReadStates(), entries, snapshot, committed, messages, mustSync);
        if (soft != null) {
            shownSoftState = soft;
        }
        if (!toStore.isEmpty()) {
            shownHardState = toStore;
        }
        unstable.acceptInProgress();
        if (!committed.isEmpty()) {
            Leader leading = server.leading();
            if (leading != null) {
                leading.onHandedOut(committed);
            }
            raftLog.acceptApplying(committed.get(committed.size() - 1).index(), Entries.encodedSize(committed), !async);
        }
        return ready;
    }

    /**
     * Creates the response that the storage thread returns after a write. The response contains the ID of the log's
     * last entry and the current term. The server compares both values with its current state, and ignores the response
     * if the written entries may have been overwritten since.
     *
     * <p>If a response is ignored, the server does not learn that the entries are stored. So each later write asks for
     * a response again, until all entries are known to be stored.
     */
    private StorageAppendReply storedReply(Snapshot snapshot) {
        EntryId last = server.raftLog.unstable().size() > 0 ? server.raftLog.lastId() : new EntryId(0, 0);
        return new StorageAppendReply(server.id, server.term(), last.term(), last.index(), snapshot);
    }

    /** Reports that all work in the last {@link Ready} has been done. Use this only in synchronous mode. */
    public void advance() {
        Check.that(!async, "Advance must not be called when using AsyncStorageWrites");
        List<Message> steps = stepsOnAdvance;
        if (steps == null) {
            throw Check.fail("advance without a Ready");
        }
        stepsOnAdvance = null;
        for (Message message : steps) {
            server.step(message);
        }
    }

    // ---- bootstrap, status and other requests

    /**
     * Initializes a new server with the cluster's initial members. They are written as committed configuration changes
     * at the start of the log, and appear in the first {@link Ready}. Every initial member must pass the same list.
     *
     * @throws IllegalArgumentException if the list is empty
     * @throws IllegalStateException if the log is not empty
     */
    public void bootstrap(List<Bootstrap.Peer> peers) {
        Bootstrap.run(server, peers);
        shownHardState = HardState.EMPTY;
    }

    /** Returns a point-in-time view of this server's Raft state. */
    public Status status() {
        return Status.of(server);
    }

    /** Reports that a message to the given node could not be delivered. */
    public void reportUnreachable(long id) {
        server.step(new Message.Unreachable(id));
    }

    /**
     * Reports the outcome of sending a snapshot to the given node. This must be called for each
     * {@link Message.InstallSnapshot}, whether the transfer succeeded or failed.
     */
    public void reportSnapshot(long id, boolean failed) {
        server.step(new Message.SnapshotStatus(id, failed));
    }

    /**
     * Requests a transfer of leadership to the given member (thesis §3.10). Check {@link #status} for the outcome. A
     * transfer is aborted after one election timeout, or by a request that names the current leader.
     */
    public RequestOutcome transferLeader(long transferee) {
        return server.role().transferLeader(new Message.TransferLeader(transferee, NONE, 0));
    }

    /** Makes this follower forget its leader, so that it can vote for another server immediately. */
    public RequestOutcome forgetLeader() {
        return server.role().forgetLeader();
    }

    /**
     * Requests a read index for a linearizable read (thesis §6.4). The result appears in {@link Ready#readStates} with
     * the same context. An accepted request can still be lost in transit or at a leader change, so the caller must
     * retry it.
     */
    public RequestOutcome readIndex(Bytes context) {
        return server.role().readIndex(new Message.ReadIndex(NONE, NONE, List.of(Entry.normal(context.array()))));
    }

    // ---- raft-rs extensions

    /** Makes this server send heartbeats immediately, if it is the leader. */
    public RequestOutcome ping() {
        if (server.leading() == null) {
            return RequestOutcome.NOT_LEADER;
        }
        server.step(new Message.Beat());
        return RequestOutcome.ACCEPTED;
    }

    /**
     * Asks the leader for a snapshot that covers this follower's whole log. Use this if the application has lost its
     * state.
     *
     * <p>The follower accepts no entries until the snapshot arrives in a {@link Ready}. The application must then
     * restore the snapshot, even if it has already applied that index. The request is dropped when the term changes.
     * This feature comes from raft-rs and is not in etcd, so every server in the cluster must support it.
     */
    public RequestOutcome requestSnapshot() {
        return server.role().requestSnapshot();
    }

    /**
     * Reports that storage has finished loading entries asynchronously; see
     * {@link Storage#entries(long, long, long, EntryFetch)}.
     */
    public RequestOutcome entriesFetched(EntryFetch fetch) {
        if (fetch.to() == APPLY_THREAD) {
            server.raftLog.committedFetched();
            return RequestOutcome.ACCEPTED;
        }
        Leader leading = server.leading();
        return leading == null || fetch.term() != server.term()
                ? RequestOutcome.NOT_LEADER
                : leading.replicator().onEntriesFetched(fetch);
    }

    /**
     * Changes the maximum number of unacknowledged appends to one member; 0 stops sending it entries. The value lasts
     * as long as this server is the leader and the member remains in the cluster.
     *
     * @throws IllegalArgumentException if {@code maxMessages} is negative
     */
    public RequestOutcome adjustMaxInflightMessages(long member, int maxMessages) {
        if (maxMessages < 0) {
            throw new IllegalArgumentException("maxMessages: " + maxMessages + " must not be negative");
        }
        Leader leading = server.leading();
        if (leading == null) {
            return RequestOutcome.NOT_LEADER;
        }
        Progress progress = leading.tracker().get(member);
        if (progress == null) {
            return RequestOutcome.NOT_MEMBER;
        }
        leading.replicator().adjustInflight(member, progress, maxMessages);
        return RequestOutcome.ACCEPTED;
    }

    /**
     * Returns the memory in bytes that this leader uses to track unacknowledged appends, or 0 if it is not the leader.
     */
    public long inflightBufferBytes() {
        Leader leading = server.leading();
        return leading == null ? 0 : leading.tracker().inflightBufferBytes();
    }

    /** Frees the buffers that track unacknowledged appends, for members that currently have none. */
    public void freeInflightBuffers() {
        Leader leading = server.leading();
        if (leading != null) {
            leading.tracker().freeInflightBuffers();
        }
    }

    /**
     * Assigns members to commit groups, such as data centers. Group 0 removes a member's assignment. Assignments are
     * neither replicated nor persisted, so call this on every potential leader, and again after a restart.
     *
     * <p>With {@link RaftConfig.Builder#groupCommit}, an entry is committed when it is stored on a majority and on
     * members of two different groups. If some voters have no group and all others are in the same group, the entry
     * must be stored on all voters.
     */
    public void assignCommitGroups(Map<Long, Long> groupOfMember) {
        groupOfMember.forEach(server.groups::assign);
        recount();
    }

    /** Removes all assignments of members to commit groups, such as data centers. */
    public void clearCommitGroups() {
        server.groups.clear();
        recount();
    }

    /**
     * Returns whether every committed entry is stored in at least two commit groups. A commit group is a set of
     * members, such as those in one data center; see {@link #assignCommitGroups}. The result is empty if this server is
     * not the leader, or has not yet applied an entry of its term.
     */
    public Optional<Boolean> isGroupCommitConsistent() {
        Leader leading = server.leading();
        if (leading == null || !server.hasAppliedInTerm()) {
            return Optional.empty();
        }
        boolean consistent = server.tuning.groupCommit
                && server.configuration().spansGroups(server.groups)
                && leading.replicator().quorumIndex() == server.raftLog.committed();
        return Optional.of(consistent);
    }

    private void recount() {
        Leader leading = server.leading();
        if (leading != null) {
            leading.recount();
        }
    }

    /** Returns this server's current term. */
    public long term() {
        return server.term();
    }

    /** Returns the ID of the current term's leader, or {@link #NONE} if it is unknown. */
    public long leader() {
        return server.leader();
    }

    /** Returns the highest log index that this server knows to be committed. */
    public long committed() {
        return server.raftLog.committed();
    }

    /** Returns true if an entry of the current term has been committed. */
    public boolean hasCommittedInTerm() {
        return server.hasCommittedInTerm();
    }

    /** Returns true if an entry of the current term has been applied. */
    public boolean hasAppliedInTerm() {
        return server.hasAppliedInTerm();
    }

    /** Changes the {@link RaftConfig.Builder#groupCommit} setting at run time. */
    public void setGroupCommit(boolean on) {
        server.tuning.groupCommit = on;
        recount();
    }

    /** Changes this server's election {@link RaftConfig.Builder#priority} at run time. */
    public void setPriority(long priority) {
        server.tuning.priority = priority;
    }

    /**
     * Changes the {@link RaftConfig.Builder#checkQuorum} setting at run time.
     *
     * @throws IllegalArgumentException if it would be disabled while reads are lease-based
     */
    public void setCheckQuorum(boolean on) {
        RaftConfig.requireCheckQuorum(server.config.readOnlyOption, on);
        server.tuning.checkQuorum = on;
    }

    /** Changes the {@link RaftConfig.Builder#batchAppend} setting at run time. */
    public void setBatchAppend(boolean on) {
        server.tuning.batchAppend = on;
    }

    /** Changes the {@link RaftConfig.Builder#skipBroadcastCommit} setting at run time. */
    public void setSkipBroadcastCommit(boolean on) {
        server.tuning.skipBroadcastCommit = on;
    }

    /**
     * Changes the {@link RaftConfig.Builder#maxCommittedSizePerReady} setting at run time.
     *
     * @throws IllegalArgumentException if the size is less than 1
     */
    public void setMaxCommittedSizePerReady(long size) {
        if (size < 1) {
            throw new IllegalArgumentException("maxCommittedSizePerReady: " + size + " must be at least 1");
        }
        server.raftLog.setMaxApplyingSize(size);
    }

    /**
     * Changes the {@link RaftConfig.Builder#maxUnpersistedApply} setting at run time.
     *
     * @throws IllegalArgumentException if the number is negative
     */
    public void setMaxUnpersistedApply(long entries) {
        if (entries < 0) {
            throw new IllegalArgumentException("maxUnpersistedApply: " + entries + " must not be negative");
        }
        server.tuning.maxUnpersistedApply = entries;
        if (server.leading() != null) {
            server.raftLog.setMaxUnpersistedApply(entries);
        }
    }

    // ---- for tests

    /**
     * Overrides the current randomized election timeout, for tests. The next reset of the timer chooses a new random
     * value.
     */
    public void setElectionTimeout(int ticks) {
        server.electionTimer.setLimit(ticks);
    }

    /**
     * Checks this server's internal invariants, for tests and simulations.
     *
     * @throws Check.BrokenInvariantException if an invariant is violated
     */
    public void checkInvariants() {
        Invariants.check(server);
    }
}
