package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Status;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that the new voters are alive and up to date before the leader changes the set of voters. The check does not
 * change the membership, so a failed check means that the change was definitely not made.
 *
 * <p>The check has two steps. Each waits for a fixed log index, because under load no follower ever has the leader's
 * newest entry. First, the voters must store the current commit index. This step writes nothing, so repeated refusals
 * do not grow the log. However, in an idle cluster even a dead member passes it. In the second step, the voters must
 * store and apply a new, empty entry, called the barrier. If that takes longer than an election timeout, a voter may
 * have died in the meantime, so the step is repeated once with a new barrier.
 *
 * <p>The steps run one after another, though not on the same thread. Only the {@code Set} fields are accessed
 * concurrently.
 */
final class NewVoterQuorumCheck {
    /**
     * Specifies which of the new voters must be up to date with the leader's log for a membership change to proceed.
     */
    enum Need {
        /** A majority of the new voters must be up to date, and so must every learner that is being promoted. */
        MAJORITY,
        /**
         * All new voters that are already members must be up to date. This stricter rule applies to the automatic
         * promotion of a joining node, because no operator has requested that change.
         */
        ALL
    }

    private static final long FIRST_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LeaderTaskContext local;
    private final VoterChange change;
    private final Need need;
    private final long deadlineNanos;
    private final Reply<List<Long>> reply;

    /**
     * The maximum time to wait for the voters to reach a log index. Limiting the wait also keeps the evidence fresh: a
     * voter that passes the check has responded within this time.
     */
    private final long maxWaitNanos;

    /**
     * The voters that have been asked whether they have applied this check's test entry, an empty log entry. If the
     * request fails, the voter is removed from this set, so that it is asked again.
     */
    private final Set<Long> asked = ConcurrentHashMap.newKeySet();

    /**
     * The voters that have confirmed applying this check's test entry, an empty log entry. The set also includes voters
     * whose release cannot send such a confirmation.
     */
    private final Set<Long> applied = ConcurrentHashMap.newKeySet();

    /** The nodes that this request adds. */
    private final List<Long> joiners;

    /**
     * The joining nodes that are exempt from having to catch up with the leader. These nodes store no log entries until
     * their join request has completed, so they could never pass the check.
     */
    private final Set<Long> exemptJoiners = ConcurrentHashMap.newKeySet();

    private long index;
    private long waitDeadlineNanos;
    private long pollNanos;
    private int barriers;
    private long barrierAppliedNanos;

    /**
     * Whether the current poll of the voters' progress is the last one. That is the case if the wait had already timed
     * out when the poll began.
     */
    private boolean lastPoll;

    /**
     * Creates the check for one membership change.
     *
     * @param joiners the nodes that the same request has already added as learners
     * @param reply receives the IDs of the voters in the new configuration that proved to be up to date
     */
    NewVoterQuorumCheck(
            LeaderTaskContext local,
            VoterChange change,
            Need need,
            List<Long> joiners,
            long deadlineNanos,
            Reply<List<Long>> reply) {
        this.local = local;
        this.change = change;
        this.need = need;
        this.joiners = joiners;
        this.deadlineNanos = deadlineNanos;
        this.reply = reply;
        this.maxWaitNanos = Math.max(GroupAddressBook.TIMEOUT.toNanos(), local.electionNanos());
    }

    /**
     * Returns a retryable failure. The requesting member then retries the membership change automatically until the
     * request's deadline.
     */
    static Failure retryable(String text) {
        return ReplyCallbackFactory.failure(Failure.Kind.CHANGE_PENDING, text);
    }

    void begin() {
        joiners.forEach(this::askWhetherExempt);
        await(local.node().view().commit(), this::checkCommitIndex);
    }

    private void askWhetherExempt(long joiner) {
        var unused = local.rules().storesOnlyAfterJoining(local, joiner).thenAccept(exempt -> {
            if (exempt) {
                exemptJoiners.add(joiner);
            }
        });
    }

