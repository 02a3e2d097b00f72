package dev.coracle.internal.state.machine;

import dev.coracle.Member;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.raft.ConfState;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A group's members as of a log index.
 *
 * @param index the log index at which this membership took effect
 * @param table the members' details, such as their addresses
 * @param configuration the voters and learners
 */
public record Membership(long index, MemberTable table, ConfState configuration) {
    public static final Membership NONE = new Membership(0, MemberTable.EMPTY, ConfState.EMPTY);

    /** Returns an empty initial membership for a new group that requires {@code version} of all its members. */
    public static Membership requiring(CompatibilityVersion version) {
        return new Membership(0, MemberTable.EMPTY.withRequired(version), ConfState.EMPTY);
    }

    /** Returns the members, sorted by ID. */
    public List<Member> members(long leader) {
        List<Member> members = new ArrayList<>();
        table.members().forEach((id, known) -> members.add(new Member(id, known.address(), role(id, leader))));
        return List.copyOf(members);
    }

    /** Returns a summary such as {@code 1, 2; learners: 3}, followed by any outgoing voters. */
    public String text() {
        StringBuilder text = new StringBuilder(ids(configuration.voters()));
        if (!configuration.learners().isEmpty()) {
            text.append("; learners: ").append(ids(configuration.learners()));
        }
        List<Long> leaving = configuration.votersOutgoing().stream()
                .filter(id -> !configuration.voters().contains(id))
                .toList();
        if (!leaving.isEmpty()) {
            text.append("; outgoing voters: ").append(ids(leaving));
        }
        return text.toString();
    }

    private static String ids(List<Long> ids) {
        return ids.stream()
                .sorted(Long::compareUnsigned)
                .map(Long::toUnsignedString)
                .collect(Collectors.joining(", "));
    }

    private Member.Role role(long id, long leader) {
        if (id == leader) {
            return Member.Role.LEADER;
        }
        // An outgoing voter still votes until the joint configuration ends.
        boolean votes = configuration.voters().contains(id)
                || configuration.votersOutgoing().contains(id);
        return votes ? Member.Role.VOTER : Member.Role.LEARNER;
    }
}
