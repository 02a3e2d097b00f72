package dev.coracle.internal.hosts.root;

import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.management.status.WarningClassifier;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Keeps a newly joined host from reporting that it is ready while any group still has to replace a replica on a lost
 * host. This applies even if the replacement replicas are placed on other hosts. The wait is recorded in the data
 * directory, so that it continues after a restart.
 *
 * <p>A group may have no working leader even though all of its remaining hosts respond. Such a group cannot replace a
 * replica, so this class stops waiting for it after a while.
 *
 * <p>All methods run on the root group's worker thread, except {@link #unreadyReason}.
 */
public final class ReplacementHostReadinessGate {

    private static final int FEWEST_VOTERS_WITH_A_SPARE = 3;

    private final long replaced;
    private final Supplier<Membership> membership;
    private final ReplicaPlacementCoordinator placement;
    private final ReplicaReportCollector reportCollector;
    private final DataDirectory directory;
    private final MemberResources resources;
    private final long patienceNanos;

    /** The time since which each stuck group has had no working leader, by group ID. */
    private Map<Long, Long> stuckNanos = Map.of();

    private volatile String reason = "it has not yet checked whether groups have lost replicas";

    /**
     * Creates the readiness check of a host.
     *
     * @param replaced the ID of the host that this host was configured to replace, or 0
     */
    public ReplacementHostReadinessGate(
            long replaced,
            Supplier<Membership> membership,
            ReplicaPlacementCoordinator placement,
            ReplicaReportCollector reportCollector,
            DataDirectory directory,
            MemberResources resources,
            long patienceNanos) {
        this.replaced = replaced;
        this.membership = membership;
        this.placement = placement;
        this.reportCollector = reportCollector;
        this.directory = directory;
        this.resources = resources;
        this.patienceNanos = patienceNanos;
    }

    /**
     * Returns why this newly joined host is still waiting for lost replicas to be replaced, or the empty string if it
     * is not waiting.
     */
    public String unreadyReason() {
        if (awaitsVote()) {
            return "it does not vote yet, and so has no replicas";
        }
        return directory.awaitsCopies() && hasLostHosts() ? reason : "";
    }

    private boolean awaitsVote() {
        return directory.awaitsVote() && !placement.catalogue().hosts().contains(reportCollector.host());
    }

    private boolean hasLostHosts() {
        return replaced != 0 || !membership.get().table().removed().isEmpty();
    }

    /** Polls the other hosts until every group has replaced the replicas that it had on lost hosts. */
    public void watch() {
        if (directory.member().state() == ClusterIdentityFile.State.JOINING || awaitsVote()) {
            resources.worker.schedule(this::watch, resources.timing.tickNanos());
        } else if (directory.awaitsCopies() && hasLostHosts()) {
            var unused = reportCollector
                    .ask(remainingHosts(), GroupAddressBook.TIMEOUT)
                    .thenAccept(answers -> resources.worker.execute(() -> judge(answers)));
        } else if (directory.awaitsCopies()) {
            end();
        }
    }

    private List<Long> remainingHosts() {
        return membership.get().table().members().keySet().stream()
                .filter(id -> id != replaced)
                .toList();
    }

    private void judge(ReplicaReportCollector.Answers answers) {
        GroupCatalogueState state = placement.catalogue();
        List<Long> remaining = remainingHosts();
        long nowNanos = resources.timing.nanoTime();
        Map<Long, Long> stuck = new HashMap<>();
        List<GroupMetadata> awaited = new ArrayList<>();
        for (GroupMetadata group : state.groups().values()) {
            Map<Long, ReplicaReport> reports = answers.of(group);
            if (!isWhole(group, reports, remaining, state.hosts().size())) {
                if (!hasWorkingLeader(reports)
                        && group.hosts().stream().filter(remaining::contains).allMatch(answers.hosts()::containsKey)) {
                    stuck.put(group.id(), stuckNanos.getOrDefault(group.id(), nowNanos));
                }
                if (nowNanos - stuck.getOrDefault(group.id(), nowNanos) < patienceNanos) {
                    awaited.add(group);
                }
            }
        }
        stuckNanos = stuck;
        if (awaited.isEmpty()) {
            end();
        } else {
            explain(awaited);
        }
    }

    private static boolean isWhole(
            GroupMetadata group, Map<Long, ReplicaReport> reports, List<Long> remaining, int votingHosts) {
        // It is enough to look for lost hosts in the group's metadata. A host stays listed there until the group has
        // completely removed its replica, so no Raft configuration of the group, not even a joint one, depends on an
        // unlisted host.
        boolean listsLostHost = !remaining.containsAll(group.hosts());
        List<List<Long>> views = reports.entrySet().stream()
                .filter(each -> each.getValue().status().leader() != 0
                        && each.getValue().status().voters().contains(each.getKey()))
                .map(each -> each.getValue().status().voters())
                .toList();
        ReplicaAssignment assignment = group.assignment();
        if (assignment == null) {
            // This group runs on every host. It removes a lost voter only after every host has become a voter in the
            // group, which never happens if some host lacks the group's type. To avoid waiting forever, also treat the
            // group as repaired if it can survive another failure despite the lost voter.
            return !listsLostHost
                    || votingHosts < FEWEST_VOTERS_WITH_A_SPARE
                    || (!views.isEmpty()
                            && views.stream().allMatch(voters -> count(voters, remaining) - 1 > voters.size() / 2));
        }
        int wanted = Math.min(assignment.replicas(), votingHosts);
        return !listsLostHost
                && (views.isEmpty()
                        ? group.target() == 0 && group.staying().size() >= wanted
                        : views.stream().allMatch(voters -> count(voters, remaining) >= wanted));
    }

    private static long count(List<Long> voters, List<Long> hosts) {
        return voters.stream().filter(hosts::contains).count();
    }

    private static boolean hasWorkingLeader(Map<Long, ReplicaReport> reports) {
        return reports.entrySet().stream()
                .anyMatch(each -> each.getValue().status().leader() == each.getKey()
                        && !WarningClassifier.hangs(each.getValue().status().warnings()));
    }

    private void explain(List<GroupMetadata> awaited) {
        GroupMetadata group =
                awaited.stream().filter(each -> each.target() != 0).findFirst().orElse(awaited.get(0));
        String name = '"' + group.name() + '"';
        // Do not change the prefix of this message. The `can-stop` command recognizes the prefix, and then checks each
        // group separately instead of treating the whole host as unready.
        String lack = Reason.AWAITS_REPLICA.words() + name + ", or one on another host, must first replace a lost one"
                + (awaited.size() > 1 ? ", as in " + (awaited.size() - 1) + " more groups" : "") + ": ";
        String otherwise = "`cluster groups` and `cluster placement` show what it waits for";
        if (group.target() != 0) {
            waitFor(lack + MemberIds.hostNameOf(group.target()) + " is receiving it");
        } else {
            if (!reason.startsWith(lack)) {
                reason = lack + otherwise;
            }
            placement
                    .mover()
                    .status(ReplyCallbackFactory.of(
                            status -> waitFor(lack
                                    + status.obstacles().stream()
                                            .filter(text -> text.contains(name))
                                            .findFirst()
                                            .orElse(otherwise)),
                            failure -> waitFor(lack + otherwise)));
        }
    }

    private void waitFor(String text) {
        reason = text;
        resources.worker.schedule(this::watch, resources.timing.electionNanos());
    }

    private void end() {
        try {
            directory.setAwaitsCopies(false);
        } catch (StorageException e) {
            resources.lifecycle.fail(e);
        }
    }
}
