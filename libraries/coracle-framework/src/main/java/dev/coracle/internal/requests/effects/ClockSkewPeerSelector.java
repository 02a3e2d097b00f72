package dev.coracle.internal.requests.effects;

import dev.coracle.Member;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.GroupAddressBook;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Chooses the peers with which a member compares its wall clock. These are usually the members of its group. A group
 * with fewer than three voters, such as a newly restored one, cannot tell which clock is wrong. It therefore uses other
 * hosts as peers, if there are enough of them.
 */
public record ClockSkewPeerSelector(Supplier<List<Member>> members, Caller caller, Optional<Hosts> hosts) {
    private static final int MIN_VOTERS = 3;
    private static final int MAX_OTHER_HOSTS = 4;

    /** The means to contact other hosts: their addresses, and the RPC client that sends requests to them. */
    public record Hosts(GroupAddressBook contacts, Caller caller) {}

    /**
     * The peers with which a member compares its clock in one check.
     *
     * @param addresses the addresses of all peers that are asked for their time, by ID
     * @param voters the IDs of the peers whose times are used in the comparison
     * @param areHosts whether the peers are other hosts rather than members of the group. If so, the group must keep
     *     working even when the peers do not respond
     */
    record Choice(Map<Long, String> addresses, List<Long> voters, Caller caller, boolean areHosts) {}

    Choice choose(long ownId) {
        List<Member> all = members.get();
        List<Long> voters = all.stream()
                .filter(member -> member.role() != Member.Role.LEARNER)
                .map(Member::id)
                .toList();
        if (voters.size() < MIN_VOTERS && hosts.isPresent()) {
            GroupAddressBook contacts = hosts.get().contacts();
            Map<Long, String> chosen = new TreeMap<>(Map.of(ownId, contacts.ownAddress()));
            contacts.recorded().entrySet().stream()
                    .filter(host -> !host.getValue().equals(contacts.ownAddress()))
                    .limit(MAX_OTHER_HOSTS)
                    .forEach(host -> chosen.put(host.getKey(), host.getValue()));
            if (chosen.size() >= MIN_VOTERS) {
                return new Choice(
                        chosen, List.copyOf(chosen.keySet()), hosts.get().caller(), true);
            }
        }
        Map<Long, String> addresses = new TreeMap<>();
        all.forEach(member -> addresses.put(member.id(), member.address()));
        return new Choice(addresses, voters, caller, false);
    }
}
