package dev.coracle.raft;

import dev.coracle.raft.confchange.Changer;
import dev.coracle.raft.confchange.Restore;
import dev.coracle.raft.quorum.IdSet;
import dev.coracle.raft.tracker.CommitGroups;
import dev.coracle.raft.tracker.Configuration;
import dev.coracle.raft.tracker.MemberChange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state and rules that a Raft server has in every role: its term, vote, leader, log and configuration, the handling
 * of message terms, and voting (Figure 2, Rules for All Servers).
 */
final class Server {
    /** The kind of election that a server starts. */
    enum Campaign {
        /** A pre-vote, which checks whether the election could be won (thesis §9.6). */
        PRE_ELECTION,
        /** A normal election, started because there is no leader. */
        ELECTION,
        /** An election that the leader requested to transfer its leadership (thesis §3.10). */
        TRANSFER
    }

    final long id;
    final RaftConfig config;
    final Log log;
    final RaftLog raftLog;
    final ElectionTimer electionTimer;
    final Tuning tuning;

    /**
     * The application's assignment of members to commit groups, such as data centers. It is kept here rather than in
     * the leader role, because the application may set it while this server is a follower.
     */
    final CommitGroups groups = new CommitGroups();

    private final Outbox outbox;

    /** The current term, which never decreases. */
    private long term;

    /** The candidate that this server voted for in the current term, if any. It is set at most once per term. */
    private long vote = RawNode.NONE;

    /**
     * The ID of the current term's leader, if it is known. It may be cleared and set again within a term, but never to
     * a different server.
     */
    private long leader = RawNode.NONE;

    private Role role;
    private Configuration configuration = Configuration.EMPTY;
    private List<ReadState> readStates = new ArrayList<>();

    Server(RaftConfig config) {
        this.config = config;
        id = config.id;
        log = new Log(config.logger);
        tuning = new Tuning(config);
        outbox = new Outbox(id, config.votesWaitForStorage);
        raftLog = new RaftLog(config.storage, config.maxCommittedSizePerReady, log, config.observer);
        electionTimer = new ElectionTimer(config);
        role = new Follower(this);
        EntryId last = raftLog.lastId();
        Storage.InitialState stored = config.storage.initialState();
        switchTo(new Changer.Result(restoreConfiguration(stored.confState()), List.of()));
        if (!stored.hardState().isEmpty()) {
            load(stored.hardState());
        }
        if (config.applied > 0) {
            raftLog.appliedTo(config.applied, 0);
        }
        becomeFollower(term, RawNode.NONE);
        log.info(
                "newRaft %x [peers: [%s], term: %d, commit: %d, applied: %d, lastindex: %d, lastterm: %d]",
                id,
                configuration.allVoters().toString().replace(' ', ','),
                term,
                raftLog.committed(),
                raftLog.applied(),
                last.index(),
                last.term());
    }

    private void load(HardState state) {
        if (state.commit() < raftLog.committed() || state.commit() > raftLog.lastIndex()) {
            throw log.fatal(
                    "%x state.commit %d is out of range [%d, %d]",
                    id, state.commit(), raftLog.committed(), raftLog.lastIndex());
        }
        raftLog.loadCommitted(state.commit());
        term = state.term();
        vote = state.vote();
    }

    long term() {
        return term;
    }

    long vote() {
        return vote;
    }

    long leader() {
        return leader;
    }

    Role role() {
        return role;
    }

    Configuration configuration() {
        return configuration;
    }

    Outbox outbox() {
        return outbox;
    }

    /** Returns this server's leader role, or null if this server is not the leader. */
    @Nullable
    Leader leading() {
        return role instanceof Leader leading ? leading : null;
    }

    HardState hardState() {
        return new HardState(term, vote, raftLog.committed());
    }

    SoftState softState() {
        return new SoftState(leader, role.name());
    }

    long orSelf(long from) {
        return from == RawNode.NONE ? id : from;
    }

    void send(Message message) {
        outbox.send(message);
    }

    void addReadState(long index, Entry request) {
        byte[] data = request.data();
        readStates.add(new ReadState(index, data == null ? Bytes.EMPTY : Bytes.of(data)));
    }

    boolean hasReadStates() {
        return !readStates.isEmpty();
    }

    List<ReadState> takeReadStates() {
        if (readStates.isEmpty()) {
            return List.of();
        }
        List<ReadState> taken = readStates;
        readStates = new ArrayList<>();
        return taken;
    }

