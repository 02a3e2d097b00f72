package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/**
 * The bugs that are planted in the founding of a cluster by pods. The rule of each is the invariant that must find it. A second
 * cluster shows first as a second node 1, except after the removal of the founders, where its writes are checked.
 */
final class PodBugs {
    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a silent founder counts as empty",
                    "ONE_DIRECTORY_AN_ID",
                    "internal/management/identity/ClusterDiscoveryResponses.java",
                    "return unknown.reason();",
                    "return \"\";"),
            new Mutant(
                    "an empty directory takes the id of the founder at its address",
                    "ONE_DIRECTORY_AN_ID",
                    "internal/management/identity/BootstrapDiscovery.java",
                    "if (member.founders().contains(self)) {\n                return found(member.clusterId(), member.founders(), member.foundingLevel());",
                    "if (member.founders().stream().anyMatch(first -> first.address().equals(self.address()))) {"
                            + " return found(member.clusterId(), member.founders().stream()"
                            + ".map(first -> first.address().equals(self.address()) ? self : first).toList(), 0);"),
            new Mutant(
                    "empty founders ignore the calls of later pods",
                    "ONE_DIRECTORY_AN_ID",
                    "internal/management/identity/BootstrapProbeResponder.java",
                    "suspect(caller.address());",
                    ""),
            new Mutant(
                    "nobody calls the addresses of removed founders",
                    "CLUSTERS_APART",
                    "internal/assembly/process/ServerProcessComponents.java",
                    "vacantAddresses.start(timing);",
                    ""),
            new Mutant(
                    "a late call does not stop a second cluster",
                    "CLUSTERS_APART",
                    "internal/management/identity/DuplicateClusterDetector.java",
                    "probe(caller);",
                    ""),
            new Mutant(
                    "a removed founder forgets its cluster",
                    "RECOVERY",
                    "internal/management/identity/ClusterDiscoveryResponses.java",
                    "|| each.getValue().clusterId() == formerCluster",
                    ""));

    private PodBugs() {}
}
