package dev.coracle.internal.management.raftify;

import dev.coracle.CommandRefusedException;
import dev.coracle.Member;
import dev.coracle.codec.internal.InitialRole;
import dev.coracle.codec.internal.SocketAddresses;
import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.ChangeConfigResultType;
import dev.coracle.codec.raftify.DebugNodeResponse;
import dev.coracle.codec.raftify.Empty;
import dev.coracle.codec.raftify.GetPeersResponse;
import dev.coracle.codec.raftify.Peer;
import dev.coracle.codec.raftify.Peers;
import dev.coracle.codec.raftify.ProposeArgs;
import dev.coracle.codec.raftify.ProposeResponse;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.codec.raftify.RequestIdResponse;
import dev.coracle.codec.raftify.ResultCode;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.SnapshotTaker;
import dev.coracle.internal.management.membership.ChangeMembersTask;
import dev.coracle.internal.management.membership.JoinClusterResponse;
import dev.coracle.internal.management.membership.LeaveJointConsensusTask;
import dev.coracle.internal.management.membership.ReserveMemberIdTask;
import dev.coracle.internal.management.membership.RootGroupMembershipProtocol;
import dev.coracle.internal.management.status.MemberStatusProvider;
import dev.coracle.internal.requests.command.ProposeTask;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves gRPC requests from nodes and clients of raftify, a Rust Raft framework, and forwards them to the leader where
 * needed. If the cluster uses Coracle's native protocol, raftify nodes cannot join, and requests cannot set member
 * addresses.
 */
public final class RaftifyGrpcRequestHandler<C, R extends @Nullable Object> implements RaftServiceHandler {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final long POLL_NANOS = 5_000_000;

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final MembershipAndLeaderTracker view;
    private final LeaderRequestRouter route;
    private final CommandVersionGate gate;
    private final RootGroupMembershipProtocol protocol;
    private final MemberStatusProvider localStatus;
    private final SnapshotTaker snapshots;
    private final World.Worker worker;
    private final MemberConfiguration<C, R, ?> settings;

    public RaftifyGrpcRequestHandler(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            MembershipAndLeaderTracker view,
            LeaderRequestRouter route,
            CommandVersionGate gate,
            RootGroupMembershipProtocol protocol,
            MemberStatusProvider localStatus,
            SnapshotTaker snapshots,
            World.Worker worker,
            MemberConfiguration<C, R, ?> settings) {
        this.node = node;
        this.replica = replica;
        this.view = view;
        this.route = route;
        this.gate = gate;
        this.protocol = protocol;
        this.localStatus = localStatus;
        this.snapshots = snapshots;
        this.worker = worker;
        this.settings = settings;
    }

    @Override
    public void requestId(RequestIdArgs args, Reply<RequestIdResponse> reply) {
        // A raftify request contains no cluster name, so assume that it is meant for this cluster.
        LeaderTask<JoinClusterResponse> task = new ReserveMemberIdTask(settings.clusterName, args.raftAddr(), 0);
        sendToLeader(
                task,
                ticket -> {
                    Member leader = view.leader(ticket.leader());
                    reply.done(new RequestIdResponse(
                            ResultCode.OK,
                            ticket.leader(),
                            leader == null ? "" : leader.address(),
                            ticket.id(),
                            peers(),
                            ""));
                },
                failure -> reply.done(
                        new RequestIdResponse(ResultCode.ERROR, node.leader(), "", 0, peers(), failure.text())));
    }

    @Override
    public void changeConfig(ChangeConfigArgs args, Reply<ChangeConfigResponse> reply) {
        if (args.addrs().size() != args.changes().size()) {
            reply.done(new ChangeConfigResponse(
                    ChangeConfigResultType.REJECTED,
                    List.of(),
                    peers(),
                    "addrs: " + args.addrs().size() + " addresses, must be one for each of the "
                            + args.changes().size() + " changes"));
            return;
        }
        sendToLeader(
                new ChangeMembersTask(args.addrs(), args.changes()),
                ids -> replyWhenApplied(args.changes(), ids, deadlineNanos(), reply),
                failure ->
                        reply.done(new ChangeConfigResponse(resultType(failure), List.of(), peers(), failure.text())));
    }

    /**
     * Responds to a membership change request once this node has applied the change. Waiting is necessary because the
     * response includes this node's member list, which must reflect the change.
     */
    private void replyWhenApplied(
            List<ConfChangeSingle> changes, List<Long> ids, long deadlineNanos, Reply<ChangeConfigResponse> reply) {
        List<ConfChangeSingle> resolved = new ArrayList<>();
        for (int i = 0; i < Math.min(ids.size(), changes.size()); i++) {
            resolved.add(new ConfChangeSingle(changes.get(i).type(), ids.get(i)));
        }
        boolean applied = RaftifyLeaderProxy.isApplied(replica.membership().configuration(), resolved);
        if (applied || node.hasStopped() || route.nanoTime() - deadlineNanos >= 0) {
            reply.done(new ChangeConfigResponse(ChangeConfigResultType.SUCCESS, ids, peers(), ""));
        } else {
            worker.schedule(() -> replyWhenApplied(changes, ids, deadlineNanos, reply), POLL_NANOS);
        }
    }

