package dev.coracle.internal.local;

import dev.coracle.Member;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.state.Replica;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The members and their leader, as this member knows them. Any thread may call. */
public final class MemberView {

    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final DataDirectory directory;
    private final Contacts contacts;

    public MemberView(NodeSlot node, Replica<?, ?> replica, DataDirectory directory, Contacts contacts) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
    }

    /** The member that leads, as far as is known. */
    public Optional<Member> leaderMember() {
        return Optional.ofNullable(leader(RawNode.NONE));
    }

    /** The leader with the given id, or the current one for {@link RawNode#NONE}; null if its address is unknown. */
    public @Nullable Member leader(long told) {
        long leader = told == RawNode.NONE ? node.leader() : told;
        String address = leader == RawNode.NONE ? null : contacts.addressOf(leader);
        return address == null ? null : new Member(leader, address, Member.Role.LEADER);
    }

    /** The members as last applied; before anything is applied, those that the directory remembers. */
    public List<Member> members() {
        Membership now = replica.membership();
        long leader = node.leader();
        if (!now.table().members().isEmpty()) {
            return now.members(leader).stream()
                    .map(member -> {
                        String address = member.address().isEmpty() ? contacts.addressOf(member.id()) : null;
                        return address == null ? member : new Member(member.id(), address, member.role());
                    })
                    .toList();
        }

        List<Member> remembered = new ArrayList<>();
        directory
                .member()
                .peers()
                .forEach((peer, address) -> remembered.add(
                        new Member(peer, address, peer == leader ? Member.Role.LEADER : Member.Role.VOTER)));
        return List.copyOf(remembered);
    }

    /** Where the other members listen, as far as that is known. */
    public List<String> otherAddresses() {
        return members().stream()
                .filter(other -> other.id() != node.id())
                .map(other -> contacts.addressOf(other.id()))
                .filter(address -> address != null && !address.isEmpty())
                .toList();
    }
}