    void setLeader(long newLeader) {
        if (leader != newLeader) {
            leader = newLeader;
            config.observer.onLeader(newLeader, term);
        }
    }

    // ---- messages

    StepOutcome step(Message message) {
        if (!passesTermGate(message)) {
            return StepOutcome.OK;
        }
        switch (message.type()) {
            case HUP -> campaign();
            case VOTE, PRE_VOTE -> onVoteRequest((Message.VoteRequest) message);
            case STORAGE_APPEND_REPLY -> onStored((Message.StorageAppendReply) message);
            case STORAGE_APPLY_REPLY -> onApplied((Message.StorageApplyReply) message);
            default -> {
                return role.step(message);
            }
        }
        return StepOutcome.OK;
    }

    /**
     * Compares a message's term with the current term, and returns false if the message must not be processed. A higher
     * term is adopted, and a message with a lower term is dropped (§5.1). Messages without a term, such as local
     * messages and forwarded proposals, are always processed.
     */
    private boolean passesTermGate(Message message) {
        if (message.term() == 0 || message.term() == term) {
            return true;
        }
        return message.term() > term ? passesFromHigherTerm(message) : answerLowerTerm(message);
    }

    private boolean passesFromHigherTerm(Message message) {
        switch (message.type()) {
            case VOTE, PRE_VOTE -> {
                if (isProtectedByLease((Message.VoteRequest) message)) {
                    return false;
                }
                if (message.type() == MessageType.PRE_VOTE) {
                    // Do not adopt the term of a pre-vote request, because the sender has not entered that term yet.
                    return true;
                }
            }
            case PRE_VOTE_REPLY -> {
                if (!message.reject()) {
                    // A granted pre-vote carries the proposed term, which this server adopts only after winning the
                    // pre-vote.
                    return true;
                }
            }
            default -> {}
        }
        log.info(
                "%x [term: %d] received a %s message with higher term from %x [term: %d]",
                id, term, message.type().etcdName(), message.from(), message.term());
        boolean fromLeader = switch (message.type()) {
            case APPEND, HEARTBEAT, INSTALL_SNAPSHOT -> true;
            default -> false;
        };
        becomeFollower(message.term(), fromLeader ? message.from() : RawNode.NONE);
        return true;
    }

    /**
     * Checks whether a vote request must be ignored because this server heard from a leader within the minimum election
     * timeout (thesis §4.2.3, §6.4.1). Requests for a leadership transfer are exempt.
     */
    private boolean isProtectedByLease(Message.VoteRequest message) {
        boolean inLease = tuning.checkQuorum && leader != RawNode.NONE && !electionTimer.isLeaseOver();
        if (!inLease || message.leaderTransfer()) {
            return false;
        }
        EntryId last = raftLog.lastId();
        log.info(
                "%x [logterm: %d, index: %d, vote: %x] ignored %s from %x [logterm: %d, index: %d] at term %d: lease is"
                        + " not expired (remaining ticks: %d)",
                id,
                last.term(),
                last.index(),
                vote,
                message.type().etcdName(),
                message.from(),
                message.logTerm(),
                message.index(),
                term,
                electionTimer.remainingLeaseTicks());
        return true;
    }

    private boolean answerLowerTerm(Message message) {
        switch (message.type()) {
            case APPEND, HEARTBEAT -> {
                if (tuning.checkQuorum || config.preVote) {
                    // The sender is a leader with an older term, perhaps because this server raised its term while it
                    // was partitioned. Respond so that the leader learns the new term and steps down. Otherwise this
                    // server could never rejoin, because the other servers ignore its vote requests while they have a
                    // leader.
                    send(Message.AppendReply.accepted(id, message.from(), term, 0));
                } else {
                    logLowerTerm(message);
                }
            }
            case PRE_VOTE -> {
                // Reject a pre-vote request with an old term instead of ignoring it, so that the sender learns the
                // current term. Without this, elections could deadlock while a rolling restart is enabling pre-vote.
                logRejectedVote((Message.VoteRequest) message);
                send(Message.VoteResponse.of(true, id, message.from(), term, true));
            }
            case STORAGE_APPEND_REPLY -> {
                // The storage thread confirms a write that was requested in an earlier term. Do not mark the write's
                // entries as durable, because they may have been overwritten since. Do mark its snapshot as durable,
                // because a snapshot contains only committed state.
                if (message.index() != 0) {
                    log.info(
                            "%x [term: %d] ignored entry appends from a %s message with lower term [term: %d]",
                            id, term, message.type().etcdName(), message.term());
                }
                if (!message.snapshot().isEmpty()) {
                    snapshotStored(message.snapshot());
                }
            }
            default -> logLowerTerm(message);
        }
        return false;
    }

