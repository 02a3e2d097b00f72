package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.ApplicationState;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.local.PendingLearnerPromotions;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Status;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The parts of a running member that a {@link LeaderTask} uses. */
public record LeaderTaskContext(
        RaftNode node,
        ReplicatedState<?, ?> replica,
        MembershipChangePolicy rules,
        @Nullable String joinRefusalWhileAlone,
        NewMemberCompatibilityCheck newcomers,
        CommandAdmissionGate commands,
        CommandSchemaGate schemas,
        OutcomeRecorder recorder,
        @Nullable PausableLeaderBackgroundWork ownWork,
        GroupMemberIdentity identity,
        Caller caller,
        GroupAddressBook contacts,
        PendingLearnerPromotions joiners,
        ApplicationState application,
        SuccessorFinder successors,
        Clock clock,
        RetryAndDeadlineScheduler timer,
        long electionNanos) {
    /** A request with less time left than this transfers the leadership without waiting for running tasks. */
    public static final long TRANSFER_RESERVE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long TASK_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final String REPLICATING = "StateReplicate";

    /**
     * Proposes a command if the {@link CommandSchemaGate} and the {@link CommandAdmissionGate} admit it. The command must already be encoded in its
     * {@code EntryEnvelope}.
     */
    public void propose(
            byte[] data, CommandAppendPreconditions needed, long deadlineNanos, Reply<@Nullable Object> reply) {
        propose(
                data,
                needed,
                deadlineNanos,
                reply,
                (entry, timeMillis, admitted) -> recorder.propose(entry, timeMillis, deadlineNanos, admitted));
    }

    /** Passes a command to {@code next} if the {@link CommandSchemaGate} and the {@link CommandAdmissionGate} admit it. */
    public void propose(
            byte[] data,
            CommandAppendPreconditions needed,
            long deadlineNanos,
            Reply<@Nullable Object> reply,
            CommandAdmissionGate.Proposer next) {
        if (schemas.isOpen()) {
            commands.pass(data, needed, deadlineNanos, reply, next);
        } else {
            schemas.passEntry(
                    data, deadlineNanos, reply, () -> commands.pass(data, needed, deadlineNanos, reply, next));
        }
    }

    /**
     * Calls {@code next} on the applier thread with the current membership, or fails {@code reply} if this node is not
     * the leader. Performs a linearizable read first, because a new leader may not yet have applied the membership
     * changes of earlier leaders.
     */
    public void withMembership(long deadlineNanos, Reply<?> reply, Consumer<Membership> next) {
        node.read(deadlineNanos, ReplyCallbackFactory.onDone(reply, index -> {
            long leader = node.view().leader();
            if (leader == node.id()) {
                next.accept(replica.membership());
            } else {
                reply.failed(notLeader(leader));
            }
        }));
    }

    /** Calls another node. A malformed address fails the call. */
    public <Q, R> CompletableFuture<R> call(Rpc<Q, R> rpc, String address, Q request, Duration timeout) {
        return rpc.call(caller, 0, address, request, timeout);
    }

    /**
     * Checks whether the cluster's wire protocol lacks support for client sessions. If so, fails {@code reply} and
     * returns true.
     */
    public boolean refusesSessions(Reply<?> reply) {
        return refuses(rules.whyNoSessions(), reply);
    }

    /**
     * Checks whether the cluster's wire protocol lacks support for incarnations, which are the IDs of the members' data
     * directories. If so, fails {@code reply} and returns true.
     */
    public boolean refusesIncarnations(Reply<?> reply) {
        return refuses(rules.whyNoIncarnations(), reply);
    }

    private static boolean refuses(@Nullable String reason, Reply<?> reply) {
        if (reason != null) {
            reply.failed(ReplyCallbackFactory.refused(reason));
        }
        return reason != null;
    }

    public Failure notLeader(long leader) {
        return new Failure(Failure.Kind.NOT_LEADER, leader, MemberIds.nameOf(node.id()) + " is not the leader");
    }

    /**
     * Transfers leadership to the best member of {@code voters}, so that the request can be retried there. Only a
     * leader that is {@code closing}, or whose application is not running, settles for one that fails the probe.
     *
     * <p>This method always fails {@code reply}. After a successful transfer, the failure is {@code NOT_LEADER} and
     * names the new leader. Otherwise it explains why the transfer failed. If there is a successor, running tasks
     * finish first, and that time does not count toward the deadline.
     */
    public void handOver(List<Long> voters, boolean closing, long deadlineNanos, Reply<?> reply) {
        node.status(deadlineNanos, ReplyCallbackFactory.onDone(reply, status -> {
            // Consider only peers in the replicate state, which excludes peers that have just disconnected or are far
            // behind. The core clears recentlyActive after each election timeout, so that flag only breaks ties.
            List<Long> candidates = status.raft().progress().stream()
                    .filter(peer -> peer.id() != node.id()
                            && voters.contains(peer.id())
                            && !status.vitals().silentPeers().contains(peer.id())
                            && peer.state().equals(REPLICATING))
                    .sorted(Comparator.comparingLong(Status.PeerProgress::match)
                            .thenComparing(Status.PeerProgress::recentlyActive)
                            .reversed())
                    .map(Status.PeerProgress::id)
                    .toList();
            boolean takesAny = closing || !application.isRunning();
            long probeNanos = closing ? electionNanos / 2 : electionNanos;
            var unused = successors
                    .find(this, candidates, node.view().commit(), probeNanos, takesAny)
                    .thenAccept(successor -> handOverTo(successor, candidates, voters, takesAny, deadlineNanos, reply));
        }));
    }

    private void handOverTo(
            long successor, List<Long> candidates, List<Long> voters, boolean takesAny, long dueNanos, Reply<?> reply) {
        // The probe counts toward the deadline, but must leave some time for the transfer.
        long timeoutNanos = Math.max(dueNanos - clock.nanoTime(), electionNanos / 2);
        long deadlineNanos = clock.nanoTime() + timeoutNanos;
        if (candidates.isEmpty() || (successor == RawNode.NONE && !takesAny)) {
            reply.failed(new Failure(
                    Failure.Kind.TRANSFERRING,
                    node.id(),
                    "no other voter is ready to take over from the leader, " + MemberIds.nameOf(node.id())));
        } else if (successor == RawNode.NONE && application.isReported() && !application.isRunning()) {
            // The whole cluster is stopping or starting, and the tasks' resources may be closed, so do not wait.
            transferNow(
                    candidates.get(0),
                    deadlineNanos,
                    ReplyCallbackFactory.of(
                            leader -> reply.failed(notLeader(leader)),
                            failure -> reply.failed(
                                    new Failure(Failure.Kind.TRANSFERRING, failure.leader(), failure.text()))));
        } else if (finishTasks()) {
            List<Long> ordered = candidates.stream()
                    .filter(id -> takesAny || id == successor)
                    .sorted(Comparator.comparing(id -> id != successor))
                    .toList();
            transferToFirst(ordered, deadlineNanos, reply);
        } else {
            // Choose again afterward, because the successor may stop in the meantime.
            afterTasks(
                    Math.max(timeoutNanos, electionNanos),
                    reply,
                    renewed -> handOver(voters, takesAny, renewed, reply));
        }
    }

    /**
     * Transfers leadership to {@code target}, which must be ready to lead. Running tasks finish first, and that time does
     * not count toward the deadline.
     */
    public void transferTo(long target, long deadlineNanos, Reply<Long> reply) {
        if (target == node.id() || finishTasks()) {
            transferNow(target, deadlineNanos, reply);
        } else {
            afterTasks(deadlineNanos - clock.nanoTime(), reply, renewed -> transferNow(target, renewed, reply));
        }
    }

    /**
     * Transfers leadership for a sender that expects a response by the deadline. While tasks are running, the sender is
     * told to retry, which renews its deadline. A sender of an older release does not renew it, so its last retry
     * interrupts the tasks instead of timing out.
     */
    public void transferOnRequest(long target, long deadlineNanos, Reply<Long> reply) {
        if (target == node.id() || finishTasks() || deadlineNanos - clock.nanoTime() < TRANSFER_RESERVE_NANOS) {
            transferNow(target, deadlineNanos, reply);
            return;
        }
        node.status(deadlineNanos, ReplyCallbackFactory.onDone(reply, status -> {
            if (isReplicating(status, target)) {
                reply.failed(awaitingTasks());
            } else {
                Objects.requireNonNull(ownWork).resumeTasks();
                reply.failed(new Failure(
                        Failure.Kind.TRANSFERRING, node.id(), MemberIds.nameOf(target) + " is not ready to lead"));
            }
        }));
    }

    /** Returns whether the leader is streaming entries to a member, which is thus neither disconnected nor far behind. */
    public static boolean isReplicating(NodeStatus status, long member) {
        return status.raft().progress().stream()
                .anyMatch(peer -> peer.id() == member && peer.state().equals(REPLICATING));
    }

    /** See {@link PausableLeaderBackgroundWork#finishTasks}. */
    public boolean finishTasks() {
        return ownWork == null || ownWork.finishTasks();
    }

    /** Returns the failure that makes a {@link RetryingRequest} retry with a new deadline. */
    public Failure awaitingTasks() {
        return new Failure(Failure.Kind.CHANGE_PENDING, node.id(), Reason.AWAITS_TASKS.words(), Reason.AWAITS_TASKS);
    }

    /** Waits for the running tasks, and then calls {@code next} with a deadline that is {@code timeoutNanos} away. */
    public void afterTasks(long timeoutNanos, Reply<?> reply, LongConsumer next) {
        long leader = node.view().leader();
        if (leader != node.id() || timer.isClosed()) {
            reply.failed(
                    new Failure(Failure.Kind.TRANSFERRING, leader, "the leadership ended while tasks were running"));
        } else if (finishTasks()) {
            next.accept(clock.nanoTime() + timeoutNanos);
        } else {
            timer.schedule(() -> afterTasks(timeoutNanos, reply, next), TASK_POLL_NANOS);
        }
    }

    /**
     * Transfers leadership to {@code target}. First pauses the leader's commands or its background work, and waits up to half an
     * election timeout for the work in progress to finish.
     */
    private void transferNow(long target, long deadlineNanos, Reply<Long> reply) {
        PausableLeaderBackgroundWork work = ownWork;
        long pauseNanos = Math.max(0, Math.min(electionNanos, deadlineNanos - clock.nanoTime()) / 2);
        if (target != node.id() && recorder.isActive()) {
            Reply<Long> resuming = ReplyCallbackFactory.of(
                    leader -> {
                        recorder.resume();
                        reply.done(leader);
                    },
                    failure -> {
                        recorder.resume();
                        reply.failed(failure);
                    });
            var unused =
                    recorder.pause(pauseNanos).thenRun(() -> node.transferLeadership(target, deadlineNanos, resuming));
            return;
        }
        if (work == null || target == node.id()) {
            node.transferLeadership(target, deadlineNanos, reply);
            return;
        }
        AtomicBoolean hasBegun = new AtomicBoolean();
        Runnable transfer = new Runnable() {
            @Override
            public void run() {
                if (!hasBegun.getAndSet(true)) {
                    node.transferLeadership(
                            target,
                            deadlineNanos,
                            ReplyCallbackFactory.of(
                                    leader -> {
                                        work.release(this);
                                        reply.done(leader);
                                    },
                                    failure -> {
                                        work.resumeTasks();
                                        work.release(this);
                                        reply.failed(failure);
                                    }));
                }
            }
        };
        work.hold(transfer);
        timer.schedule(transfer, pauseNanos);
    }

    /**
     * Tries to transfer leadership to each candidate in order until one accepts. A candidate declines if its disk is
     * full or its state machine is stalled.
     */
    private void transferToFirst(List<Long> candidates, long deadlineNanos, Reply<?> reply) {
        transferTo(candidates.get(0), deadlineNanos, new Reply<>() {
            @Override
            public void done(Long leader) {
                reply.failed(notLeader(leader));
            }

            @Override
            public void failed(Failure failure) {
                boolean declined = failure.kind() == Failure.Kind.REFUSED_TRANSFER && failure.leader() == node.id();
                if (declined && candidates.size() > 1) {
                    transferToFirst(candidates.subList(1, candidates.size()), deadlineNanos, reply);
                } else {
                    reply.failed(new Failure(Failure.Kind.TRANSFERRING, failure.leader(), failure.text()));
                }
            }
        });
    }
}
