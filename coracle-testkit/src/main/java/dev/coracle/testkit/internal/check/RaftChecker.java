package dev.coracle.testkit.internal.check;

import dev.coracle.node.NodeView;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Message;
import dev.coracle.sim.Promises;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.ViolationSink;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Checks Raft's safety properties across the members of a cluster. It observes the members from outside: their
 * messages, the status that they report, and the data that their disks would keep through a power cut. Members are
 * identified by their ids.
 */
public final class RaftChecker {
    /**
     * How many recent sets of voters are remembered for checking commits. During a membership change, this checker
     * cannot tell exactly which set a leader used to commit. It may be the newest set that the checker has seen, the
     * one before, or the one after.
     */
    private static final int CONFIGURATIONS = 3;

    private final ViolationSink violations;
    private final Promises promises = new Promises();
    private final Map<Long, DurableLog> disks = new TreeMap<>();
    private final Map<EntryId, Long> entries = new HashMap<>();
    private final Map<Long, Long> leaders = new HashMap<>();
    private final Map<Long, Long> incarnations = new HashMap<>();
    private final Map<String, Long> snapshots = new HashMap<>();
    private final ArrayDeque<Set<Long>> configurations = new ArrayDeque<>();
    /**
     * The ids of the members whose data directories were copied. A copy may lack votes and entries that the original
     * acknowledged. So once this set is not empty, the disks of different members are no longer compared.
     */
    private final Set<Long> copied = new HashSet<>();

    private long committedUpTo;
    private ConfState committedBy = ConfState.EMPTY;

    /** The term of each committed entry, by log index; 0 where the term is not known. */
    private long[] committedTerms = new long[256];

    public RaftChecker(ViolationSink violations) {
        this.violations = violations;
    }

    /** Returns a member's durable log as it was last read, or null if the member has not run yet. */
    @Nullable
    DurableLog disk(long id) {
        return disks.get(id);
    }

    /**
     * Records the initial voters of the cluster. With n such voters, each of their logs begins with n entries, which
     * count as committed without replication.
     */
    public void onFirstVoters(Set<Long> voters) {
        if (configurations.isEmpty()) {
            onVoters(voters);
            committedUpTo = voters.size();
            Arrays.fill(committedTerms, 1, voters.size() + 1, 1);
        }
    }

    /** Records the voters of a configuration, unless they are the same as the last ones. */
    void onVoters(Set<Long> voters) {
        if (!voters.isEmpty() && !voters.equals(configurations.peekLast())) {
            configurations.addLast(voters);
            if (configurations.size() > CONFIGURATIONS) {
                configurations.removeFirst();
            }
        }
    }

    /**
     * Records that a member's data directory was copied. This turns off the safety checks that would fail for a member
     * that runs on an outdated copy.
     */
    public void onCopy(long id) {
        copied.add(id);
    }

    /**
     * Checks that a member which has just started has recovered everything that was durable before.
     *
     * @param incarnation the identity of the member's data directory
     */
    public void onRun(long id, long incarnation, SimDisk disk, Path directory, NodeView view) {
        Long known = incarnations.putIfAbsent(id, incarnation);
        if (known != null && known != incarnation) {
            violations.report(
                    Invariant.ONE_DIRECTORY_AN_ID,
                    "node " + id + " runs on another data directory than before: " + Long.toHexString(incarnation)
                            + " after " + Long.toHexString(known));
        }
        DurableLog before = disks.get(id);
        DurableLog now = new DurableLog(disk, directory, new DurableLog.Listener() {
            @Override
            public void onEntry(long index, long term, long previousTerm, long hash) {
                checkEntry(id, index, term, hash);
            }

            @Override
            public void onSegmentWithoutState(String segment) {
                violations.report(
                        Invariant.NOTHING_FORGOTTEN,
                        "node " + id + " begins segment " + segment + " without its state");
            }
        });
        now.refresh();
        disks.put(id, now);
        if (now.changesAfter(view.commit()) > 1) {
            violations.report(
                    Invariant.ONE_PENDING_CHANGE,
                    "node " + id + " starts with " + now.changesAfter(view.commit())
                            + " configuration changes behind its commit index " + view.commit());
        }
        if (copied.contains(id)) {
            return;
        }
        try {
            promises.onStart(id, view.term());
        } catch (RuntimeException broken) {
            violations.report(Invariant.ONE_VOTE_A_TERM, String.valueOf(broken.getMessage()));
        }
        if (before != null) {
            compare(id, before, now);
            if (view.term() < before.currentTerm() || view.commit() < before.commit()) {
                violations.report(
                        Invariant.NEVER_BACK,
                        "node " + id + " starts with " + view + ", and its disk held term " + before.currentTerm()
                                + " and commit " + before.commit());
            }
        }
    }