    void logLowerTerm(Message message) {
        log.info(
                "%x [term: %d] ignored a %s message with lower term from %x [term: %d]",
                id, term, message.type().etcdName(), message.from(), message.term());
    }

    // ---- votes

    /**
     * Handles a vote request. A server grants one vote per term, to the first candidate (§5.2) whose log is at least as
     * up to date as its own (§5.4.1).
     */
    private void onVoteRequest(Message.VoteRequest message) {
        boolean preVote = message.type() == MessageType.PRE_VOTE;
        boolean free = vote == message.from()
                // This server has not voted, and knows no leader in this term.
                || (vote == RawNode.NONE && leader == RawNode.NONE)
                || (preVote && message.term() > term);
        // Learners vote too, because the candidate may know of a promotion that the learner has not seen yet.
        if (!free || !isUpToDate(message)) {
            logRejectedVote(message);
            send(Message.VoteResponse.of(preVote, id, message.from(), term, true, sharedCommit()));
            commitByVote(message.commit(), message.commitTerm());
            return;
        }
        EntryId last = raftLog.lastId();
        log.info(
                "%x [logterm: %d, index: %d, vote: %x] cast %s for %x [logterm: %d, index: %d] at term %d",
                id,
                last.term(),
                last.index(),
                vote,
                message.type().etcdName(),
                message.from(),
                message.logTerm(),
                message.index(),
                term);
        // Respond with the candidate's term, because a pre-vote response with this server's lower term would be
        // ignored.
        send(Message.VoteResponse.of(preVote, id, message.from(), message.term(), false));
        if (!preVote) {
            electionTimer.restart();
            vote = message.from();
        }
        commitByVote(message.commit(), message.commitTerm());
    }

    /**
     * Checks whether a candidate qualifies for this server's vote. Its log must be at least as up to date as this
     * server's. Its election priority must also be at least as high, unless its log is longer.
     */
    private boolean isUpToDate(Message.VoteRequest message) {
        return raftLog.isUpToDate(new EntryId(message.logTerm(), message.index()))
                && (message.index() > raftLog.lastIndex() || tuning.priority <= message.priority());
    }

    /**
     * Returns the ID of the last committed entry, to be included in vote messages. Returns {@link EntryId#NONE} if the
     * {@code shareCommit} setting is off.
     */
    EntryId sharedCommit() {
        if (!config.shareCommit) {
            return EntryId.NONE;
        }
        long committed = raftLog.committed();
        return new EntryId(raftLog.termOrZero(committed), committed);
    }

    /**
     * Advances the commit index from a vote message, which names the sender's last committed entry. If this log has an
     * entry with the same index and term, that entry is committed, even if the sender is not a leader. Does nothing on
     * a leader.
     */
    void commitByVote(long index, long commitTerm) {
        long before = raftLog.committed();
        if (!config.shareCommit || role instanceof Leader || !raftLog.maybeCommit(commitTerm, index)) {
            return;
        }
        log.info("%x [commit: %d, term: %d] committed what a vote told", id, index, commitTerm);
        if (role instanceof Candidate && raftLog.anyConfChange(before + 1, index + 1)) {
            // A configuration change has turned out to be committed but not yet applied. Abandon the election, because
            // votes would be counted under an outdated configuration.
            becomeFollower(term, RawNode.NONE);
        }
    }

    private void logRejectedVote(Message.VoteRequest message) {
        EntryId last = raftLog.lastId();
        log.info(
                "%x [logterm: %d, index: %d, vote: %x] rejected %s from %x [logterm: %d, index: %d] at term %d",
                id,
                last.term(),
                last.index(),
                vote,
                message.type().etcdName(),
                message.from(),
                message.logTerm(),
                message.index(),
                term);
    }

    // ---- elections

    void tickElection() {
        electionTimer.tick();
        if (isPromotable() && electionTimer.isOver()) {
            electionTimer.restart();
            step(new Message.Hup());
        }
    }

    /**
     * Checks whether this server may become leader, which requires that it is a voter and has no snapshot waiting to be
     * installed.
     */
    private boolean isPromotable() {
        return configuration.isMember(id) && !configuration.learners().contains(id) && !raftLog.hasPendingSnapshot();
    }

