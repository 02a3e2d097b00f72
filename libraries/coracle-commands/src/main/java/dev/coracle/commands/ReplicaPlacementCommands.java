package dev.coracle.commands;

import dev.coracle.HostClient;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftException;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.TerminalText;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code cluster} that show and change which hosts hold the replicas of each group. */
final class ReplicaPlacementCommands {
    private ReplicaPlacementCommands() {}

    @Command(
            name = "placement",
            description = "Shows each host's zone and share of the replicas, and the running and planned moves.")
    static final class Show extends GroupAdminCommands.Operation {
        @Option(names = "--json", description = "Prints a JSON object, which also has the hosts of each group.")
        private boolean json;

        @Override
        int run(HostClient hosts, PrintWriter out) {
            PlacementStatus status = ClusterConnectionOptions.await(hosts.placement());
            if (json) {
                out.println(PlacementStatusFormatter.json(status));
            } else {
                PlacementStatusFormatter.lines(status).forEach(out::println);
            }
            return status.obstacles().isEmpty() ? 0 : 1;
        }
    }

    @Command(name = "move", description = "Starts moving a replica to another host.")
    static final class Move extends GroupAdminCommands.Operation {
        @Parameters(paramLabel = "NAME", description = "A group, or a shard such as carts/7.")
        private String group = "";

        @Option(
                names = "--from",
                paramLabel = "ID",
                required = true,
                converter = MemberIdConverter.class,
                description = "The source host.")
        private long from;

        @Option(
                names = "--to",
                paramLabel = "ID",
                required = true,
                converter = MemberIdConverter.class,
                description = "The target host.")
        private long to;

        @Override
        int run(HostClient hosts, PrintWriter out) {
            ClusterConnectionOptions.await(hosts.move(group, from, to));
            out.println("the move has started; `cluster placement` shows when it has completed");
            return 0;
        }
    }

    @Command(name = "cancel-move", description = "Cancels a group's move in progress.")
    static final class Cancel extends GroupAdminCommands.Operation {
        @Parameters(paramLabel = "NAME", description = "A group, or a shard such as carts/7.")
        private String group = "";

        @Override
        int run(HostClient hosts, PrintWriter out) {
            ClusterConnectionOptions.await(hosts.cancelMove(group));
            out.println("the move is cancelled; the hosts may try it again later");
            return 0;
        }
    }

    @Command(
            name = "drain",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} 4 --at 10.0.0.1:7000",
            description = "Demotes a host and waits until its replicas have moved away. Undo it with promote.")
    static final class Drain extends GroupAdminCommands.Operation {
        @Parameters(
                paramLabel = "ID",
                converter = MemberIdConverter.class,
                description = "The host's ID, as shown by cluster status.")
        private long id;

        @Override
        int run(HostClient hosts, PrintWriter out) {
            while (true) {
                try {
                    ClusterConnectionOptions.await(hosts.drain(id));
                    out.println(ClusterStatusFormatter.hostName(id) + " has no replicas any more");
                    return 0;
                } catch (CommandFailedException unfinished) {
                    // The request may time out while large replicas are still being moved. Check the placement, and
                    // keep waiting as long as moves are in progress.
                    PlacementStatus status = ClusterConnectionOptions.await(hosts.placement());
                    PlacementStatus.Host host = status.hosts().stream()
                            .filter(each -> each.id() == id)
                            .findFirst()
                            .orElseThrow(() -> unfinished);
                    if (status.moving().isEmpty()
                            || !status.obstacles().isEmpty()
                            || !(unfinished.getCause() instanceof RaftException failure
                                    && (failure.reason() == Reason.STILL_DRAINING
                                            || failure.reason() == Reason.AWAITS_TASKS))) {
                        status.obstacles().stream().map(TerminalText::escape).forEach(out::println);
                        throw unfinished;
                    }
                    out.println(ClusterStatusFormatter.hostName(id) + " still has " + host.replicas() + " replicas");
                    out.flush();
                }
            }
        }
    }

    @Command(
            name = "pause-moves",
            description = "Pauses automatic moves and host removal. Missing replicas are still replaced.")
    static final class Pause extends GroupAdminCommands.Operation {
        @Override
        int run(HostClient hosts, PrintWriter out) {
            ClusterConnectionOptions.await(hosts.pauseMoves());
            out.println("moves are paused; `cluster placement` shows what the hosts would do");
            return 0;
        }
    }

    @Command(name = "resume-moves", description = "Resumes automatic moves and host removal.")
    static final class Resume extends GroupAdminCommands.Operation {
        @Override
        int run(HostClient hosts, PrintWriter out) {
            ClusterConnectionOptions.await(hosts.resumeMoves());
            out.println("moves are resumed");
            return 0;
        }
    }
}
