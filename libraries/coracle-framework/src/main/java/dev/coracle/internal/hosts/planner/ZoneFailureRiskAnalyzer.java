package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Finds the zones whose loss would stop groups or the cluster, and zone settings that look like mistakes. */
record ZoneFailureRiskAnalyzer(GroupCatalogueState state, HostZonesAndCapacities survey) {
    /** The smallest group that can survive the loss of a host. Smaller groups are not reported. */
    private static final int MIN_VOTERS = 3;

    private static final int MAX_NAMES = 3;

    /**
     * Returns, for each zone, the groups that would lose their majority if that zone failed. The result is empty if all
     * hosts are in one zone, because such a cluster is not meant to survive a zone failure.
     */
    Map<String, List<String>> atRisk() {
        Map<String, List<String>> risks = new TreeMap<>();
        if (survey.zones().values().stream().distinct().count() < 2) {
            return risks;
        }
        neededByHosts().forEach(zone -> risks.put(zone, new ArrayList<>()));
        for (GroupMetadata group : state.groups().values()) {
            ReplicaAssignment assignment = group.assignment();
            int wanted = assignment == null ? state.hosts().size() : assignment.replicas();
            List<Long> voters = group.target() == 0 && group.staying().size() >= wanted
                    ? group.hosts(false)
                    : group.hosts().stream()
                            .filter(host -> host != group.target())
                            .toList();
            if (wanted >= MIN_VOTERS) {
                neededBy(voters)
                        .forEach(zone -> risks.computeIfAbsent(zone, absent -> new ArrayList<>())
                                .add(group.name()));
            }
        }
        return risks;
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        atRisk().forEach((zone, groups) -> warnings.add(describe(zone, groups)));
        Set<String> zones = new TreeSet<>(survey.zones().values());
        if (zones.remove("") && !zones.isEmpty()) {
            warnings.add("the hosts "
                    + survey.members().stream()
                            .filter(host -> "".equals(survey.zones().get(host)))
                            .toList()
                    + " have no zone, unlike the others, so each counts as a zone of its own. Set their zone");
        }
        if (zones.stream().map(zone -> zone.toLowerCase(Locale.ROOT)).distinct().count() < zones.size()) {
            warnings.add("some of the zones " + zones
                    + " differ only in case, and count as different ones. Use the same spelling");
        }
        if (survey.zones().keySet().containsAll(survey.members())) {
            survey.profiles().values().stream()
                    .map(HostPlacementInfo::leaderZone)
                    .filter(zone -> !zone.isEmpty() && !zones.contains(zone))
                    .distinct()
                    .sorted()
                    .forEach(zone -> warnings.add("leaderZone: \"" + zone
                            + "\" has no effect, since no host is in that zone; theirs are " + zones));
        }
        return warnings;
    }

    private String describe(String zone, List<String> groups) {
        List<String> effects = new ArrayList<>();
        if (!groups.isEmpty()) {
            effects.add("stop " + groups.stream().limit(MAX_NAMES).collect(Collectors.joining("\", \"", "\"", "\""))
                    + (groups.size() > MAX_NAMES ? " and " + (groups.size() - MAX_NAMES) + " more" : ""));
        }
        if (neededByHosts().contains(zone)) {
            effects.add("leave the hosts without the majority that moves and joins need");
        }
        return "the loss of zone " + zone + " would " + String.join(", and ", effects)
                + ". Spread hosts with free capacity evenly over three zones";
    }

    private List<String> neededByHosts() {
        return state.hosts().size() < MIN_VOTERS ? List.of() : neededBy(state.hosts());
    }

    /**
     * Returns the zones whose loss would leave the given voters without a majority. Returns an empty list if the voters
     * already lack a majority.
     */
    private List<String> neededBy(List<Long> voters) {
        List<String> zones = voters.stream()
                .filter(survey.members()::contains)
                .map(survey::zoneOf)
                .toList();
        int spare = zones.size() - (voters.size() / 2 + 1);
        return zones.stream()
                .distinct()
                .filter(zone -> spare >= 0 && !zone.isEmpty() && Collections.frequency(zones, zone) > spare)
                .toList();
    }
}
