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
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Checks Raft's safety properties across the members of a cluster. It observes the members from outside: their
 * messages, the status that they report, and the data that their disks would keep through a power cut. Members are
 * identified by their ids.
 */
public final class RaftSafetyChecker {
    /**
     * The number of recent voter sets that this checker remembers. It uses them to check that a majority stores each
     * committed entry. During a membership change, the leader may have used any of three consecutive voter sets, and
     * the checker cannot tell which.
     */
    private static final int CONFIGURATIONS = 3;

    private final ViolationSink violations;
    private final Promises promises = new Promises();
    private final Map<Long, LogAfterPowerLoss> disks = new TreeMap<>();
    private final Map<EntryId, Long> entries = new HashMap<>();
    private final Map<Long, Long> leaders = new HashMap<>();
    private final Map<Long, Long> incarnations = new HashMap<>();
    private final Map<String, Long> snapshots = new HashMap<>();
    private final ArrayDeque<Set<Long>> configurations = new ArrayDeque<>();
    /**
     * The ids of the members whose data directories a fault has copied. A member that runs on such a copy may lack
     * votes and entries that it acknowledged earlier, which breaks Raft's guarantees. So once this set is not empty,
     * the checker skips the checks of commits, of a new leader's log and of snapshot files.
     */
    private final Set<Long> copied = new HashSet<>();

    /** The ids of the members whose files a fault has damaged. */
    private final Set<Long> damaged = new HashSet<>();

    /** The ids of all members that a leader's configuration has listed. */
    private final Set<Long> listed = new HashSet<>();

    private long committedUpTo;
    private ConfState committedBy = ConfState.EMPTY;

    /** The term of each committed entry, by log index; 0 where the term is not known. */
    private long[] committedTerms = new long[256];

    public RaftSafetyChecker(ViolationSink violations) {
        this.violations = violations;
    }

    /**
     * Returns this checker's cached view of the log on a member's disk, without reading the disk again. Returns null if
     * the member has never run.
     */
    @Nullable
    LogAfterPowerLoss disk(long id) {
        return disks.get(id);
    }

    /**
     * Records the initial voters of the cluster. Bootstrapping gives each of them the same initial log, with one entry
     * per voter. The checker treats those entries as committed, although no leader replicated them.
     */
    public void onFirstVoters(Set<Long> voters) {
        if (configurations.isEmpty()) {
            onVoters(voters);
            committedUpTo = voters.size();
            Arrays.fill(committedTerms, 1, voters.size() + 1, 1);
        }
    }

    /**
     * Adds {@code voters} to the recent voter sets that commits are checked against. Does nothing if the set is empty
     * or equals the most recently added set.
     */
    void onVoters(Set<Long> voters) {
        if (!voters.isEmpty() && !voters.equals(configurations.peekLast())) {
            configurations.addLast(voters);
            if (configurations.size() > CONFIGURATIONS) {
                configurations.removeFirst();
            }
        }
    }

    /**
     * Records that a fault has copied the data directory of member {@code id}. The member may later run on the outdated
     * copy, which breaks Raft's guarantees. So this call turns off the checks that rely on those guarantees.
     */
    public void onCopy(long id) {
        copied.add(id);
    }

    /** Records that a fault has damaged the files of member {@code id}. */
    public void onDamage(long id) {
        damaged.add(id);
    }