    /** Starts an election, beginning with a pre-vote if pre-voting is enabled. */
    RequestOutcome campaign() {
        return startElection(config.preVote ? Campaign.PRE_ELECTION : Campaign.ELECTION);
    }

    RequestOutcome startElection(Campaign why) {
        if (role instanceof Leader) {
            log.debug("%x ignoring MsgHup because already leader", id);
            return RequestOutcome.IS_LEADER;
        }
        if (!isPromotable()) {
            log.warn("%x is unpromotable and can not campaign", id);
            return RequestOutcome.NOT_PROMOTABLE;
        }
        if (raftLog.anyConfChange(raftLog.applied() + 1, raftLog.committed() + 1)) {
            // Do not campaign until all committed configuration changes are applied, because votes would be counted
            // under an outdated configuration.
            log.warn(
                    "%x cannot campaign at term %d since there are still pending configuration changes to apply",
                    id, term);
            return RequestOutcome.PENDING_CHANGE;
        }
        log.info("%x is starting a new election at term %d", id, term);
        campaign(why);
        return RequestOutcome.ACCEPTED;
    }

    void campaign(Campaign why) {
        boolean preVote = why == Campaign.PRE_ELECTION;
        if (preVote) {
            becomePreCandidate();
        } else {
            becomeCandidate();
        }
        // A pre-vote asks about the next term without incrementing any server's term.
        long electionTerm = preVote ? term + 1 : term;
        EntryId last = raftLog.lastId();
        IdSet voters = configuration.allVoters();
        for (int i = 0; i < voters.size(); i++) {
            long voter = voters.at(i);
            if (voter == id) {
                // The candidate votes for itself with a message to itself, so that the vote counts only once it is
                // durable.
                send(Message.VoteResponse.of(preVote, id, id, electionTerm, false));
                continue;
            }
            Message.VoteRequest request = Message.VoteRequest.of(
                    preVote, id, voter, electionTerm, last, why == Campaign.TRANSFER, sharedCommit(), tuning.priority);
            log.info(
                    "%x [logterm: %d, index: %d] sent %s request to %x at term %d",
                    id, last.term(), last.index(), request.type().etcdName(), voter, term);
            send(request);
        }
    }

    // ---- roles

    private void take(Role newRole) {
        role = newRole;
        // Only a leader may apply committed entries before it has persisted them locally. Only the leader knows that a
        // quorum has stored them.
        raftLog.setMaxUnpersistedApply(newRole instanceof Leader ? tuning.maxUnpersistedApply : 0);
        config.observer.onRole(newRole.name(), term);
    }

    /** Moves to the given term, clearing the vote if the term is new, and forgets the leader. */
    private void reset(long newTerm) {
        Check.that(newTerm >= term, "term would go back from %d to %d", term, newTerm);
        if (term != newTerm) {
            term = newTerm;
            vote = RawNode.NONE;
        }
        setLeader(RawNode.NONE);
        electionTimer.reset();
    }

    void becomeFollower(long newTerm, long newLeader) {
        RoleTransitions.check(role.name(), RoleName.FOLLOWER);
        reset(newTerm);
        setLeader(newLeader);
        take(new Follower(this));
        log.info("%x became follower at term %d", id, term);
    }

    void becomePreCandidate() {
        RoleTransitions.check(role.name(), RoleName.PRE_CANDIDATE);
        // Starting a pre-vote does not change this server's term, vote or election timer.
        setLeader(RawNode.NONE);
        take(new Candidate(this, true));
        log.info("%x became pre-candidate at term %d", id, term);
    }

    void becomeCandidate() {
        RoleTransitions.check(role.name(), RoleName.CANDIDATE);
        reset(term + 1);
        vote = id;
        take(new Candidate(this, false));
        log.info("%x became candidate at term %d", id, term);
    }

    void becomeLeader() {
        RoleTransitions.check(role.name(), RoleName.LEADER);
        reset(term);
        setLeader(id);
        Leader leading = new Leader(this);
        take(leading);
        leading.appendEmptyEntry();
        log.info("%x became leader at term %d", id, term);
        leading.replicator().broadcastAppend();
    }

    // ---- storage and application

    private void onStored(Message.StorageAppendReply message) {
        if (message.index() != 0) {
            raftLog.unstable().stableTo(message.logTerm(), message.index());
        }
        if (!message.snapshot().isEmpty()) {
            snapshotStored(message.snapshot());
        }
    }