    private static ChangeConfigResultType resultType(Failure failure) {
        return switch (failure.kind()) {
            case REFUSED_CONFIG, CHANGE_PENDING, REFUSED_TRANSFER, TOO_LARGE -> ChangeConfigResultType.REJECTED;
            // Never return WrongLeader, because it makes raftify's client panic. Report a timeout instead, since
            // forwarding to the leader has already been retried.
            case TIMED_OUT, NO_LEADER, NOT_LEADER -> ChangeConfigResultType.TIMEOUT_ERROR;
            case OVERLOADED,
                    NO_SPACE,
                    TRANSFERRING,
                    SNAPSHOT_FAILED,
                    LOST,
                    UNKNOWN,
                    STOPPED,
                    SESSION_EXPIRED,
                    SESSION_IN_DOUBT,
                    RESULT_GONE,
                    COMMAND_REFUSED -> ChangeConfigResultType.UNKNOWN_ERROR;
        };
    }

    @Override
    public void propose(ProposeArgs args, Reply<ProposeResponse> reply) {
        byte[] command = args.msg().array();
        Consumer<String> answer = error -> reply.done(new ProposeResponse(error));
        if (command.length > settings.maxEntryBytes) {
            answer.accept("msg: " + command.length + " bytes, must not exceed " + settings.name("maxEntryBytes") + " "
                    + settings.maxEntryBytes);
            return;
        }
        CommandAppendPreconditions needed;
        try {
            // Decode and validate the command before proposing it, so that a command that the members cannot apply
            // never enters the log.
            needed = ApplicationCodeInvoker.check(command, settings.commands, settings::checkCommand);
        } catch (CommandRefusedException e) {
            answer.accept("msg: the command was refused: " + e.getMessage());
            return;
        } catch (IllegalArgumentException e) {
            answer.accept("msg: not a valid command: " + e.getMessage());
            return;
        }
        var outcome = ReplyCallbackFactory.<R>of(result -> answer.accept(""), failure -> answer.accept(failure.text()));
        LeaderTask<R> task = new ProposeTask<>(replica.format().wrap(command), settings.results);
        long deadlineNanos = deadlineNanos();
        gate.pass(
                needed.version(),
                deadlineNanos,
                outcome,
                new RetryingRequest<>(route, task, deadlineNanos, outcome)::begin);
    }

    @Override
    public void getPeers(Reply<GetPeersResponse> reply) {
        reply.done(new GetPeersResponse(peersJson(view.members())));
    }

    /** Returns the members in raftify's JSON format. */
    static String peersJson(List<Member> members) {
        StringJoiner json = new StringJoiner(",", "{", "}");
        for (Member member : members) {
            String role = role(member) == InitialRole.LEARNER ? "Learner" : "Voter";
            json.add("\"" + Long.toUnsignedString(member.id()) + "\":{\"addr\":\"" + member.address()
                    + "\",\"initial_role\":\"" + role + "\",\"client_tls_config\":null}");
        }
        return json.toString();
    }

    private static InitialRole role(Member member) {
        return member.role() == Member.Role.LEARNER ? InitialRole.LEARNER : InitialRole.VOTER;
    }

    /**
     * Returns the members in raftify's binary format. That format holds only IP addresses, so members with host names
     * are omitted.
     */
    private Bytes peers() {
        SortedMap<Long, dev.coracle.codec.internal.Peers.Peer> peers = MemberIds.byId();
        for (Member member : view.members()) {
            try {
                peers.put(
                        member.id(),
                        new dev.coracle.codec.internal.Peers.Peer(
                                SocketAddresses.parse(member.address()), role(member), null));
            } catch (IllegalArgumentException e) {
                LOG.debug("{} is left out of raftify's answer", member, e);
            }
        }
        return Bytes.of(dev.coracle.codec.internal.Peers.of(peers).encode());
    }

    @Override
    public void setPeers(Peers peers, Reply<Empty> reply) {
        SortedMap<Long, String> addresses = MemberIds.byId();
        for (Peer peer : peers.peers()) {
            try {
                addresses.put(peer.nodeId(), SocketAddresses.format(SocketAddresses.parse(peer.addr())));
            } catch (IllegalArgumentException e) {
                reply.failed("peers: node " + Long.toUnsignedString(peer.nodeId()) + ": " + e.getMessage());
                return;
            }
        }
        if (protocol.learn(addresses)) {
            reply.done(new Empty());
        } else {
            reply.failed("the members of this cluster, with their addresses, come from its log; use ChangeConfig");
        }
    }

    @Override
    public void leaveJoint(Reply<Empty> reply) {
        sendToLeader(
                new LeaveJointConsensusTask(),
                nothing -> reply.done(new Empty()),
                failure -> reply.failed(failure.text()));
    }

    @Override
    public void debugNode(Reply<DebugNodeResponse> reply) {
        localStatus.status(
                deadlineNanos(),
                ReplyCallbackFactory.of(
                        status -> reply.done(new DebugNodeResponse(status.toJson())),
                        failure -> reply.failed(failure.text())));
    }

    @Override
    public void createSnapshot(Reply<Empty> reply) {
        snapshots.take(
                deadlineNanos(),
                ReplyCallbackFactory.of(index -> reply.done(new Empty()), failure -> reply.failed(failure.text())));
    }

    private <T extends @Nullable Object> void sendToLeader(
            LeaderTask<T> task, Consumer<? super T> done, Consumer<Failure> failed) {
        new RetryingRequest<>(route, task, deadlineNanos(), ReplyCallbackFactory.of(done, failed)).begin();
    }

    private long deadlineNanos() {
        return route.nanoTime() + settings.requestTimeout.toNanos();
    }
}
