package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.NodeView;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Finds a successor for a group's leader: the voter with the highest priority among those that are healthy, running and
 * caught up. The probe cannot tell whether a voter reaches a majority, so this class also backs off after a handover
 * that has left the group without a leader. Thread-safe.
 */
public final class SuccessorFinder {
    private static final int MIN_BACKOFF_TIMEOUTS = 8;
    private static final int MAX_BACKOFF_TIMEOUTS = 64;

    private record Candidate(long id, long priority) {}

    private final MemberTiming timing;
    private final OptionalLong priority;
    private final AtomicLong pinnedTerm = new AtomicLong();

    /** The voters that have failed to win their election. They are skipped while another voter qualifies. */
    private final Set<Long> failed = new HashSet<>();

    /** The latest successor whose election has no known outcome, or {@link RawNode#NONE}. */
    private long chosen;

    private long chosenTerm;
    private long chosenNanos;
    private int backoffTimeouts;
    private long backoffStartNanos;

    public SuccessorFinder(MemberTiming timing, OptionalLong priority) {
        this.timing = timing;
        this.priority = priority;
    }

    /** Finds a successor for a handover that nobody has requested. Finds none during a backoff. */
    public CompletableFuture<Long> findUnlessBackingOff(LeaderTaskContext local, List<Long> voters, long timeoutNanos) {
        NodeView view = local.node().view();
        List<Long> candidates;
        synchronized (this) {
            if (view.leader() != local.node().id() || isBackingOff()) {
                return CompletableFuture.completedFuture(RawNode.NONE);
            }
            candidates =
                    voters.stream().filter(voter -> !failed.contains(voter)).toList();
        }
        return find(local, candidates, view.commit(), timeoutNanos, false)
                .thenApply(found -> onFound(found, view.term()));
    }

    private boolean isBackingOff() {
        return backoffTimeouts > 0 && timing.nanoTime() - backoffStartNanos < backoffTimeouts * timing.electionNanos();
    }

    private synchronized long onFound(long successor, long term) {
        if (successor == RawNode.NONE) {
            failed.clear();
        } else {
            chosen = successor;
            chosenTerm = term;
            chosenNanos = timing.nanoTime();
        }
        return successor;
    }

    /** Called with each change of the leader. A successful handover elects its successor in the very next term. */
    public synchronized void onLeader(long leader, long term) {
        if (chosen == RawNode.NONE) {
            return;
        }
        if (leader == RawNode.NONE) {
            // If the term has ended much later than the choice, no handover has ended it.
            boolean isRecent = timing.nanoTime() - chosenNanos < 2 * timing.electionNanos();
            chosen = isRecent ? chosen : RawNode.NONE;
        } else if (term == chosenTerm + 1) {
            reset();
        } else {
            failed.add(chosen);
            chosen = RawNode.NONE;
            backoffTimeouts = Math.max(MIN_BACKOFF_TIMEOUTS, Math.min(4 * backoffTimeouts, MAX_BACKOFF_TIMEOUTS));
            backoffStartNanos = timing.nanoTime();
        }
    }

    /** Forgets all earlier handovers. */
    public synchronized void reset() {
        failed.clear();
        chosen = RawNode.NONE;
        backoffTimeouts = 0;
    }

    /** Returns false on hosts, whose replicas have no priorities. */
    public boolean hasPriorities() {
        return priority.isPresent();
    }

    /** Returns this member's priority. */
    public long priority() {
        return priority.orElse(0);
    }

    /** Notes that an operator has chosen the leader of {@code term}, so that priorities do not replace it. */
    public void pin(long term) {
        pinnedTerm.accumulateAndGet(term, Math::max);
    }

    public boolean isPinned(long term) {
        return pinnedTerm.get() == term;
    }

    /**
     * Probes the voters concurrently. Completes with one that is healthy and running and has applied {@code index}, or
     * with {@link RawNode#NONE}. The highest priority wins, and then the earliest response.
     *
     * @param leaderStops tells the voters that one that takes over while it is behind should hand over again
     */
    public CompletableFuture<Long> find(
            LeaderTaskContext local, List<Long> voters, long index, long timeoutNanos, boolean leaderStops) {
        CompletableFuture<Long> found = new CompletableFuture<>();
        Queue<Candidate> suitable = new ConcurrentLinkedQueue<>();
        Runnable choose = () -> found.complete(suitable.stream()
                .reduce((best, next) -> next.priority > best.priority ? next : best)
                .map(Candidate::id)
                .orElse(RawNode.NONE));
        CompletableFuture<?>[] probes = voters.stream()
                .map(voter -> probe(local, voter, index, timeoutNanos, leaderStops)
                        .thenAccept(response -> response.ifPresent(theirs -> {
                            suitable.add(new Candidate(voter, theirs));
                            local.timer().schedule(choose, graceNanos(theirs));
                        })))
                .toArray(CompletableFuture<?>[]::new);
        var unused = CompletableFuture.allOf(probes).thenRun(choose);
        return found;
    }

    /** Returns how long to wait for a better voter than one with this priority. Equal priorities make that unlikely. */
    private long graceNanos(long theirs) {
        return !hasPriorities() ? 0 : theirs == priority() ? timing.tickNanos() : timing.electionNanos() / 2;
    }

    /**
     * Completes with the voter's priority if it is healthy and running and has applied {@code index}, and is otherwise
     * empty. An unknown priority counts as equal to this member's.
     */
    public CompletableFuture<OptionalLong> probe(
            LeaderTaskContext local, long voter, long index, long timeoutNanos, boolean leaderStops) {
        String address = local.contacts().addressOf(voter);
        if (address == null) {
            return CompletableFuture.completedFuture(OptionalLong.empty());
        }
        var request = new MemberRpcs.AwaitApplied(index, timeoutNanos, voter, true, leaderStops);
        return local.call(MemberRpcs.AWAIT_APPLIED, address, request, Duration.ofNanos(timeoutNanos))
                .thenApply(OptionalLong::of)
                // A voter that runs raftify lacks the call, and qualifies.
                .exceptionally(error -> RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, error)
                        ? OptionalLong.of(priority())
                        : OptionalLong.empty());
    }
}