    private void snapshotStored(Snapshot snapshot) {
        raftLog.unstable().stableSnapshotTo(snapshot.index());
        appliedTo(snapshot.index(), 0);
    }

    private void onApplied(Message.StorageApplyReply message) {
        List<Entry> entries = message.entries();
        if (entries.isEmpty()) {
            return;
        }
        appliedTo(entries.get(entries.size() - 1).index(), Entries.encodedSize(entries));
        Leader leading = leading();
        if (leading != null) {
            leading.onApplied(entries);
        }
    }

    private void appliedTo(long index, long size) {
        // Never lower the applied index. The storage thread may already have reported a newer snapshot when the apply
        // thread reports these entries.
        raftLog.appliedTo(Math.max(index, raftLog.applied()), size);
        Leader leading = leading();
        if (configuration.autoLeave() && leading != null && leading.mayLeaveJoint()) {
            leading.proposeToLeaveJoint();
        }
    }

    /**
     * Checks whether an entry of the current term is committed. Only then is the commit index known to include
     * everything that earlier leaders have committed (§8).
     */
    boolean hasCommittedInTerm() {
        return raftLog.matches(term, raftLog.committed());
    }

    boolean hasAppliedInTerm() {
        return raftLog.matches(term, raftLog.applied());
    }

    // ---- configuration

    /**
     * Applies a committed configuration change. As in etcd, it takes effect when it is applied, whereas in thesis §4.1
     * it takes effect when it is appended.
     */
    ConfState apply(ConfChangeV2 change) throws InvalidConfChangeException {
        return switchTo(Changer.apply(configuration, change));
    }

    private ConfState switchTo(Changer.Result result) {
        configuration = result.configuration();
        log.info("%x switched to configuration %s", id, configuration);
        for (MemberChange change : result.changes()) {
            if (!change.added()) {
                groups.remove(change.id());
            }
        }
        ConfState state = configuration.toConfState();
        config.observer.onConfiguration(state);
        Leader leading = leading();
        if (leading != null) {
            leading.configurationChanged(result.changes());
        }
        return state;
    }

    private Configuration restoreConfiguration(ConfState state) {
        try {
            return Restore.restore(state);
        } catch (InvalidConfChangeException invalid) {
            throw log.fatal("unable to restore configuration %s: %s", state, invalid.getMessage());
        }
    }

    /**
     * Replaces the log with a snapshot from the leader. Normally the log is kept if it already contains everything in
     * the snapshot. However, a snapshot that this server requested always replaces the log, provided that the snapshot
     * reaches at least the log's last index.
     *
     * @param requested the minimum index of the snapshot that this server requested, or 0 if it requested none
     * @return true if the log was replaced
     */
    boolean restore(Snapshot snapshot, long requested) {
        boolean wanted = requested > 0 && snapshot.index() >= Math.max(requested, raftLog.lastIndex());
        if (snapshot.index() <= raftLog.committed() && !wanted) {
            return false;
        }
        ConfState members = snapshot.metadata().confState();
        if (!members.contains(id)) {
            // Reject the snapshot, because its configuration does not list this server as a member.
            log.warn(
                    "%x attempted to restore snapshot but it is not in the ConfState %s; should never happen",
                    id, Describe.confState(members));
            return false;
        }
        Configuration restoredConfiguration;
        try {
            restoredConfiguration = Restore.restore(members);
        } catch (InvalidConfChangeException invalid) {
            log.error(
                    "%x ignoring snapshot [index: %d, term: %d] with impossible ConfState %s: %s",
                    id, snapshot.index(), snapshot.term(), members, invalid.getMessage());
            return false;
        }
        EntryId last = raftLog.lastId();
        if (!wanted && raftLog.matches(snapshot.term(), snapshot.index())) {
            log.info(
                    "%x [commit: %d, lastindex: %d, lastterm: %d] fast-forwarded commit to snapshot [index: %d, term:"
                            + " %d]",
                    id, raftLog.committed(), last.index(), last.term(), snapshot.index(), snapshot.term());
            raftLog.commitTo(snapshot.index());
            return false;
        }
        raftLog.restore(snapshot);
        switchTo(new Changer.Result(restoredConfiguration, List.of()));
        EntryId restored = raftLog.lastId();
        log.info(
                "%x [commit: %d, lastindex: %d, lastterm: %d] restored snapshot [index: %d, term: %d]",
                id, raftLog.committed(), restored.index(), restored.term(), snapshot.index(), snapshot.term());
        return true;
    }
}
