package dev.coracle.internal.management.raftify;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Peers;
import dev.coracle.codec.internal.SocketAddresses;
import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.ChangeConfigResultType;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.codec.raftify.ResultCode;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.management.membership.ChangeMembersTask;
import dev.coracle.internal.management.membership.JoinClusterResponse;
import dev.coracle.internal.management.membership.LeaveJointConsensusTask;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.management.membership.ReserveMemberIdTask;
import dev.coracle.internal.management.membership.TransferLeadershipTask;
import dev.coracle.internal.requests.command.ProposeTask;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Performs tasks on a leader that runs raftify, by translating them to raftify's requests. A raftify
 * response may falsely report success, so this class confirms each outcome in the local log. If the log does not
 * confirm the outcome by the deadline, the outcome is reported as unknown.
 *
 * <p>Commands are sent as forwarded Raft proposals, each with a unique entry context, by which the applied entry is
 * matched to its request. raftify's own {@code Propose} call is not used, because its entry cannot be identified in the
 * log, and because the call crashes the leader during a leadership transfer.
 */
public final class RaftifyLeaderProxy {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The delay before a transfer is requested again. raft-rs abandons a transfer after an election timeout. */
    private static final long TRANSFER_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;
    private final RaftifyLibraryLogFormat format;
    private final long id;
    private final RaftifyService client;

