package dev.coracle.internal.requests.local;

import dev.coracle.Member;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** This member's view of the membership and the leader. Thread-safe. */
public final class MembershipAndLeaderTracker {
    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final GroupAddressBook contacts;

    public MembershipAndLeaderTracker(
            DeferredRaftNodeReference node, ReplicatedState<?, ?> replica, GroupAddressBook contacts) {
        this.node = node;
        this.replica = replica;
        this.contacts = contacts;
    }

    /** Returns the current leader, if known. */
    public Optional<Member> leaderMember() {
        return node.leader() == node.id() && !leads() ? Optional.empty() : Optional.ofNullable(leader(RawNode.NONE));
    }

    /**
     * Returns whether this member is the leader as far as the application is concerned. A member whose outcomes differ
     * from the log is elected only as a last resort, to pass its entries on, and serves nothing.
     */
    public boolean leads() {
        return node.leader() == node.id() && refusal() == null;
    }

    /** Returns why this member's state must not be read, or null. */
    public @Nullable Failure refusal() {
        return replica.outcomes().refusal();
    }

    /**
     * Returns a {@link Member} with the leader role for the given ID. If the ID is {@link RawNode#NONE}, the current
     * leader is used. Returns null if no leader is known, or if its address is unknown.
     */
    public @Nullable Member leader(long id) {
        long leader = id == RawNode.NONE ? node.leader() : id;
        String address = leader == RawNode.NONE ? null : contacts.addressOf(leader);
        return address == null ? null : new Member(leader, address, Member.Role.LEADER);
    }

    /**
     * Returns the members according to the last membership change that this member has applied. If it has applied none
     * yet, returns the members whose addresses it has recorded locally.
     */
    public List<Member> members() {
        Membership membership = replica.membership();
        long leader = node.leader();
        if (!membership.table().members().isEmpty()) {
            return membership.members(leader).stream()
                    .map(member -> {
                        String address = member.address().isEmpty() ? contacts.addressOf(member.id()) : null;
                        return address == null ? member : new Member(member.id(), address, member.role());
                    })
                    .toList();
        }

        List<Member> stored = new ArrayList<>();
        contacts.recorded()
                .forEach((peer, address) ->
                        stored.add(new Member(peer, address, peer == leader ? Member.Role.LEADER : Member.Role.VOTER)));
        return List.copyOf(stored);
    }

    /** Returns false while this member is joining or replaying its log, and after its removal. */
    public boolean servesStaleReads() {
        return node.hasReplayed() && replica.membership().configuration().contains(node.id());
    }

    /** Returns the known addresses of the other members. */
    public List<String> otherAddresses() {
        return members().stream()
                .filter(other -> other.id() != node.id())
                .map(other -> contacts.addressOf(other.id()))
                .filter(address -> address != null && !address.isEmpty())
                .toList();
    }
}
