package dev.coracle.internal.hosts.root;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.management.status.QuorumAnalysis;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.state.machine.Membership;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Checks that the hosted groups can do without the unreachable hosts. A removed host's replicas never vote again, so a
 * group that needs one of them could only be recovered by force. Thread-safe.
 */
record AutomaticRemovalGuard(
        Supplier<GroupCatalogueState> catalogue,
        Supplier<Membership> membership,
        ReplicaReportCollector reportCollector,
        ReplicaMoveCoordinator mover) {

    /** Returns what an automatic removal must wait for, or the empty string. The future never fails. */
    CompletableFuture<String> obstacle(List<Long> responding) {
        return reportCollector.ask(responding, GroupAddressBook.TIMEOUT).thenApply(answers -> {
            GroupCatalogueState state = catalogue.get();
            List<Long> liveHosts =
                    state.hosts().stream().filter(responding::contains).toList();
            for (GroupMetadata group : state.groups().values()) {
                String name = "the group \"" + group.name() + "\"";
                QuorumAnalysis quorum = new QuorumAnalysis(name, answers.of(group), group.hosts());
                if (!quorum.hasLiveMajority()) {
                    return name + " has no live majority; start its hosts, or see `cluster groups`";
                }
                if (isRebuilding(group, quorum.voters(), liveHosts)) {
                    return name + " must first get a new replica; see `cluster placement`";
                }
            }
            return "";
        });
    }

    private boolean isRebuilding(GroupMetadata group, List<Long> voters, List<Long> liveHosts) {
        boolean receivesReplica =
                group.hosts(false).stream().anyMatch(host -> liveHosts.contains(host) && !voters.contains(host));
        boolean listsRemovedHost = !membership.get().table().members().keySet().containsAll(group.hosts());
        // A group that needs a new host cannot be rebuilt before the next removal, because new hosts are not promoted
        // while a voter is unreachable.
        boolean needsNewHost = voters.containsAll(liveHosts) || mover.awaitsNewHost(group);
        return receivesReplica || (listsRemovedHost && !needsNewHost);
    }
}
