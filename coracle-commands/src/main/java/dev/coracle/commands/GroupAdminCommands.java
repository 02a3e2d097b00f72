package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.node.text.Phrase;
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
            exitCodeList = {"0:all is well", "1:something is wrong: the text says what", "2:wrong arguments"})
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
                    throw String.valueOf(e.getMessage())
                                    .contains(Phrase.CALLER_EXPECTS.words() + Phrase.HOST_KIND.words())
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
            aliases = "shards",
            description = "Prints the hosts and their 50 worst groups, or the replicas of one group.")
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

    @Command(name = "balance", description = "Spreads the leaders of the groups evenly over the hosts.")
    static final class Balance extends Operation {
        @Override
        int run(HostClient hosts, PrintWriter out) {
            out.println("leaders moved: " + ClusterConnectionOptions.await(hosts.balanceLeaders()));
            return 0;
        }
    }

    @Command(
            name = "restart",
            description = "Starts the stopped replicas of a host again, each with a new state machine.")
    static final class Restart extends MembershipCommands.Operation {
        @Parameters(
                paramLabel = "ID",
                converter = MemberIdConverter.class,
                description = "The host's id, as status prints it.")
        private long id;

        @Mixin
        private GroupFilterOption groups;

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            ClusterConnectionOptions.requireHosts(client, "restart");
            ClusterConnectionOptions.member(client, id);
            return groups.forEach(cluster, id, out, (hosts, group) -> {
                ClusterConnectionOptions.await(hosts.restart(group, id));
                out.println(group + ": runs on " + ClusterStatusFormatter.name(id));
                return true;
            });
        }
    }
}
