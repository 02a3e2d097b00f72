package dev.coracle.internal.membership;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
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
 * Proves that the new voters keep up with the log, before the leader changes the voters. No failure of it is uncertain,
 * since it changes nothing.
 *
 * <p>It waits twice, each time for a fixed index, because under load nobody is at the newest one. First the voters must
 * store the present commit index; so a change that is refused again and again adds nothing to the log. In an idle cluster
 * a dead member has stored that index too, so they must then store and apply a new, empty entry.
 *
 * <p>The steps run one after the other, on several threads. Only the sets are used concurrently.
 */
final class MajorityCheck {
    /** Which of the new voters must keep up. */
    enum Need {
        /** A majority, and each learner that is promoted. */
        MAJORITY,
        /** All that are members already: for the vote of a joiner, on which no operator has decided. */
        ALL
    }

    /** Part of the refusal of a joiner that waits for other members. Released leaders use the same words. */
    static final String WAITS_FOR_OTHERS = "no voter is added meanwhile";

    private static final long FIRST_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final TaskContext local;
    private final VoterChange change;
    private final Need need;
    private final long deadlineNanos;
    private final Reply<List<Long>> reply;

    /** The longest wait for an index, which also limits the age of the proof. */
    private final long patienceNanos;

    /** The voters that were asked whether they have applied the new entry, unless the call failed. */
    private final Set<Long> asked = ConcurrentHashMap.newKeySet();

    /** The voters that have applied the new entry, or do not know the question. */
    private final Set<Long> applied = ConcurrentHashMap.newKeySet();

    /** The nodes that this request adds. */
    private final List<Long> joiners;

    /** The joiners that count without proof, since they store nothing until the request ends. */
    private final Set<Long> exemptJoiners = ConcurrentHashMap.newKeySet();

    private long index;
    private long untilNanos;
    private long pollNanos;

    /** Whether the wait was over when the status that is being judged was requested. */
    private boolean lastLook;

    /**
     * @param joiners the learners that an earlier step of the same request has added
     * @param reply gets the new voters that keep up
     */
    MajorityCheck(
            TaskContext local,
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
        this.patienceNanos = Math.max(Contacts.TIMEOUT.toNanos(), local.electionNanos());
    }

    /** A refusal that a member tries again, as long as its caller has time. */
    static Failure waiting(String text) {
        return new Failure(Failure.Kind.CHANGE_PENDING, RawNode.NONE, text);
    }

    void begin() {
        joiners.forEach(this::askWhetherExempt);
        await(local.node().view().commit(), this::judgeCommitIndex);
    }

    private void askWhetherExempt(long joiner) {
        var unused = local.rules().storesOnlyAfterJoining(local, joiner).thenAccept(exempt -> {
            if (exempt) {
                exemptJoiners.add(joiner);
            }
        });
    }

    private void await(long newIndex, Consumer<Status> judge) {
        index = newIndex;
        untilNanos = local.clock().nanoTime() + Math.min(patienceNanos, usableNanos());
        pollNanos = FIRST_POLL_NANOS;
        look(judge);
    }

    /** Leaves time for the change itself, or for the refusal to reach the caller. */
    private long usableNanos() {
        return (deadlineNanos - local.clock().nanoTime()) / 4 * 3;
    }

    private long waitLeftNanos() {
        return untilNanos - local.clock().nanoTime();
    }

    private void look(Consumer<Status> judge) {
        lastLook = waitLeftNanos() <= 0;
        local.node()
                .status(
                        deadlineNanos,
                        Replies.of(
                                status -> {
                                    Status raft = status.raft();
                                    if (raft.softState().leader() != raft.id()) {
                                        fail(local.notLeader(raft.softState().leader()));
                                    } else if (!raft.configuration().isEquivalentTo(change.before())) {
                                        fail(waiting("the configuration has changed meanwhile"));
                                    } else {
                                        // Leaves the node's loop.
                                        local.timer().schedule(() -> judge.accept(raft), 0);
                                    }
                                },
                                this::fail));
    }

    private void judgeCommitIndex(Status status) {
        List<Long> stored = stored(status, index);
        String refusal = refusal(stored, status);
        if (refusal == null) {
            local.node()
                    .barrier(
                            local.clock().nanoTime() + usableNanos(),
                            Replies.of(this::barrierApplied, this::barrierFailed));
        } else {
            waitOrRefuse(refusal, this::judgeCommitIndex);
        }
    }