    private void await(long newIndex, Consumer<Status> check) {
        index = newIndex;
        waitDeadlineNanos = local.clock().nanoTime() + Math.min(maxWaitNanos, usableNanos());
        pollNanos = FIRST_POLL_NANOS;
        poll(check);
    }

    /**
     * Returns the time that this check may use: three quarters of the remaining time. The rest is left for the change
     * itself, or for a refusal to reach the caller.
     */
    private long usableNanos() {
        return (deadlineNanos - local.clock().nanoTime()) / 4 * 3;
    }

    private long waitLeftNanos() {
        return waitDeadlineNanos - local.clock().nanoTime();
    }

    private void poll(Consumer<Status> check) {
        lastPoll = waitLeftNanos() <= 0;
        local.node()
                .status(
                        deadlineNanos,
                        ReplyCallbackFactory.of(
                                status -> {
                                    Status raft = status.raft();
                                    if (raft.softState().leader() != raft.id()) {
                                        fail(local.notLeader(raft.softState().leader()));
                                    } else if (!raft.configuration().isEquivalentTo(change.before())) {
                                        fail(retryable("the configuration has changed meanwhile"));
                                    } else {
                                        // Continue on the timer's thread, so as not to delay the Raft node's event
                                        // loop.
                                        local.timer().schedule(() -> check.accept(raft), 0);
                                    }
                                },
                                this::fail));
    }

    private void checkCommitIndex(Status status) {
        List<Long> stored = stored(status, index);
        Failure refusal = refusal(stored, status);
        if (refusal == null) {
            proposeBarrier();
        } else {
            waitOrRefuse(refusal, this::checkCommitIndex);
        }
    }

    private void proposeBarrier() {
        barriers++;
        local.node()
                .barrier(
                        local.clock().nanoTime() + usableNanos(),
                        ReplyCallbackFactory.of(this::barrierApplied, this::barrierFailed));
    }

    private void barrierApplied(long barrierIndex) {
        barrierAppliedNanos = local.clock().nanoTime();
        asked.add(local.node().id());
        applied.add(local.node().id());
        await(barrierIndex, this::checkBarrier);
    }

    private void barrierFailed(Failure failure) {
        if (failure.kind() != Failure.Kind.TIMED_OUT) {
            fail(failure);
            return;
        }
        poll(status -> {
            index = status.applied() + 1;
            List<Long> lagging = index <= status.hardState().commit()
                    ? List.of(status.id())
                    : VoterChange.without(change.before().voters(), stored(status, index));
            refuse(retryable(describe(lagging, status)
                    + ", so the current voters cannot make a change: start or repair each lagging member"));
        });
    }

    private void checkBarrier(Status status) {
        List<Long> stored = stored(status, index);
        stored.stream().filter(change.voters()::contains).forEach(this::askWhetherApplied);
        // Normally a voter must have applied the empty log entry that this check has proposed. There is one exception,
        // on the last poll: if the change only removes lagging voters, it is enough that the others have stored the
        // entry. Such a removal is safe even if the remaining voters apply entries slowly.
        boolean dropsOnlyLagging = lastPoll
                && change.gaining().isEmpty()
                && change.losing().stream().noneMatch(stored::contains);
        List<Long> proven = stored.stream()
                .filter(change.voters()::contains)
                .filter(id -> dropsOnlyLagging || applied.contains(id))
                .toList();
        Failure refusal = refusal(proven, status);
        boolean stale = local.clock().nanoTime() - barrierAppliedNanos > local.electionNanos();
        if (refusal != null) {
            waitOrRefuse(refusal, this::checkBarrier);
        } else if (stale && barriers == 1 && !dropsOnlyLagging) {
            proposeBarrier();
        } else {
            reply.done(proven);
        }
    }

    private static List<Long> stored(Status status, long index) {
        return status.progress().stream()
                .filter(peer -> peer.match() >= index)
                .map(Status.PeerProgress::id)
                .toList();
    }