    public RaftifyLeaderProxy(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            MemberAddressTracker contacts,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing,
            RaftifyLibraryLogFormat format,
            long id,
            RaftifyService client) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
        this.timer = timer;
        this.timing = timing;
        this.format = format;
        this.id = id;
        this.client = client;
    }

    /**
     * Performs a task by translating it to raftify's requests. Does not block, and completes {@code reply} exactly
     * once.
     */
    // The casts are safe, because each reply callback accepts the result type of its task.
    @SuppressWarnings("unchecked")
    void perform(LeaderTask<?> task, long deadlineNanos, Reply<?> reply) {
        if (task instanceof ProposeTask<?> command) {
            if (!ProposeTask.refusesEmpty(command.data, reply)) {
                propose(command.data, deadlineNanos, (Reply<@Nullable Object>) reply);
            }
        } else if (task instanceof ReserveMemberIdTask request) {
            reserve(request.address(), deadlineNanos, (Reply<JoinClusterResponse>) reply);
        } else if (task instanceof ChangeMembersTask request) {
            change(request.addresses(), request.changes(), deadlineNanos, (Reply<List<Long>>) reply);
        } else if (task instanceof RemoveMemberTask request) {
            remove(request.id(), deadlineNanos, (Reply<VoidResult>) reply);
        } else if (task instanceof LeaveJointConsensusTask) {
            leaveJoint(deadlineNanos, (Reply<VoidResult>) reply);
        } else if (task instanceof TransferLeadershipTask request) {
            transfer(request.target(), deadlineNanos, (Reply<VoidResult>) reply);
        } else {
            reply.failed(ReplyCallbackFactory.refused("the leader runs raftify, which does not support this request"));
        }
    }

    // ---- commands

    /** Replicates a command, and completes {@code reply} with the local state machine's result. */
    private void propose(byte[] data, long deadlineNanos, Reply<@Nullable Object> reply) {
        byte[] context = format.nextContext();
        Entry entry = new Entry(0, 0, EntryType.NORMAL, data, context);
        format.await(context, reply);
        timer.schedule(
                () -> failIfPending(
                        context,
                        reply,
                        new Failure(
                                Failure.Kind.UNKNOWN,
                                id,
                                MemberIds.nameOf(id) + " was sent the command, but it is not in the local log yet")),
                Math.max(0, deadlineNanos - timing.nanoTime()));
        var unused = client.sendMessage(new Message.Propose(node.id(), id, List.of(entry)), timeLeft(deadlineNanos))
                .whenComplete((ack, error) -> {
                    Failure failure = error == null ? null : RpcClientUtils.failure(error, id);
                    if (failure != null && failure.certainty() != Failure.Certainty.UNKNOWN) {
                        failIfPending(context, reply, failure);
                    }
                });
    }

    /** Fails a proposal, unless it has been completed already. */
    private void failIfPending(byte[] context, Reply<@Nullable Object> reply, Failure failure) {
        if (format.forget(context)) {
            reply.failed(failure);
        }
    }

    // ---- members

    /** Reserves an ID for a node that wants to join. */
    private void reserve(String address, long deadlineNanos, Reply<JoinClusterResponse> reply) {
        onResponse(client.requestId(new RequestIdArgs(address), timeLeft(deadlineNanos)), reply, response -> {
            if (response.code() == ResultCode.OK && response.error().isEmpty()) {
                try {
                    reply.done(new JoinClusterResponse(
                            directory.member().clusterId(),
                            response.reservedId(),
                            response.leaderId(),
                            addresses(response.peers()),
                            ApplicationKindCompatibility.NONE));
                } catch (CodecException e) {
                    reply.failed(ReplyCallbackFactory.refused("the leader's ticket cannot be read: " + e.getMessage()));
                }
            } else {
                reply.failed(ReplyCallbackFactory.refused("the leader refused to issue a ticket: " + response.error()));
            }
        });
    }

    /** Decodes the member addresses in a raftify response. */
    static SortedMap<Long, String> addresses(Bytes peers) throws CodecException {
        SortedMap<Long, String> addresses = MemberIds.byId();
        Peers.decode(peers.array())
                .peers()
                .forEach((id, peer) -> addresses.put(id, SocketAddresses.format(peer.address())));
        return addresses;
    }

    /**
     * Changes the membership, and completes {@code reply} with the members' IDs once all changes are applied locally.
     */
    private void change(
            List<String> addresses, List<ConfChangeSingle> changes, long deadlineNanos, Reply<List<Long>> reply) {
        ChangeConfigArgs args = new ChangeConfigArgs(addresses, changes);
        onResponse(client.changeConfig(args, timeLeft(deadlineNanos)), reply, response -> {
            Failure failure = failure(response);
            if (failure != null) {
                reply.failed(failure);
            } else {
                awaitMembers(
                        members -> isApplied(members, changes),
                        "the change",
                        deadlineNanos,
                        reply,
                        () -> reply.done(
                                changes.stream().map(ConfChangeSingle::nodeId).toList()));
            }
        });
    }

    /**
     * Returns the failure in a response, or null on success. An error message counts as a failure even if the result
     * type is {@code SUCCESS}.
     */
    private @Nullable Failure failure(ChangeConfigResponse response) {
        if (response.error().isEmpty() && response.resultType() == ChangeConfigResultType.SUCCESS) {
            return null;
        }
        String text = "the leader replied " + response.resultType() + ": " + response.error();
        return switch (response.resultType()) {
            case REJECTED -> ReplyCallbackFactory.refused(text);
            case WRONG_LEADER -> new Failure(Failure.Kind.NO_LEADER, id, text);
            case SUCCESS, TIMEOUT_ERROR, UNKNOWN_ERROR -> new Failure(Failure.Kind.UNKNOWN, id, text);
        };
    }

    /** Returns whether a configuration reflects all the given changes. */
    static boolean isApplied(ConfState configuration, List<ConfChangeSingle> changes) {
        for (ConfChangeSingle change : changes) {
            boolean learner = configuration.learners().contains(change.nodeId())
                    || configuration.learnersNext().contains(change.nodeId());
            boolean voter = configuration.voters().contains(change.nodeId());
            boolean applied = change.type() == ConfChangeType.ADD_NODE
                    ? voter
                    : change.type() == ConfChangeType.REMOVE_NODE ? !voter && !learner : learner;
            if (!applied) {
                return false;
            }
        }
        return true;
    }

    /** Removes a member. A raftify leader exits as soon as it removes itself, so leadership is transferred first. */
    private void remove(long member, long deadlineNanos, Reply<VoidResult> reply) {
        ConfState configuration = replica.membership().configuration();
        if (!configuration.contains(member)) {
            reply.done(VoidResult.DONE);
        } else if (configuration.voters().stream().allMatch(voter -> voter == member)) {
            reply.failed(ReplyCallbackFactory.refused(
                    MemberIds.nameOf(member) + " is the last voter and cannot be removed; close it instead"));
        } else if (member == id) {
            List<Long> others = new ArrayList<>(configuration.voters());
            others.remove(member);
            long successor = others.contains(node.id()) ? node.id() : others.get(0);
            transfer(
                    successor,
                    deadlineNanos,
                    ReplyCallbackFactory.of(
                            done -> reply.failed(new Failure(
                                    Failure.Kind.NOT_LEADER,
                                    successor,
                                    MemberIds.nameOf(id) + " is no longer the leader")),
                            failure -> reply.failed(new Failure(Failure.Kind.TRANSFERRING, id, failure.text()))));
        } else {
            String address = contacts.addressOf(member);
            List<ConfChangeSingle> changes = List.of(new ConfChangeSingle(ConfChangeType.REMOVE_NODE, member));
            ChangeConfigArgs args = new ChangeConfigArgs(List.of(address == null ? "0.0.0.0:0" : address), changes);
            onResponse(client.changeConfig(args, timeLeft(deadlineNanos)), reply, response -> {
                Failure failure = failure(response);
                if (failure != null) {
                    reply.failed(failure);
                } else if (member == node.id()) {
                    // This member has removed itself. Report success without waiting for the removal to appear in the
                    // local log, because the leader may stop replicating to a removed member before that.
                    reply.done(VoidResult.DONE);
                } else {
                    awaitMembers(
                            members -> !members.contains(member),
                            "the removal",
                            deadlineNanos,
                            reply,
                            () -> reply.done(VoidResult.DONE));
                }
            });
        }
    }

    private void leaveJoint(long deadlineNanos, Reply<VoidResult> reply) {
        if (!replica.membership().configuration().isJoint()) {
            reply.failed(ReplyCallbackFactory.refused("the configuration is not joint"));
            return;
        }
        onResponse(
                client.leaveJoint(timeLeft(deadlineNanos)),
                reply,
                response -> awaitMembers(
                        members -> !members.isJoint(),
                        "the end of the joint configuration",
                        deadlineNanos,
                        reply,
                        () -> reply.done(VoidResult.DONE)));
    }

    /** Transfers leadership to a voter, and completes {@code reply} once that voter is the leader. */
    private void transfer(long target, long deadlineNanos, Reply<VoidResult> reply) {
        if (target == id) {
            reply.done(VoidResult.DONE);
        } else if (!replica.membership().configuration().voters().contains(target)) {
            reply.failed(ReplyCallbackFactory.refused("id: " + Long.toUnsignedString(target) + " is not a voter"));
        } else {
            requestTransfer(target, deadlineNanos, reply);
        }
    }

    /**
     * Requests a leadership transfer, and retries until the target is the leader. A transfer to a target that is not
     * ready fails silently.
     */
    private void requestTransfer(long target, long deadlineNanos, Reply<VoidResult> reply) {
        Message request = new Message.TransferLeader(target, id, node.term());
        long retryAtNanos = Math.min(deadlineNanos, timing.nanoTime() + TRANSFER_RETRY_NANOS);
        onResponse(
                client.sendMessage(request, timeLeft(deadlineNanos)),
                reply,
                ack -> awaitLeader(target, retryAtNanos, deadlineNanos, reply));
    }

    private void awaitLeader(long target, long retryAtNanos, long deadlineNanos, Reply<VoidResult> reply) {
        long leader = node.leader();
        if (leader == target) {
            reply.done(VoidResult.DONE);
        } else if (node.hasStopped()) {
            reply.failed(node.notRunning());
        } else if (timing.nanoTime() - deadlineNanos >= 0) {
            reply.failed(new Failure(
                    Failure.Kind.REFUSED_TRANSFER,
                    leader,
                    MemberIds.nameOf(target) + " did not become leader in time"));
        } else if (timing.nanoTime() - retryAtNanos < 0) {
            timer.schedule(() -> awaitLeader(target, retryAtNanos, deadlineNanos, reply), POLL_NANOS);
        } else if (leader == id) {
            requestTransfer(target, deadlineNanos, reply);
        } else {
            reply.failed(
                    new Failure(Failure.Kind.NOT_LEADER, leader, MemberIds.nameOf(id) + " is no longer the leader"));
        }
    }

    // ---- helpers

    private Duration timeLeft(long deadlineNanos) {
        return Duration.ofNanos(Math.max(1, deadlineNanos - timing.nanoTime()));
    }

    /** Passes a call's response to {@code next}, or its failure to {@code reply}. */
    private <A> void onResponse(CompletableFuture<A> call, Reply<?> reply, Consumer<A> next) {
        var unused = call.whenComplete((response, error) -> {
            if (error != null) {
                reply.failed(RpcClientUtils.failure(error, id));
            } else {
                next.accept(response);
            }
        });
    }

    /**
     * Runs {@code next} once the local configuration meets the condition. Fails {@code reply} at the deadline, or if
     * the node stops.
     */
    private void awaitMembers(
            Predicate<ConfState> condition, String description, long deadlineNanos, Reply<?> reply, Runnable next) {
        if (condition.test(replica.membership().configuration())) {
            next.run();
        } else if (node.hasStopped() || timing.nanoTime() - deadlineNanos >= 0) {
            reply.failed(new Failure(Failure.Kind.UNKNOWN, id, description + " is not in the local log yet"));
        } else {
            timer.schedule(() -> awaitMembers(condition, description, deadlineNanos, reply, next), POLL_NANOS);
        }
    }
}
