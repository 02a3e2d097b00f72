package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.TerminalText;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** The {@code --group} option, which restricts a command to some of the groups in a cluster of hosts. */
final class GroupFilterOption {
    /** An operation on one group, which throws {@link CommandFailedException} if it fails. */
    interface Action {
        /** Runs the operation on a group, and returns false if it found a problem. */
        boolean run(HostClient hosts, String group);
    }

    @Option(
            names = "--group",
            paramLabel = "NAME",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description = "On hosts: only this group, shard or set of shards.")
    private List<String> names = List.of();

    /** Returns whether {@code --group} selects exactly one group. */
    boolean isOneGroup(ClusterConnectionOptions cluster) throws IOException {
        try (HostClient hosts = cluster.openHosts()) {
            return isGiven() && matching(existing(hosts, doubt -> {}), names).size() == 1;
        }
    }

    boolean isGiven() {
        return !names.isEmpty();
    }

    /**
     * Returns whether the cluster consists of hosts with multiple groups. If it consists of standalone members and
     * {@code --group} was given, the command fails.
     */
    boolean appliesTo(ClusterClient client) {
        if (isGiven()) {
            ClusterConnectionOptions.requireHosts(client, "--group");
        }
        ClusterConnectionOptions.await(client.members());
        return ClusterConnectionOptions.areHosts(client);
    }

    /**
     * Runs the action on each selected group, or on all groups if none is selected, and returns the exit status. A
     * failure in one group does not stop the others.
     */
    int forEach(ClusterConnectionOptions cluster, PrintWriter out, Action action) throws IOException {
        return forEach(cluster, 0, out, action);
    }

    /**
     * Runs the action on each selected group that has a replica on the given host, and returns the exit status. A group
     * whose exact name was given with {@code --group} is included even if it has no replica on that host.
     *
     * @param host the host's ID, or 0 for any host
     */
    int forEach(ClusterConnectionOptions cluster, long host, PrintWriter out, Action action) throws IOException {
        return forAll(cluster, host, out, (hosts, chosen) -> group -> action.run(hosts, group));
    }

    /** Like {@link #forEach}, with an action that {@code factory} creates from the list of selected groups. */
    int forAll(
            ClusterConnectionOptions cluster,
            long host,
            PrintWriter out,
            BiFunction<HostClient, List<String>, Predicate<String>> factory)
            throws IOException {
        try (HostClient hosts = cluster.openHosts()) {
            List<PlacementStatus.Group> groups =
                    groups(hosts, doubt -> out.println(TerminalText.escape("warning: " + doubt)));
            List<String> all = groups.stream().map(PlacementStatus.Group::name).toList();
            List<String> chosen = new ArrayList<>(isGiven() ? matching(all, names) : all);
            groups.stream()
                    .filter(group -> host != 0
                            && group.replicas() > 0
                            && !group.hosts().contains(host)
                            && !names.contains(group.name()))
                    .forEach(group -> chosen.remove(group.name()));
            Predicate<String> action = factory.apply(hosts, chosen);
            boolean well = true;
            for (String group : chosen) {
                try {
                    well &= action.test(group);
                } catch (CommandFailedException e) {
                    out.println(TerminalText.escape(group + ": " + e.getMessage()));
                    well = false;
                }
            }
            return well ? 0 : 1;
        }
    }

    /**
     * Returns the names of all groups that have been created. If the list may be incomplete, passes a warning to
     * {@code doubts}.
     */
    static List<String> existing(HostClient hosts, Consumer<String> doubts) {
        return groups(hosts, doubts).stream().map(PlacementStatus.Group::name).toList();
    }

    private static List<PlacementStatus.Group> groups(HostClient hosts, Consumer<String> doubts) {
        CompletableFuture<PlacementStatus> placement = hosts.placement();
        try {
            return ClusterConnectionOptions.await(placement).groups();
        } catch (CommandFailedException e) {
            MergedGroupStatus survey = MergedGroupStatus.ask(hosts, null, placement);
            doubts.accept(MergedGroupStatus.INCOMPLETE + e.getMessage());
            return survey.groups().stream()
                    .filter(group -> group.clusterId() != 0)
                    .map(group -> {
                        List<Long> there = survey.replicas(group.name()).stream()
                                .map(replica -> replica.host().id())
                                .toList();
                        return new PlacementStatus.Group(group.name(), there.size(), there, group.leader());
                    })
                    .toList();
        }
    }

    /**
     * Returns the groups that match the given names, where the name of a shard set matches all its shards. Fails the
     * command if a name matches no group.
     */
    static List<String> matching(Collection<String> groups, List<String> names) {
        for (String name : names) {
            if (groups.stream().noneMatch(group -> isMeant(group, name))) {
                throw new CommandFailedException(
                        TerminalText.escape("there is no group \"" + name + "\"; the groups are " + describe(groups)));
            }
        }
        return groups.stream()
                .filter(group -> names.stream().anyMatch(name -> isMeant(group, name)))
                .toList();
    }

    static boolean isMeant(String group, String name) {
        return group.equals(name) || group.startsWith(name + "/");
    }

    private static String describe(Collection<String> groups) {
        Map<String, Long> sizes = new TreeMap<>(groups.stream()
                .collect(Collectors.groupingBy(group -> group.split("/", -1)[0], Collectors.counting())));
        return sizes.entrySet().stream()
                .map(set -> groups.contains(set.getKey())
                        ? set.getKey()
                        : set.getKey() + "/0 to " + set.getKey() + "/" + (set.getValue() - 1))
                .collect(Collectors.joining(", "));
    }
}