    private void askWhetherApplied(long voter) {
        String address = local.contacts().addressOf(voter);
        long leftNanos = waitLeftNanos();
        if (address == null || leftNanos <= 0 || !asked.add(voter)) {
            return;
        }
        var request = MemberRpcs.AwaitApplied.at(voter, index, leftNanos);
        var unused = local.call(MemberRpcs.AWAIT_APPLIED, address, request, Duration.ofNanos(leftNanos))
                .whenComplete((response, error) -> {
                    // Treat a rejection of this RPC as success. Coracle's first release and the Rust library raftify
                    // cannot confirm that they have applied the test entry, so it is enough that they have stored it.
                    if (error == null
                            || RpcClientUtils.leaderFailure(error, RawNode.NONE).certainty()
                                    == Failure.Certainty.NOT_DONE) {
                        applied.add(voter);
                    } else {
                        asked.remove(voter);
                    }
                });
    }

    /** Returns the reason for refusing the membership change, or null if enough of the new voters are up to date. */
    private @Nullable Failure refusal(List<Long> keepingUp, Status status) {
        List<Long> proven = Stream.concat(keepingUp.stream(), joiners.stream().filter(exemptJoiners::contains))
                .toList();
        List<Long> laggingLearners = VoterChange.without(change.promoted(), proven);
        if (!laggingLearners.isEmpty()) {
            return retryable(
                    describe(laggingLearners, status)
                            + ", and a learner is promoted only when it is up to date: start it, or let it catch up, and try again");
        }
        List<Long> lagging = VoterChange.without(change.voters(), proven);
        if (need == Need.MAJORITY) {
            return change.hasMajority(proven)
                    ? null
                    : retryable(describe(lagging, status)
                            + ", and would be needed for a majority after the change: start or repair"
                            + " each lagging member, or remove it first");
        }
        List<Long> members = VoterChange.without(lagging, change.newcomers());
        return members.isEmpty()
                ? null
                : ReplyCallbackFactory.failure(
                        Failure.Kind.CHANGE_PENDING,
                        Reason.WAITS_FOR_OTHERS,
                        describe(members, status) + ", and " + Reason.WAITS_FOR_OTHERS.words()
                                + ": start or repair each lagging member, or remove it if it does not come back");
    }

    /**
     * Returns a description of the lagging members. The description omits log indexes, so that it stays the same across
     * retries as long as the same members lag.
     */
    private String describe(List<Long> lagging, Status status) {
        List<Long> stored = stored(status, index);
        return lagging.stream()
                .map(id -> MemberIds.nameOf(id) + " at " + local.contacts().addressOf(id)
                        + local.contacts().silence(id)
                        + (stored.contains(id) ? " has not applied" : " has not stored") + " the latest entries")
                .collect(Collectors.joining(", "));
    }

    private void waitOrRefuse(Failure refusal, Consumer<Status> check) {
        if (lastPoll) {
            refuse(refusal);
            return;
        }
        long delayNanos = Math.max(0, Math.min(pollNanos, waitLeftNanos()));
        pollNanos = Math.min(2 * pollNanos, MAX_POLL_NANOS);
        local.timer().schedule(() -> poll(check), delayNanos);
    }

    /**
     * Refuses the membership change. Normally the failure is of a kind that the caller retries automatically.
     *
     * <p>Close to the deadline, a retry would have too little time, and would either report healthy members as lagging
     * or end with an unknown outcome. The failure kind is then {@code REFUSED_TRANSFER}, because callers of all
     * versions report that kind without retrying.
     */
    private void refuse(Failure refusal) {
        boolean last = deadlineNanos - local.clock().nanoTime() < maxWaitNanos / 2;
        reply.failed(
                last
                        ? ReplyCallbackFactory.failure(Failure.Kind.REFUSED_TRANSFER, refusal.reason(), refusal.text())
                        : refusal);
    }

    private void fail(Failure failure) {
        reply.failed(
                failure.certainty() == Failure.Certainty.UNKNOWN
                        ? retryable(
                                "the change was not proposed, since the voters could not be checked: " + failure.text())
                        : failure);
    }
}