    private void barrierApplied(long barrierIndex) {
        asked.add(local.node().id());
        applied.add(local.node().id());
        await(barrierIndex, this::judgeBarrier);
    }

    private void barrierFailed(Failure failure) {
        if (failure.kind() != Failure.Kind.TIMED_OUT) {
            fail(failure);
            return;
        }
        look(status -> {
            index = status.applied() + 1;
            List<Long> lagging = index <= status.hardState().commit()
                    ? List.of(status.id())
                    : VoterChange.without(change.before().voters(), stored(status, index));
            refuse(describe(lagging, status)
                    + ", so the present voters cannot make a change: start or repair what lags");
        });
    }

    private void judgeBarrier(Status status) {
        List<Long> stored = stored(status, index);
        stored.stream().filter(change.voters()::contains).forEach(this::askWhetherApplied);
        // Dropping only voters that store nothing cannot hurt, however slowly the others apply.
        boolean dropsOnlyLagging = lastLook
                && change.gaining().isEmpty()
                && change.losing().stream().noneMatch(stored::contains);
        List<Long> proven = stored.stream()
                .filter(change.voters()::contains)
                .filter(id -> dropsOnlyLagging || applied.contains(id))
                .toList();
        String refusal = refusal(proven, status);
        if (refusal == null) {
            reply.done(proven);
        } else {
            waitOrRefuse(refusal, this::judgeBarrier);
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
        byte[] request = new ByteWriter().int64(index).int64(leftNanos).toByteArray();
        var unused = local.call(address, CallKind.AWAIT_APPLIED, request, Duration.ofNanos(leftNanos))
                .whenComplete((answer, error) -> {
                    // The first release and raftify refuse the question, and count by what they have stored.
                    if (error == null || Calls.failure(error, RawNode.NONE).certainty() == Failure.Certainty.NOT_DONE) {
                        applied.add(voter);
                    } else {
                        asked.remove(voter);
                    }
                });
    }

    /** Why the members that keep up are not enough; null if they are. */
    private @Nullable String refusal(List<Long> keepingUp, Status status) {
        List<Long> proven = Stream.concat(keepingUp.stream(), joiners.stream().filter(exemptJoiners::contains))
                .toList();
        List<Long> laggingLearners = VoterChange.without(change.promoted(), proven);
        if (!laggingLearners.isEmpty()) {
            return describe(laggingLearners, status)
                    + ", and a learner is promoted only when it keeps up: start it, or let it catch up, and try again";
        }
        List<Long> lagging = VoterChange.without(change.voters(), proven);
        if (need == Need.MAJORITY) {
            return change.hasMajority(proven)
                    ? null
                    : describe(lagging, status)
                            + ", and would be needed for a majority after the change: start or repair"
                            + " what lags, or remove it first";
        }
        List<Long> members = VoterChange.without(lagging, change.newcomers());
        return members.isEmpty()
                ? null
                : describe(members, status) + ", and " + WAITS_FOR_OTHERS
                        + ": start or repair what lags, or remove it if it does not come back";
    }

    /** Names no index, so that the text stays the same while the reason does. */
    private String describe(List<Long> lagging, Status status) {
        List<Long> stored = stored(status, index);
        return lagging.stream()
                .map(id -> Ids.nameOf(id) + " at " + local.contacts().addressOf(id)
                        + local.contacts().silence(id)
                        + (stored.contains(id) ? " has not applied" : " has not stored") + " the latest entries")
                .collect(Collectors.joining(", "));
    }

    private void waitOrRefuse(String refusal, Consumer<Status> judge) {
        if (lastLook) {
            refuse(refusal);
            return;
        }
        long delayNanos = Math.max(0, Math.min(pollNanos, waitLeftNanos()));
        pollNanos = Math.min(2 * pollNanos, MAX_POLL_NANOS);
        local.timer().schedule(() -> look(judge), delayNanos);
    }

    /**
     * A try that is too short would blame healthy members, or time out with an unknown outcome. So the last refusal has a
     * kind that callers of all versions report as refused and worth a retry, and do not repeat by themselves.
     */
    private void refuse(String text) {
        boolean last = deadlineNanos - local.clock().nanoTime() < patienceNanos / 2;
        reply.failed(last ? new Failure(Failure.Kind.REFUSED_TRANSFER, RawNode.NONE, text) : waiting(text));
    }

    private void fail(Failure failure) {
        reply.failed(
                failure.certainty() == Failure.Certainty.UNKNOWN
                        ? waiting(
                                "the change was not proposed, since the voters could not be checked: " + failure.text())
                        : failure);
    }
}
