package dev.coracle.commands;

import dev.coracle.GroupRecovery;
import dev.coracle.GroupRestore;
import dev.coracle.GroupStatus;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.StoreRevisions;
import dev.coracle.node.text.TerminalText;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code cluster recover-group} command. If a group has lost its majority, this command rebuilds the group from its
 * most up-to-date surviving replica.
 */
@Command(
        name = "recover-group",
        description = "Rebuilds groups that have lost their majority, after showing what may be lost.")
final class RecoverGroupCommand extends GroupAdminCommands.Operation {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "A group, or a shard such as carts/7.")
    private @Nullable String name;

    @Option(
            names = "--all",
            description = "Recovers all groups that have lost their majority, each from its best replica.")
    private boolean all;

    @Option(
            names = "--empty",
            description = "Gives the named group an empty state, if neither a replica nor a backup is left.")
    private boolean empty;

    @Option(
            names = "--small-revisions",
            description = "With --empty: keeps a store's revisions below 10^14, for clients in Lua. Fencing tokens"
                    + " decrease if the store has ever run with larger ones.")
    private boolean small;

    @Option(names = "--yes", description = GroupLifecycleCommands.YES)
    private boolean yes;

    @Override
    int run(HostClient hosts, PrintWriter out) {
        if (name == null ? !all || empty : all) {
            throw new IllegalArgumentException("NAME: give either a group or --all; --empty needs a group");
        }
        if (small && !empty) {
            throw new IllegalArgumentException("--small-revisions: needs --empty");
        }
        boolean well = true;
        if (name == null) {
            well = recoverAll(hosts, out);
        } else {
            if (empty) {
                makeEmpty(hosts, name);
            } else {
                recoverOne(hosts, name, out);
            }
            out.println("done; `cluster groups " + name + "` shows when it has all its replicas again");
        }
        if (well) {
            EffectsCommand.warnOfGaps(hosts, out);
        } else {
            out.println("when all groups run, `cluster effects` lists the gaps in their messages");
        }
        return well ? 0 : 1;
    }

    private void recoverOne(HostClient hosts, String group, PrintWriter out) {
        GroupRecovery plan = plan(hosts, group, out);
        ConfirmationPrompt.require("The other replicas will be permanently dropped.", "the group's name", group, yes);
        recover(hosts, plan, new LastSurvivingEventPrinter(out, false), out);
    }

    /**
     * Recovers all groups that have no leader, and returns whether every recovery succeeded. A failure in one group
     * does not stop the others.
     */
    private boolean recoverAll(HostClient hosts, PrintWriter out) {
        List<String> leaderless = ClusterConnectionOptions.await(hosts.placement()).groups().stream()
                .filter(group -> group.leader() == 0)
                .map(PlacementStatus.Group::name)
                .toList();
        List<GroupRecovery> plans = new ArrayList<>();
        leaderless.forEach(group -> attempt(group, out, () -> plans.add(plan(hosts, group, out))));
        ConfirmationPrompt.require(
                "The other replicas of these groups will be permanently dropped.",
                "their number",
                String.valueOf(plans.size()),
                yes || plans.isEmpty());
        LastSurvivingEventPrinter events = new LastSurvivingEventPrinter(out, false);
        int recovered = 0;
        for (GroupRecovery plan : plans) {
            recovered += attempt(plan.group(), out, () -> recover(hosts, plan, events, out)) ? 1 : 0;
        }
        out.println(
                leaderless.isEmpty()
                        ? "all groups have leaders"
                        : "recovered " + recovered + " of " + leaderless.size()
                                + " groups without a leader; `cluster placement` shows when they have all their replicas");
        return recovered == leaderless.size();
    }

    private static boolean attempt(String group, PrintWriter out, Runnable step) {
        try {
            step.run();
            return true;
        } catch (CommandFailedException e) {
            out.println(TerminalText.escape(group + ": " + e.getMessage()));
            return false;
        }
    }

    private static GroupRecovery plan(HostClient hosts, String group, PrintWriter out) {
        GroupRecovery plan = ClusterConnectionOptions.await(hosts.planRecovery(group));
        out.println(plan.text());
        out.flush();
        return plan;
    }

    private static void recover(
            HostClient hosts, GroupRecovery plan, LastSurvivingEventPrinter events, PrintWriter out) {
        GroupRecovery done = ClusterConnectionOptions.await(hosts.recover(plan.group(), events));
        if (!done.equals(plan)) {
            out.println("the replicas have changed meanwhile: " + done.text());
        }
    }

    private void makeEmpty(HostClient hosts, String group) {
        MergedGroupStatus survey = MergedGroupStatus.ask(hosts, group);
        List<Long> voters = survey.voters().getOrDefault(group, List.of());
        List<Long> left = Stream.concat(
                        survey.replicas(group).stream()
                                .filter(replica -> replica.status().commit() > 0
                                        || (replica.status().state() == GroupStatus.State.STARTING
                                                && voters.contains(
                                                        replica.host().id())))
                                .map(MergedGroupStatus.Replica::host),
                        survey.hosts().stream()
                                .filter(host -> survey.answer(host) == null && voters.contains(host.id())))
                .map(Member::id)
                .toList();
        if (!left.isEmpty()) {
            throw new CommandFailedException("--empty: the hosts " + left + " may still have the state of \"" + group
                    + "\". Recover it without this option, or run `cluster remove ID --lost` for each");
        }
        ConfirmationPrompt.require(
                "The group will restart with an empty state, and its stopped replicas will be permanently dropped.",
                "the group's name",
                group,
                yes);
        try {
            hosts.restore(GroupRestore.empty(group)
                    .replacing()
                    .revisions(small ? StoreRevisions.SMALL : StoreRevisions.LARGE));
        } catch (IOException e) {
            throw new CommandFailedException(TerminalText.escape(String.valueOf(e.getMessage())));
        }
    }
}
