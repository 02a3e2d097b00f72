package dev.coracle.commands;

import dev.coracle.DeletionReport;
import dev.coracle.GroupRestore;
import dev.coracle.HostClient;
import dev.coracle.StoreRevisions;
import dev.coracle.node.text.TerminalText;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code cluster} that create, delete, repair and restore the groups of running hosts. */
final class GroupLifecycleCommands {
    static final String YES = "Skips the confirmation. Required without a terminal.";

    private static final int MAX_NAMES = 10;

    private GroupLifecycleCommands() {}

    @Command(name = "create", description = "Creates a group if it does not exist, and waits until it is ready.")
    static final class Create extends GroupAdminCommands.Operation {
        @Parameters(paramLabel = "NAME", description = "The group's name.")
        private String group = "";

        @Option(
                names = "--type",
                paramLabel = "TYPE",
                required = true,
                description = "The name of a type that the hosts have registered.")
        private String type = "";

        @Override
        int run(HostClient hosts, PrintWriter out) {
            ClusterConnectionOptions.await(hosts.create(group, type));
            out.println(group + " takes commands");
            return 0;
        }
    }

    @Command(
            name = "delete",
            description = "Deletes a group or set of shards that no host declares, with all its data.")
    static final class Delete extends GroupAdminCommands.Operation {
        @Parameters(paramLabel = "NAME", description = "A group, or a set of shards.")
        private String group = "";

        @Option(names = "--yes", description = YES)
        private boolean yes;

        @Override
        int run(HostClient hosts, PrintWriter out) {
            ConfirmationPrompt.require(
                    "All data of this group will be permanently deleted, also events and messages that it cannot deliver.",
                    "the group's name",
                    group,
                    yes);
            DeletionReport report = ClusterConnectionOptions.await(hosts.deleteAndReport(group));
            if (!report.existed()) {
                throw new CommandFailedException(TerminalText.escape("there is no group \"" + group + "\""));
            }
            out.println(group + " is deleted");
            report.lines().forEach(line -> out.println("warning: " + TerminalText.escape(line)));
            ClusterConnectionOptions.await(hosts.placement()).obstacles().stream()
                    .filter(obstacle -> obstacle.contains("\"" + group + "\"") || obstacle.contains("\"" + group + "/"))
                    .forEach(obstacle -> out.println("warning: " + TerminalText.escape(obstacle)));
            return 0;
        }
    }

    @Command(name = "repair", description = "Replaces a stopped replica with a fresh copy.")
    static final class Repair extends GroupAdminCommands.Operation {
        @Parameters(paramLabel = "NAME", description = "A group, or a shard such as carts/7.")
        private String group = "";

        @Option(
                names = "--on",
                paramLabel = "ID",
                required = true,
                converter = MemberIdConverter.class,
                description = "The host of the replica.")
        private long host;

        @Override
        int run(HostClient hosts, PrintWriter out) {
            ClusterConnectionOptions.await(hosts.repair(group, host));
            out.println(
                    "the replica was dropped; `cluster groups " + group + "` shows when its replacement has caught up");
            return 0;
        }
    }

    @Command(name = "restore-groups", description = "Atomically restores groups from a backup into running hosts.")
    static final class Restore extends GroupAdminCommands.Operation {
        @Parameters(paramLabel = "FILE", description = BackupFileReader.DESCRIPTION)
        private Path file = Path.of("");

        @Option(
                names = "--group",
                paramLabel = "NAME",
                split = "\\s*,\\s*",
                splitSynopsisLabel = ",",
                description = "Only this group, shard or set of shards.")
        private List<String> groups = List.of();

        @Option(names = "--as", paramLabel = "NAME", description = "Restores a single group under this name.")
        private @Nullable String name;

        @Option(
                names = "--type",
                paramLabel = "TYPE",
                description = "With --as, for the backup of one group or of single members: the group type.")
        private @Nullable String type;

        @Option(names = "--replace", description = "Replaces existing groups. Their current state is lost.")
        private boolean replace;

        @Option(
                names = "--accept-codec-shape",
                paramLabel = "ID",
                description = "Accepts the changed records that an error has named. Converts no data.")
        private @Nullable String acceptedShapes;

        @Option(names = "--yes", description = "With --replace: skips the ten-second delay.")
        private boolean yes;

        @Mixin
        private ResumePublishingOptions options = new ResumePublishingOptions();

        @Override
        int run(HostClient hosts, PrintWriter out) {
            BackupFileReader in = new BackupFileReader(file);
            try (in) {
                GroupRestore restore = in.isOfHosts() ? ofHosts(in) : ofGroup(in);
                restore = replace ? restore.replacing() : restore;
                restore = acceptedShapes == null ? restore : restore.acceptCodecShape(acceptedShapes);
                restore = restore.revisions(options.revisions())
                        .onLastEvent(new LastSurvivingEventPrinter(out, options.publishes(), name));
                if (replace) {
                    List<String> chosen = name == null ? groups : List.of(name);
                    out.println(TerminalText.escape("replacing the current state of "
                            + (chosen.isEmpty() ? "every group that the backup has" : String.join(", ", chosen))));
                    ConfirmationPrompt.allowCancel(out, yes);
                }
                List<String> restored = hosts.restore(restore);
                out.println("restored: "
                        + (restored.size() > MAX_NAMES ? restored.size() + " groups" : String.join(", ", restored))
                        + "; `cluster placement` shows when they have all their replicas");
                if (replace && options.revisions() == StoreRevisions.SMALL) {
                    out.println(
                            "warning: if the replaced store had revisions of 16 digits, its fencing tokens have now"
                                    + " decreased. In that case, reset the last token in each resource that checks them, and restart etcd's clients");
                }
                boolean succeeded = !options.publishes() || release(hosts, restored, out);
                EffectsCommand.warnOfGaps(hosts, out);
                return succeeded ? 0 : 1;
            } catch (IOException e) {
                throw in.failure(e);
            }
        }

        /** Releases the groups once they run, because only then can they count their tasks. Returns false on a failure. */
        private boolean release(HostClient hosts, List<String> restored, PrintWriter out) {
            GroupReleaser releaser = new GroupReleaser();
            boolean succeeded = true;
            for (String group : restored) {
                Consumer<String> lines = line -> out.println(TerminalText.escape(group + ": " + line));
                try {
                    releaser.release(hosts.effects(group), name != null || !groups.isEmpty(), lines);
                } catch (CommandFailedException e) {
                    lines.accept("restored, but perhaps not released; run `cluster effects --release --group " + group
                            + "`: " + e.getMessage());
                    succeeded = false;
                }
            }
            releaser.printTotal(out);
            return succeeded;
        }

        private GroupRestore ofHosts(InputStream in) {
            if (type != null) {
                throw new CommandFailedException(
                        "--type is not for a backup of hosts, which has the types of its groups");
            }
            GroupRestore all = GroupRestore.ofHosts(in);
            GroupRestore chosen = groups.isEmpty() ? all : all.only(groups.toArray(String[]::new));
            return name == null ? chosen : chosen.as(name);
        }

        private GroupRestore ofGroup(BackupFileReader in) {
            if (name == null || type == null || !groups.isEmpty()) {
                throw new CommandFailedException(in.name()
                        + " is not a backup of hosts. A backup of one group needs --as and --type, and no --group");
            }
            return GroupRestore.ofGroup(name, type, in);
        }
    }
}