    private void compare(long id, DurableLog before, DurableLog now) {
        boolean sameVote =
                now.currentTerm() != before.currentTerm() || before.vote() == 0 || now.vote() == before.vote();
        if (now.currentTerm() < before.currentTerm() || !sameVote) {
            violations.report(
                    Invariant.NOTHING_FORGOTTEN,
                    "node " + id + " starts with term " + now.currentTerm() + " and vote " + now.vote()
                            + ", and its disk held " + before.currentTerm() + " and " + before.vote());
        }
        if (now.contradicts(before) && !isCommitted(before, now.baseIndex())) {
            // The missing entries were uncommitted, and a snapshot from the leader replaced them, so no data was lost.
            // The checker had not seen the snapshot, because it was not yet synced. It survived the restart anyway.
            return;
        }
        for (long index = Math.max(before.baseIndex(), now.baseIndex()) + 1; index <= before.lastIndex(); index++) {
            if (before.term(index) == now.term(index)) {
                continue;
            }
            if (!isCommitted(before, index) && now.term(index) > before.term(index)) {
                // The missing entries were uncommitted, and a later leader overwrote them, so no data was lost. The
                // checker had not seen the new entries, because they were not yet synced. They survived the restart
                // anyway.
                return;
            }
            violations.report(
                    Invariant.NOTHING_FORGOTTEN,
                    "node " + id + " starts with a log up to " + now.lastIndex() + ", and entry " + index + " of term "
                            + before.term(index) + " was durable");
            return;
        }
        if (now.lastIndex() < before.lastIndex()
                || now.snapshotIndex() < Math.min(before.snapshotIndex(), now.baseIndex())) {
            violations.report(
                    Invariant.NOTHING_FORGOTTEN,
                    "node " + id + " starts with a log up to " + now.lastIndex() + ", and it was durable up to "
                            + before.lastIndex());
        }
    }

    private boolean isCommitted(DurableLog log, long index) {
        return index <= committedUpTo && committedTerms[(int) index] == log.term(index);
    }

    private void checkEntry(long id, long index, long term, long hash) {
        Long before = entries.putIfAbsent(new EntryId(term, index), hash);
        if (before != null && before != hash) {
            violations.report(
                    Invariant.LOG_MATCHING,
                    "entry " + index + " of term " + term + " is another one on node " + id + " than elsewhere");
        }
    }

    /**
     * Checks that each snapshot file of member {@code id} has the same content as the files of the same name on other
     * members. Skips the file names in {@code seen}, and adds the checked names to that set.
     */
    public void onSnapshots(long id, SimDisk disk, Path directory, Set<String> seen) {
        if (!copied.isEmpty()) {
            return;
        }
        for (String name : disk.durableNames(directory)) {
            byte[] bytes = name.endsWith(".snap") && seen.add(name)
                    ? disk.durableBytes(directory.resolve(name), 0, Integer.MAX_VALUE)
                    : null;
            if (bytes == null) {
                continue;
            }
            CRC32C checksum = new CRC32C();
            checksum.update(bytes);
            Long before = snapshots.putIfAbsent(name, checksum.getValue());
            if (before != null && before != checksum.getValue()) {
                violations.report(
                        Invariant.SNAPSHOTS_ALIKE,
                        "the file " + name + " is another one on node " + id + " than elsewhere");
            }
        }
    }

    /**
     * Checks an outgoing message. It must not contradict the sender's earlier votes, and any vote or entry that it
     * acknowledges must already be durable.
     */
    public void onSend(Message message) {
        if (copied.contains(message.from())) {
            return;
        }
        try {
            promises.onSend(message);
        } catch (RuntimeException broken) {
            violations.report(Invariant.ONE_VOTE_A_TERM, String.valueOf(broken.getMessage()));
        }
        if (message instanceof Message.AppendReply reply && !reply.reject()) {
            DurableLog disk = refreshed(message.from());
            if (disk != null
                    && Math.max(disk.lastIndex(), disk.snapshotIndex()) < reply.index()
                    && !isReplaced(disk, reply.term())) {
                violations.report(
                        Invariant.DURABLE_BEFORE_SAID,
                        "node " + reply.from() + " acknowledges entries up to " + reply.index() + " to node "
                                + reply.to() + ", and after a power cut its disk would end at " + disk.lastIndex());
            }
        } else if (message instanceof Message.VoteReply reply && !reply.reject()) {
            requireVote(reply.from(), reply.term(), reply.to());
        } else if (message instanceof Message.Vote vote) {
            requireVote(vote.from(), vote.term(), vote.from());
        }
    }

