package dev.coracle.internal.foundation.settings;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.settings.MemberConfiguration.Mode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Validates and sorts the settings that list a cluster's initial members. Errors begin with the setting's name. */
public final class InitialMembersValidator {
    private InitialMembersValidator() {}

    public static Mode listed(String name, List<Member> members) {
        Set<Long> ids = new HashSet<>();
        Set<String> addresses = new HashSet<>();
        int leaders = 0;
        int learners = 0;
        for (Member member : members) {
            AddressValidator.require(name, member.address(), 1);
            if (!ids.add(member.id())) {
                throw new IllegalArgumentException(name + ": duplicate ID " + Long.toUnsignedString(member.id()));
            }
            if (!addresses.add(member.address())) {
                throw new IllegalArgumentException(name + ": duplicate address " + member.address());
            }
            leaders += member.role() == Member.Role.LEADER ? 1 : 0;
            learners += member.role() == Member.Role.LEARNER ? 1 : 0;
        }
        if (learners == members.size()) {
            throw new IllegalArgumentException(name + ": there must be at least one voter");
        }
        if (leaders > 1) {
            throw new IllegalArgumentException(name + ": " + leaders + " have the role LEADER, at most one may");
        }
        List<Member> sorted = new ArrayList<>(members);
        sorted.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        return new Mode.Listed(List.copyOf(sorted));
    }

    public static Mode founders(String name, String... addresses) {
        if (addresses.length == 0) {
            throw new IllegalArgumentException(name + ": give the address of at least one member");
        }
        Set<String> sorted = new TreeSet<>();
        for (String address : addresses) {
            AddressValidator.require(name, address, 1);
            if (!sorted.add(address)) {
                throw new IllegalArgumentException(name + ": duplicate address " + address);
            }
        }
        return new Mode.Founders(List.copyOf(sorted));
    }
}