    /**
     * Checks that a member which has just started still has the term, vote and log entries that it had durably stored
     * before the start.
     *
     * @param incarnation a number that uniquely identifies the member's data directory
     */
    public void onRun(
            long id, long incarnation, Function<LogAfterPowerLoss.Listener, LogAfterPowerLoss> log, NodeView view) {
        Long known = incarnations.putIfAbsent(id, incarnation);
        if (known != null && known != incarnation) {
            violations.report(
                    Invariant.ONE_DIRECTORY_AN_ID,
                    "node " + id + " runs on another data directory than before: " + Long.toHexString(incarnation)
                            + " after " + Long.toHexString(known));
        }
        LogAfterPowerLoss before = disks.get(id);
        LogAfterPowerLoss now = log.apply(new LogAfterPowerLoss.Listener() {
            @Override
            public void onEntry(long index, long term, long previousTerm, long hash) {
                if (hash != LogAfterPowerLoss.UNKNOWN_HASH) {
                    checkEntry(id, index, term, hash);
                }
            }

            @Override
            public void onMissing(String text) {
                if (!damaged.contains(id)) {
                    violations.report(Invariant.NOTHING_FORGOTTEN, "node " + id + ": " + text);
                }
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

    private void compare(long id, LogAfterPowerLoss before, LogAfterPowerLoss now) {
        boolean sameVote =
                now.currentTerm() != before.currentTerm() || before.vote() == 0 || now.vote() == before.vote();
        if (now.currentTerm() < before.currentTerm() || !sameVote) {
            violations.report(
                    Invariant.NOTHING_FORGOTTEN,
                    "node " + id + " starts with term " + now.currentTerm() + " and vote " + now.vote()
                            + ", and its disk held " + before.currentTerm() + " and " + before.vote());
        }
        if (now.contradicts(before) && !isCommitted(before, now.baseIndex())) {
            // The log has changed across the restart, but that is no violation. Before the restart, a snapshot from the
            // leader replaced uncommitted entries. The snapshot was not synced, so this checker did not see it then,
            // but it happened to survive the restart.
            return;
        }
        for (long index = Math.max(before.baseIndex(), now.baseIndex()) + 1; index <= before.lastIndex(); index++) {
            if (before.term(index) == now.term(index)) {
                continue;
            }
            if (!isCommitted(before, index) && now.term(index) > before.term(index)) {
                // The entry has changed across the restart, but that is no violation. Before the restart, a later
                // leader overwrote uncommitted entries. The new entries were not synced, so this checker did not see
                // them then, but they happened to survive the restart.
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

    /** Returns the term of a committed entry, or 0 if it is not known. */
    public long committedTerm(long index) {
        return index <= committedUpTo ? committedTerms[(int) index] : 0;
    }

    private boolean isCommitted(LogAfterPowerLoss log, long index) {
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
     * members.
     *
     * @param seen the names of this member's files that were already checked; this method skips those files, and adds
     *     the name of each file that it checks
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
     * Checks a Raft message that a member is sending. The message must not contradict the sender's earlier votes. If
     * the message casts a vote or acknowledges log entries, the sender must already have stored that vote or those
     * entries durably.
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
            LogAfterPowerLoss disk = refreshed(message.from());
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
     * Returns whether the log on {@code disk} ends with an entry from a term later than {@code term}. If so, a newer
     * leader may have overwritten the entries of {@code term}. A late acknowledgment of those entries is harmless,
     * because a majority already rejects the leader of {@code term}.
     */
    private static boolean isReplaced(LogAfterPowerLoss disk, long term) {
        return disk.term(disk.lastIndex()) > term;
    }

    private void requireVote(long voter, long term, long candidate) {
        LogAfterPowerLoss disk = refreshed(voter);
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
    public LogAfterPowerLoss refreshed(long id) {
        LogAfterPowerLoss disk = disks.get(id);
        if (disk != null) {
            disk.refresh();
        }
        return disk;
    }

    /** Returns the membership configuration that the leader had when it last advanced the cluster's commit index. */
    public ConfState committedBy() {
        return committedBy;
    }

    /** Tells whether member {@code id} has durably stored its log up to and including {@code index}. */
    public boolean hasStored(long id, long index) {
        LogAfterPowerLoss disk = refreshed(id);
        return disk != null && disk.lastIndex() >= index;
    }

    /**
     * Tells whether member {@code id} can have been the leader of {@code term}. Returns false only if this checker has
     * seen a different member lead that term.
     */
    public boolean mayHaveLed(long id, long term) {
        return leaders.getOrDefault(term, id) == id;
    }

    /** Returns the member that was seen to lead a term, or 0. */
    public long leaderOf(long term) {
        return leaders.getOrDefault(term, 0L);
    }

    /**
     * Called when member {@code id} is seen to be the leader of {@code term}. Checks that no other member has led that
     * term, and that this leader has all committed entries. Returns true if no leader of that term had been seen
     * before.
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
        LogAfterPowerLoss disk = refreshed(id);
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
        // During a membership change, the checker cannot tell which voter set the leader used for this commit. So
        // remember the recent voter sets, and require the entry only on as many disks as the smallest of those sets
        // needs for a majority.
        onVoters(new TreeSet<>(configuration.votersOutgoing()));
        onVoters(new TreeSet<>(configuration.voters()));
        checkNewVoters(configuration);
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
        @Nullable LogAfterPowerLoss holder = null;
        for (long voter : voters) {
            LogAfterPowerLoss disk = refreshed(voter);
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

    /** Checks that a member, unless it is a founder, has stored a part of the log before it becomes a voter. */
    private void checkNewVoters(ConfState configuration) {
        boolean areFounders = listed.isEmpty();
        listed.addAll(configuration.learners());
        for (long voter : configuration.voters()) {
            if (listed.add(voter) && !areFounders && !hasStored(voter, 1)) {
                violations.report(Invariant.NEW_VOTERS_STORE, "node " + voter + " becomes a voter with an empty log");
            }
        }
    }
}
