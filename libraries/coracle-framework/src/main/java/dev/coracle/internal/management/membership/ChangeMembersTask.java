package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A request to add or remove members, modeled on the ChangeConfig call of raftify, a Rust Raft library. Each node to
 * add is given by its address. If its ID is 0, the leader assigns it a new ID. A request with several changes enters a
 * joint configuration, which must be left explicitly.
 *
 * <p>A joining node also sends this request in order to be promoted to voter, because leaders of every version support
 * this request.
 *
 * @param sender the ID of the member that sent the request, or 0 for none. It is not part of the encoding
 */
public record ChangeMembersTask(List<String> addresses, List<ConfChangeSingle> changes, long sender)
        implements DeclaredTask<ChangeMembersTask, List<Long>> {
    public static final Rpc<ChangeMembersTask, List<Long>> RPC = Rpc.of(
            10,
            Role.MEMBER,
            Purpose.MEMBER_CHANGE,
            new WireFormat<>(ChangeMembersTask::writeChanges, ChangeMembersTask::read).exact("changes"),
            WireFormat.listOf("ids", WireFormat.int64("id")));

    /**
     * The maximum number of changes in one request. All changes go into one log entry, which must fit in one network
     * message.
     */
    private static final int MAX_CHANGES = 100;

    /** The change types, indexed by their number on the wire. */
    static final List<ConfChangeType> TYPES = List.of(
            ConfChangeType.ADD_NODE,
            ConfChangeType.REMOVE_NODE,
            ConfChangeType.UPDATE_NODE,
            ConfChangeType.ADD_LEARNER_NODE);

    public ChangeMembersTask(List<String> addresses, List<ConfChangeSingle> changes) {
        this(addresses, changes, RawNode.NONE);
    }

    @Override
    public Rpc<ChangeMembersTask, List<Long>> rpc() {
        return RPC;
    }

    public ChangeMembersTask sentBy(long member) {
        return new ChangeMembersTask(addresses, changes, member);
    }

    private void writeChanges(ByteWriter out) {
        out.int32(changes.size());
        for (int i = 0; i < changes.size(); i++) {
            out.int8(TYPES.indexOf(changes.get(i).type()))
                    .int64(changes.get(i).nodeId())
                    .text(addresses.get(i));
        }
    }

    private static ChangeMembersTask read(ByteReader in) throws MalformedException {
        List<String> addresses = new ArrayList<>();
        List<ConfChangeSingle> changes = new ArrayList<>();
        for (int i = in.count("changes", 13); i > 0; i--) {
            changes.add(new ConfChangeSingle(in.oneOf("type", TYPES), in.int64("id")));
            addresses.add(in.text("address"));
        }
        return new ChangeMembersTask(addresses, changes);
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<List<Long>> reply) {
        local.withMembership(deadlineNanos, reply, members -> {
            String refusal = refusal(members, local);
            if (isSelfPromotion() && members.configuration().learners().contains(sender)) {
                local.joiners().markAwaitingPromotion(sender);
            }
            if (refusal != null) {
                reply.failed(ReplyCallbackFactory.refused(refusal));
            } else {
                assignIds(0, new ArrayList<>(), members.configuration(), local, deadlineNanos, reply);
            }
        });
    }

    private boolean isSelfPromotion() {
        return sender != RawNode.NONE && changes.equals(List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, sender)));
    }

    private @Nullable String refusal(Membership members, LeaderTaskContext local) {
        if (isSelfPromotion() && !members.configuration().contains(sender)) {
            return MemberIds.wireNameOf(sender) + Reason.NO_MEMBER.words();
        }
        if (changes.isEmpty() || changes.size() != addresses.size()) {
            return "changes: " + changes.size() + " changes and " + addresses.size()
                    + " addresses; there must be at least one, and an address for each";
        }
        if (changes.size() > MAX_CHANGES) {
            return "changes: " + changes.size() + " changes, must be at most " + MAX_CHANGES;
        }
        for (int i = 0; i < changes.size(); i++) {
            ConfChangeSingle change = changes.get(i);
            long id = change.nodeId();
            boolean member = members.configuration().contains(id);
            if (change.type() == ConfChangeType.REMOVE_NODE) {
                if (!member) {
                    return MemberIds.wireNameOf(id) + Reason.NO_MEMBER.words();
                }
                if (id == local.node().id()) {
                    return MemberIds.nameOf(id) + " is the leader; transfer leadership first";
                }
            } else if (RawNode.isLocalThread(id)) {
                return "id: " + Long.toUnsignedString(id)
                        + " must not be one of the two highest, which are reserved for internal use";
            } else {
                try {
                    if (local.rules().recordsAddresses()) {
                        AddressValidator.require("address", addresses.get(i), 1);
                    }
                    String refusal = local.rules().additionRefusal(id, addresses.get(i), members);
                    if (refusal != null) {
                        return refusal;
                    }
                } catch (IllegalArgumentException e) {
                    return String.valueOf(e.getMessage());
                }
            }
        }
        return null;
    }

    /**
     * Reserves a new member ID for each change whose node ID is 0, and then applies all changes. The IDs are reserved
     * one at a time, starting with the change at {@code position}.
     */
    private void assignIds(
            int position,
            List<Long> ids,
            ConfState current,
            LeaderTaskContext local,
            long deadlineNanos,
            Reply<List<Long>> reply) {
        if (position == changes.size()) {
            apply(ids, current, local, deadlineNanos, reply);
            return;
        }
        ConfChangeSingle change = changes.get(position);
        if (change.nodeId() != 0) {
            ids.add(change.nodeId());
            assignIds(position + 1, ids, current, local, deadlineNanos, reply);
            return;
        }
        local.rules()
                .reserveId(local, addresses.get(position), 0, deadlineNanos, ReplyCallbackFactory.onDone(reply, id -> {
                    ids.add(id);
                    assignIds(position + 1, ids, current, local, deadlineNanos, reply);
                }));
    }

    private void apply(
            List<Long> ids, ConfState current, LeaderTaskContext local, long deadlineNanos, Reply<List<Long>> reply) {
        long yielding = isSelfPromotion() && current.learners().contains(sender)
                ? local.rules().yieldingVoter(local, current)
                : RawNode.NONE;
        if (yielding != RawNode.NONE) {
            MembershipChangeRunner.swap(
                    local,
                    sender,
                    yielding,
                    current,
                    deadlineNanos,
                    ReplyCallbackFactory.onDone(reply, done -> reply.done(ids)));
            return;
        }
        List<ConfChangeSingle> resolved = new ArrayList<>();
        Map<Long, MemberTable.Details> updates = new HashMap<>();
        for (int i = 0; i < ids.size(); i++) {
            ConfChangeType type = changes.get(i).type();
            resolved.add(new ConfChangeSingle(type, ids.get(i)));
            if (type != ConfChangeType.REMOVE_NODE && local.rules().recordsAddresses()) {
                updates.put(ids.get(i), new MemberTable.Details(addresses.get(i), 0));
            }
        }
        ConfChangeTransition transition =
                resolved.size() > 1 ? ConfChangeTransition.JOINT_EXPLICIT : ConfChangeTransition.AUTO;
        NewVoterQuorumCheck.Need need = isSelfPromotion() && local.rules().waitsForSilentVoters()
                ? NewVoterQuorumCheck.Need.ALL
                : NewVoterQuorumCheck.Need.MAJORITY;
        MembershipChangeRunner.Goal goal =
                new MembershipChangeRunner.Goal(resolved, updates, transition, need, List.of());
        new MembershipChangeRunner(
                        local, goal, deadlineNanos, ReplyCallbackFactory.onDone(reply, done -> reply.done(ids)))
                .advance(current);
    }
}
