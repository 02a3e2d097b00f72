package dev.coracle.internal.identity;

import dev.coracle.internal.identity.Presence.Empty;
import dev.coracle.internal.identity.Presence.Founder;
import dev.coracle.internal.identity.Presence.InCluster;
import dev.coracle.internal.identity.Presence.OlderMember;
import dev.coracle.internal.identity.Presence.Unknown;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What one round of a {@link ClusterSearch} has found.
 *
 * @param self the directory that asked
 * @param ignoredCluster the id of a cluster that the operator has declared unrelated, or 0
 * @param answers by address; there is one for each founder, also if that is {@code self}
 */
record Survey(Empty self, long ignoredCluster, Map<String, Presence> answers) {
    private List<String> founders() {
        return self.configuration().addresses();
    }

    /** A name may lead to a stranger for a while, so a member counts only if it knows one of the configured addresses. */
    boolean isOurs(InCluster member) {
        return member.clusterId() != ignoredCluster
                && member.configuration()
                        .clusterName()
                        .equals(self.configuration().clusterName())
                && Stream.concat(member.peers().stream(), member.configuration().addresses().stream())
                        .anyMatch(address -> founders().contains(address) || address.equals(self.address()));
    }

    /** The members of this cluster that answered, by address. */
    Map<String, InCluster> members() {
        Map<String, InCluster> members = new LinkedHashMap<>();
        answers.forEach((address, answer) -> {
            if (answer instanceof InCluster member && isOurs(member)) {
                members.put(address, member);
            }
        });
        return members;
    }

    /** The addresses of {@link #members}, by the ids of their clusters in hexadecimal. */
    Map<String, List<String>> clusters() {
        Map<String, List<String>> clusters = new LinkedHashMap<>();
        members()
                .forEach((address, member) -> clusters.computeIfAbsent(
                                Long.toHexString(member.clusterId()), id -> new ArrayList<>())
                        .add(address));
        return clusters;
    }

    /**
     * Where to ask for an id. An address that only a caller has named is not trusted with that. Older members are the last
     * choice: they do not say which cluster they are in, and one that was emptied may have begun its own.
     */
    List<String> joinAddresses(Collection<String> laterPods) {
        List<String> known = members().keySet().stream()
                .filter(address -> founders().contains(address) || laterPods.contains(address))
                .toList();
        return known.isEmpty()
                ? founders().stream()
                        .filter(address -> answers.get(address) instanceof OlderMember)
                        .toList()
                : known;
    }

    /** Why no cluster may be founded, one text for each address. */
    List<String> obstacles(Collection<String> suspects) {
        List<String> obstacles = new ArrayList<>();
        answers.forEach((address, answer) -> {
            String obstacle =
                    founders().contains(address) || suspects.contains(address) || answer instanceof OlderMember
                            ? obstacle(address, answer)
                            : "";
            if (!obstacle.isEmpty()) {
                obstacles.add(address + " (" + obstacle + ")");
            }
        });
        return obstacles;
    }

    private String obstacle(String address, Presence answer) {
        if (answer instanceof Unknown unknown) {
            return unknown.reason();
        }
        if (answer instanceof InCluster member) {
            return "a member of the cluster \"" + member.configuration().clusterName() + "\" with the id "
                    + Long.toHexString(member.clusterId()) + " and the members " + member.peers();
        }
        if (!(answer instanceof Empty empty)) {
            return "a member of an older version";
        }
        if (!empty.address().equals(address)) {
            return "the process there advertises " + empty.address() + ", which must be spelled as in the list";
        }
        if (!empty.configuration().equals(self.configuration())) {
            return "it has other settings: the name \"" + empty.configuration().clusterName() + "\" and the founders "
                    + empty.configuration().addresses();
        }
        return empty.objection();
    }

    /** The founders that are empty. */
    List<Founder> emptyFounders() {
        List<Founder> empties = new ArrayList<>();
        for (String address : founders()) {
            if (answers.get(address) instanceof Empty empty) {
                empties.add(new Founder(address, empty.incarnation()));
            }
        }
        return empties;
    }
}
