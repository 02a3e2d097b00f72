package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The subcommands of {@code cluster} that list, balance and restart the groups of running hosts. */
final class GroupAdminCommands {
    private GroupAdminCommands() {}

    /** The base class of subcommands that connect to running hosts with a {@code HostClient}. */
    @Command(
            mixinStandardHelpOptions = true,
            versionProvider = ManifestVersionProvider.class,
            preprocessor = OptionsFromEnvironment.class,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {"0:no problem was found", "1:a problem was found", "2:invalid arguments"})
    abstract static class Operation implements Callable<Integer> {
        @Spec
        private CommandSpec spec;

        @Mixin
        private ClusterConnectionOptions cluster;

        @Option(
                names = "--timeout",
                paramLabel = "DURATION",
                converter = DurationConverter.class,
                defaultValue = "5s",
                description = "How long the hosts may take to respond (default: ${DEFAULT-VALUE}).")
        private Duration timeout = Duration.ZERO;

        @Override
        public final Integer call() {
            return CliSubcommandBody.run(spec, () -> {
                if (timeout.isZero()) {
                    throw new IllegalArgumentException("--timeout: 0 must be greater than 0");
                }
                try (HostClient hosts = cluster.openHosts(timeout)) {
                    return run(hosts, spec.commandLine().getOut());
                } catch (CommandFailedException e) {
                    throw PhraseMatcher.ofRefusedCall(e.getMessage()) == Reason.CALLER_EXPECTS_HOSTS
                            ? new CommandFailedException(
                                    "these are single members, which have no groups: see `cluster status`")
                            : e;
                }
            });
        }

        /** Runs the subcommand and returns its exit status. */
        abstract int run(HostClient hosts, PrintWriter out);
    }

    @Command(
            name = "groups",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} accounts/7 --at 10.0.0.1:7000",
            aliases = "shards",
            description = "Shows the 50 least healthy groups, or one group's replicas.")
    static final class Groups extends Operation {
        @Parameters(
                paramLabel = "NAME",
                arity = "0..1",
                description = "A group, a shard such as carts/7, or a set of shards.")
        private @Nullable String name;

        @Option(names = "--json", description = "Prints a JSON object.")
        private boolean json;

        @Override
        int run(HostClient hosts, PrintWriter out) {
            MergedGroupStatus survey = MergedGroupStatus.ask(hosts, name);
            String single = name == null || survey.replicas(name).isEmpty() ? null : name;
            if (json) {
                out.println(GroupStatusFormatter.json(survey, single));
            } else {
                GroupStatusFormatter.lines(survey, single).forEach(out::println);
            }
            return survey.problems().isEmpty() ? 0 : 1;
        }
    }

    @Command(name = "balance", description = "Spreads the groups' leaders evenly over the hosts.")
    static final class Balance extends Operation {
        @Override
        int run(HostClient hosts, PrintWriter out) {
            out.println("leaders moved: " + ClusterConnectionOptions.await(hosts.balanceLeaders()));
            return 0;
        }
    }

    @Command(name = "restart", description = "Restarts a host's stopped replicas.")
    static final class Restart extends MembershipCommands.Operation {
        @Parameters(
                paramLabel = "ID",
                converter = MemberIdConverter.class,
                description = "The host's ID, as shown by cluster status.")
        private long id;

        @Mixin
        private GroupFilterOption groups;

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            ClusterConnectionOptions.requireHosts(client, "restart");
            ClusterConnectionOptions.member(client, id);
            return groups.forEach(cluster, id, out, (hosts, group) -> {
                ClusterConnectionOptions.await(hosts.restart(group, id));
                out.println(group + ": runs on " + ClusterStatusFormatter.hostName(id));
                return true;
            });
        }
    }
}
