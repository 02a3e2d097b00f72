package dev.coracle.internal.management.identity;

import dev.coracle.internal.management.identity.BootstrapProbeResult.Empty;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Founder;
import dev.coracle.internal.management.identity.BootstrapProbeResult.InCluster;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Unknown;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Unreadable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The responses from one poll in which a {@link BootstrapDiscovery} asks the other processes whether they are empty or
 * belong to a cluster.
 *
 * @param self the response that the local process gives
 * @param ignoredCluster the ID of a cluster that the operator has declared unrelated, or 0
 * @param formerCluster the ID of the cluster that has removed this directory's former member, or 0
 * @param answers the responses by address. Includes every initial member, even the local process
 */
record ClusterDiscoveryResponses(
        Empty self, long ignoredCluster, long formerCluster, Map<String, BootstrapProbeResult> answers) {
    private List<String> founders() {
        return self.configuration().addresses();
    }

    /**
     * Returns whether a responding member belongs to the cluster that this process is configured for. Besides having
     * the right cluster name, the member must know this process's address or that of an initial member, or belong to
     * the former cluster. This guards against a host name that temporarily resolves to an unrelated process.
     */
    boolean isOurs(InCluster member) {
        boolean knowsAddress = Stream.concat(member.peers().stream(), member.configuration().addresses().stream())
                .anyMatch(address -> founders().contains(address) || address.equals(self.address()));
        return member.clusterId() != ignoredCluster
                && member.configuration()
                        .clusterName()
                        .equals(self.configuration().clusterName())
                && (knowsAddress || member.clusterId() == formerCluster);
    }

    /** Returns the responses from members of this cluster, by address. */
    Map<String, InCluster> members() {
        Map<String, InCluster> members = new LinkedHashMap<>();
        answers.forEach((address, answer) -> {
            if (answer instanceof InCluster member && isOurs(member)) {
                members.put(address, member);
            }
        });
        return members;
    }

    /** Returns the addresses of the responding {@link #members}, grouped by their hexadecimal cluster ID. */
    Map<String, List<String>> clusters() {
        Map<String, List<String>> clusters = new LinkedHashMap<>();
        members()
                .forEach((address, member) -> clusters.computeIfAbsent(
                                Long.toHexString(member.clusterId()), id -> new ArrayList<>())
                        .add(address));
        return clusters;
    }

    /**
     * Returns the addresses through which this process can join the existing cluster. Only configured addresses and
     * {@code laterPods} (the StatefulSet pods after the initial members) are used. Other addresses are trusted only
     * if they belong to the former cluster, because an incoming call alone proves nothing.
     */
    List<String> joinAddresses(Collection<String> laterPods) {
        return members().entrySet().stream()
                .filter(each -> founders().contains(each.getKey())
                        || laterPods.contains(each.getKey())
                        || each.getValue().clusterId() == formerCluster)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns the reasons why this process must not bootstrap a cluster yet. There is one message for each address
     * whose response prevents bootstrapping.
     */
    List<String> obstacles(Collection<String> suspects) {
        List<String> obstacles = new ArrayList<>();
        answers.forEach((address, answer) -> {
            String obstacle = founders().contains(address) || suspects.contains(address) || answer instanceof Unreadable
                    ? obstacle(address, answer)
                    : "";
            if (!obstacle.isEmpty()) {
                obstacles.add(address + " (" + obstacle + ")");
            }
        });
        return obstacles;
    }

    private String obstacle(String address, BootstrapProbeResult answer) {
        if (answer instanceof Unknown unknown) {
            return unknown.reason();
        }
        if (answer instanceof InCluster member) {
            return "a member of the cluster \"" + member.configuration().clusterName() + "\" with the id "
                    + Long.toHexString(member.clusterId()) + " and the members " + member.peers();
        }
        if (answer instanceof Unreadable unreadable) {
            return "its response cannot be decoded, " + unreadable.reason()
                    + ". If it runs release 9 of Coracle or earlier, upgrade it first";
        }
        Empty empty = (Empty) answer;
        if (!empty.address().equals(address)) {
            return "the process there advertises " + empty.address() + ", which must be spelled as in the list";
        }
        if (!empty.configuration().equals(self.configuration())) {
            return "it has different settings: the name \""
                    + empty.configuration().clusterName() + "\" and the founders "
                    + empty.configuration().addresses();
        }
        return empty.objection();
    }

    /** Returns the initial members that reported an empty data directory. */
    List<Founder> emptyFounders() {
        List<Founder> empties = new ArrayList<>();
        for (String address : founders()) {
            if (answers.get(address) instanceof Empty empty) {
                empties.add(new Founder(address, empty.incarnation()));
            }
        }
        return empties;
    }

    /** Returns the lowest level that the initial members report, or 0 if one of them is not empty. */
    int lowestFounderLevel() {
        return founders().stream()
                .mapToInt(address -> answers.get(address) instanceof Empty empty ? empty.level() : 0)
                .min()
                .orElse(0);
    }
}