    /**
     * Tells whether a member's log ends with an entry from a term after {@code term}. If so, the member may acknowledge
     * entries to the old leader of {@code term} although a newer leader has since overwritten them.
     *
     * <p>Such a late acknowledgement is safe. The newer leader lacked those entries, so this member did not vote for
     * it. A majority of other members did, and has thereby left {@code term}. So the old leader cannot get a majority
     * for the entries.
     */
    private static boolean isReplaced(DurableLog disk, long term) {
        return disk.term(disk.lastIndex()) > term;
    }

    private void requireVote(long voter, long term, long candidate) {
        DurableLog disk = refreshed(voter);
        if (disk != null && (disk.currentTerm() < term || (disk.currentTerm() == term && disk.vote() != candidate))) {
            violations.report(
                    Invariant.DURABLE_BEFORE_SAID,
                    "node " + voter + " votes for node " + candidate + " in term " + term
                            + ", and after a power cut its disk would say term " + disk.currentTerm() + ", vote "
                            + disk.vote());
        }
    }

    /** Reads any newly synced records of a member's log, and returns that log; null if the member has not run yet. */
    @Nullable
    public DurableLog refreshed(long id) {
        DurableLog disk = disks.get(id);
        if (disk != null) {
            disk.refresh();
        }
        return disk;
    }

    /** Returns the cluster configuration that the leader had at the most recent commit. */
    public ConfState committedBy() {
        return committedBy;
    }

    /** Tells whether a member has durably stored its log up to an index. */
    public boolean hasStored(long id, long index) {
        DurableLog disk = refreshed(id);
        return disk != null && disk.lastIndex() >= index;
    }

    /** Returns false if a member other than {@code id} is known to have been the leader of the term. */
    public boolean mayHaveLed(long id, long term) {
        return leaders.getOrDefault(term, id) == id;
    }

    /**
     * Checks that a leader is the only one of its term and has all committed entries. Returns true if this is the first
     * call for that term.
     */
    public boolean onLeader(long id, long term) {
        Long first = leaders.putIfAbsent(term, id);
        if (first != null) {
            if (first != id) {
                violations.report(
                        Invariant.ELECTION_SAFETY,
                        "term " + term + " has two leaders: node " + first + " and node " + id);
            }
            return false;
        }
        DurableLog disk = refreshed(id);
        if (disk == null || !copied.isEmpty()) {
            return true;
        }
        for (long index = disk.baseIndex() + 1; index <= committedUpTo; index++) {
            long committed = committedTerms[(int) index];
            if (committed != 0 && committed < term && !disk.holds(index, committed)) {
                violations.report(
                        Invariant.LEADER_COMPLETENESS,
                        "node " + id + " leads in term " + term + " without the committed entry " + index + " of term "
                                + committed + "; it has one of term " + disk.term(index) + " and a log up to "
                                + disk.lastIndex());
                break;
            }
        }
        return true;
    }

    /**
     * Called when a leader has committed its log up to {@code index}. Checks that a majority has durably stored the
     * entry at that index. That entry must be from the leader's own term (§5.4.2).
     *
     * @param configuration the leader's current configuration; the commit may have happened under the previous one
     */
    public void onCommit(long id, long term, long index, ConfState configuration) {
        // Record both sets of voters of a joint configuration. The checker does not know which recent set the leader
        // used for this commit. So it computes the majority of each set, and demands only the smallest of these
        // numbers.
        onVoters(new TreeSet<>(configuration.votersOutgoing()));
        onVoters(new TreeSet<>(configuration.voters()));
        if (index <= committedUpTo || configurations.isEmpty() || !copied.isEmpty()) {
            return;
        }
        int needed = Integer.MAX_VALUE;
        Set<Long> voters = new TreeSet<>();
        for (Set<Long> each : configurations) {
            needed = Math.min(needed, (each.size() - 1) / 2 + 1);
            voters.addAll(each);
        }
        int count = 0;
        @Nullable DurableLog holder = null;
        for (long voter : voters) {
            DurableLog disk = refreshed(voter);
            if (disk != null && disk.term(index) == term) {
                count++;
                holder = disk;
            }
        }
        if (holder == null || count < needed) {
            violations.report(
                    Invariant.DURABLE_BEFORE_COMMITTED,
                    "node " + id + " takes entries up to " + index + " of term " + term
                            + " for committed, and after a power cut " + count
                            + " disks would hold the last of them, of the " + needed + " needed of nodes " + voters);
            return;
        }
        if (index >= committedTerms.length) {
            committedTerms = Arrays.copyOf(committedTerms, (int) Math.max(index + 1, committedTerms.length * 2L));
        }
        for (long each = committedUpTo + 1; each <= index; each++) {
            committedTerms[(int) each] = holder.term(each);
        }
        committedUpTo = index;
        committedBy = configuration;
    }
}
