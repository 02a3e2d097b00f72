package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.AddressedRequest;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds a node that has already reserved its ID to the cluster. */
public record JoinTask(long id, String address, long incarnation) implements DeclaredTask<JoinTask, VoidResult> {
    public static final Rpc<JoinTask, VoidResult> RPC = Rpc.of(
                    4,
                    Role.MEMBER,
                    Purpose.MEMBER_CHANGE,
                    fieldsOf(JoinTask.class).exact("join request"),
                    NOTHING)
            .retried(Rpc.Retry.ON_FAILURE);

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The timeout of the leader's call to the joining node. */
    private static final Duration IDENTIFY_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The maximum number of times that the leader tries to call the joining node. If the node's address was reused, the
     * leader may still have two dead connections to it, one for each transport protocol. Each failed call discards one
     * of them, so only a third failure shows that the node is unreachable.
     */
    private static final int IDENTIFY_ATTEMPTS = 3;

    public JoinTask {
        AddressValidator.require("address", address, 1);
    }

    @Override
    public Rpc<JoinTask, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        if (local.refusesIncarnations(reply)) {
            return;
        }
        local.withMembership(deadlineNanos, reply, members -> {
            if (needsAdding(members, local, deadlineNanos, reply)) {
                identify(local, deadlineNanos, reply);
            }
        });
    }

    /**
     * Returns whether the node still has to be added and is allowed to join. If not, this method completes
     * {@code reply}.
     */
    private boolean needsAdding(
            Membership members, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        MemberTable table = members.table();
        MemberTable.Details known = table.member(id);
        if (known != null) {
            new AnnounceAddressTask(id, address, incarnation).updateMember(known, local, deadlineNanos, reply);
        } else if (table.removed().contains(id)) {
            reply.failed(ReplyCallbackFactory.refused(
                    MemberIds.nameOf(id) + " was removed from the cluster; empty its directory,"
                            + " or set it aside, and let it join as a new member"));
        } else if (Long.compareUnsigned(id, table.nextId()) >= 0) {
            reply.failed(ReplyCallbackFactory.refused(
                    "id: " + Long.toUnsignedString(id) + " was not issued by this cluster"));
        } else {
            return true;
        }
        return false;
    }

    /**
     * Calls the joining node before adding it, to verify that the node is reachable and really listens at the address
     * that it gave.
     */
    private void identify(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        var unused = call(local, IDENTIFY_ATTEMPTS)
                .whenComplete((response, error) -> onIdentified(response, error, local, deadlineNanos, reply));
    }

    private CompletableFuture<JoiningNodeInfo> call(LeaderTaskContext local, int attempts) {
        return local.call(JoiningNodeInfo.RPC, address, VoidResult.DONE, IDENTIFY_TIMEOUT)
                .exceptionallyCompose(error -> attempts > 1 && RpcClientUtils.is(CallException.Kind.UNREACHABLE, error)
                        ? call(local, attempts - 1)
                        : CompletableFuture.failedFuture(error));
    }

    private void onIdentified(
            JoiningNodeInfo found,
            @Nullable Throwable error,
            LeaderTaskContext local,
            long deadlineNanos,
            Reply<VoidResult> reply) {
        String refusal = error == null
                ? refusal(found.identity())
                : "it does not answer the leader: " + RpcClientUtils.text(error);
        if (refusal != null) {
            String text = aboutAddress(address) + refusal;
            boolean busy = RpcClientUtils.is(CallException.Kind.DEADLINE, error)
                    || RpcClientUtils.is(CallException.Kind.OVERLOADED, error);
            reply.failed(
                    busy
                            ? NewVoterQuorumCheck.retryable(text)
                            : ReplyCallbackFactory.refused(Reason.JOINER_ADDRESS, text));
            return;
        }

        // Check the membership again. While the node was being called, another member may have added it, or even added
        // and removed it.
        local.withMembership(deadlineNanos, reply, members -> {
            if (needsAdding(members, local, deadlineNanos, reply)) {
                unlessFormerIsNeeded(
                        members, local, deadlineNanos, reply, () -> add(found, members, local, deadlineNanos, reply));
            }
        });
    }

    private void unlessFormerIsNeeded(
            Membership members, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply, Runnable next) {
        var unused = members.table().members().entrySet().stream()
                .filter(member -> hadAddress(member.getKey(), member.getValue(), local))
                .findFirst()
                .map(former -> local.rules().lossRefusal(former.getKey(), deadlineNanos))
                .orElseGet(() -> CompletableFuture.completedFuture(""))
                .thenAccept(refusal -> {
                    if (refusal.isEmpty()) {
                        next.run();
                    } else {
                        reply.failed(ReplyCallbackFactory.refused(
                                Reason.FORMER_HOST_NEEDED, aboutAddress(address) + refusal));
                    }
                });
    }

    /**
     * Returns whether another member was last known to be at the joining node's address. Returns false for a member
     * that is known to have moved, even if the log still has its old address.
     */
    private boolean hadAddress(long member, MemberTable.Details known, LeaderTaskContext local) {
        return known.address().equals(address)
                && member != local.node().id()
                && address.equals(local.contacts().addressOf(member));
    }

    /** Returns the start of the error that tells a joining node that it cannot use its address yet. */
    private static String aboutAddress(String address) {
        return Reason.JOINER_ADDRESS.words() + address + ": ";
    }

    private @Nullable String refusal(RemoteMemberIdentity found) {
        return found.id() == id && found.incarnation() == incarnation ? null : AddressedRequest.mistaken(found.id());
    }

    private void add(
            JoiningNodeInfo joiner,
            Membership members,
            LeaderTaskContext local,
            long deadlineNanos,
            Reply<VoidResult> reply) {
        if (joiner.replaces() == local.node().id()) {
            reply.failed(ReplyCallbackFactory.refused(
                    MemberIds.nameOf(joiner.replaces()) + " cannot be replaced while it is the leader"));
            return;
        }
        List<Long> abandonedJoiners = local.joiners().abandonedJoiners(members.configuration());
        List<ConfChangeSingle> changes = new ArrayList<>();
        List<Long> unawaited = new ArrayList<>(List.of(id));
        members.table().members().forEach((member, known) -> {
            boolean sameAddress = hadAddress(member, known, local);
            // If the joining host replaces another host, demote the old host to a learner instead of removing it,
            // because a group may still need its replica on the old host. The old host is removed later, once no group
            // uses it.
            boolean lingers =
                    !sameAddress && member == joiner.replaces() && local.rules().releasesVoters();
            if (sameAddress || lingers) {
                unawaited.add(member);
            }
            if (sameAddress || member == joiner.replaces() || abandonedJoiners.contains(member)) {
                LOG.info(
                        "{} joins in place of {}{}",
                        MemberIds.nameOf(id),
                        MemberIds.nameOf(member),
                        sameAddress
                                ? ", whose address " + address
                                        + " it now has: that member's data directory was emptied or replaced"
                                : member == joiner.replaces()
                                        ? ", as requested"
                                        : ", which became unreachable before its promotion");
                changes.add(new ConfChangeSingle(
                        lingers ? ConfChangeType.ADD_LEARNER_NODE : ConfChangeType.REMOVE_NODE, member));
            }
        });
        changes.add(new ConfChangeSingle(ConfChangeType.ADD_LEARNER_NODE, id));
        if (joiner.votes()) {
            local.joiners().markAwaitingPromotion(id);
        }
        MembershipChangeRunner.Goal goal = new MembershipChangeRunner.Goal(
                changes,
                Map.of(id, new MemberTable.Details(address, incarnation)),
                ConfChangeTransition.AUTO,
                NewVoterQuorumCheck.Need.MAJORITY,
                unawaited);
        Reply<VoidResult> added = ReplyCallbackFactory.onDone(reply, done -> {
            if (joiner.replaces() != 0) {
                local.rules().onReplaced(id, joiner.replaces());
            }
            reply.done(done);
        });
        new MembershipChangeRunner(local, goal, deadlineNanos, added).advance(members.configuration());
    }
}
