package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.commands.internal.GroupedCommandList;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.Phrase;
import dev.coracle.node.text.TerminalText;
import dev.coracle.wal.shared.ReadOnlySharedLog;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The picocli command {@code cluster}, with which operators inspect, change, back up and restore a cluster. It works
 * with any application's state machine.
 */
@Command(
        name = "cluster",
        description = "Administers a cluster.",
        mixinStandardHelpOptions = true,
        versionProvider = ManifestVersionProvider.class,
        subcommands = {
            MembershipCommands.Status.class,
            MembershipCommands.Watch.class,
            MembershipCommands.Members.class,
            GroupAdminCommands.Groups.class,
            GroupAdminCommands.Balance.class,
            GroupAdminCommands.Restart.class,
            ReplicaPlacementCommands.Show.class,
            ReplicaPlacementCommands.Move.class,
            ReplicaPlacementCommands.Cancel.class,
            ReplicaPlacementCommands.Drain.class,
            ReplicaPlacementCommands.Pause.class,
            ReplicaPlacementCommands.Resume.class,
            GroupLifecycleCommands.Create.class,
            GroupLifecycleCommands.Delete.class,
            GroupLifecycleCommands.Repair.class,
            RecoverGroupCommand.class,
            GroupLifecycleCommands.Restore.class,
            CanStopCommand.class,
            MembershipCommands.Add.class,
            MembershipCommands.Replace.class,
            MembershipCommands.Remove.class,
            MembershipCommands.Promote.class,
            MembershipCommands.Demote.class,
            MembershipCommands.Transfer.class,
            MembershipCommands.Snapshot.class,
            VerifyCommand.class,
            CheckBackupCommand.class,
            EffectsCommand.class,
            RequireVersionCommand.class
        },
        synopsisSubcommandLabel = "COMMAND")
public final class ClusterCommand implements Runnable {

    private CommandSpec spec = CommandSpec.create();

    /** Creates the command with all its subcommands. */
    public ClusterCommand() {}

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }

    /** Receives the model from picocli, and groups the subcommands in its help. */
    @Spec
    void setSpec(CommandSpec command) {
        spec = new GroupedCommandList()
                .group("Monitoring", "status", "watch", "members", "groups", "effects", "verify")
                .group("Maintenance and upgrades", "can-stop", "transfer", "snapshot", "require")
                .group("Membership", "add", "replace", "remove", "promote", "demote")
                .group(
                        "Backup and recovery",
                        "backup",
                        "check-backup",
                        "restore",
                        "restore-groups",
                        "recover",
                        "recover-group")
                .group("Groups on hosts", "create", "delete", "restart", "repair")
                .group(
                        "Replica placement on hosts",
                        "placement",
                        "balance",
                        "drain",
                        "move",
                        "cancel-move",
                        "pause-moves",
                        "resume-moves")
                .applyTo(command);
    }

    @Command(
            name = "backup",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} monday.backup --at 10.0.0.1:7000",
            description = {
                "Backs up a running cluster or a stopped member.",
                "",
                "A backup of a running cluster contains all acknowledged writes, and does not block"
                        + " commands. A backup of hosts contains all groups by default.",
            },
            mixinStandardHelpOptions = true,
            versionProvider = ManifestVersionProvider.class,
            preprocessor = OptionsFromEnvironment.class,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:the backup is complete",
                "1:no file was written, or the stream is incomplete",
                "2:invalid arguments"
            })
    int backup(
            @Parameters(
                            paramLabel = "FILE",
                            description = "The backup: a new file, a named pipe, or - for the standard output.")
                    Path file,
            @ArgGroup(multiplicity = "1") Origin origin,
            @Mixin BackupOptions options) {
        return CliSubcommandBody.run(spec, () -> {
            new BackupFileWriter(spec, out -> origin.backup(out, options)).write(file, origin.directories.isEmpty());
            return ExitCode.OK;
        });
    }

    /**
     * The options that select the source of a backup: a running cluster, or the data directories of stopped members.
     */
    static final class Origin {
        @Option(
                names = "--at",
                paramLabel = "HOST:PORT",
                split = "\\s*,\\s*",
                splitSynopsisLabel = ",",
                description = "The Raft addresses of running members, which are tried in order.")
        private List<String> addresses = List.of();

        @Option(
                names = "--from",
                paramLabel = "DIR",
                description =
                        "The data directory of a stopped member. For hosts, repeat it: each group comes from its best replica.")
        private List<Path> directories = List.of();

        void backup(OutputStream out, BackupOptions options) throws IOException, StartException, StorageException {
            Path directory = directories.isEmpty() ? null : directories.get(0);
            if (directory == null) {
                backupRunning(out, options);
            } else if (directories.size() > 1) {
                backupStopped(new ArrayList<>(), out, options);
            } else if (ReadOnlySharedLog.isIn(new FileDisk(), directory)) {
                try (StoppedHost host = StoppedHost.open(directory)) {
                    if (options.without.isEmpty()) {
                        host.backup(out);
                    } else {
                        host.backup(options.keep(host.groups()), out);
                    }
                }
            } else {
                if (!options.without.isEmpty()) {
                    throw new CommandFailedException(
                            "--without is for hosts with many groups, and " + directory + " holds none");
                }
                try (StoppedMember member = StoppedMember.open(directory)) {
                    member.backup(out);
                }
            }
        }

        /**
         * Opens the data directories of all stopped hosts, and writes one backup from them. Each recursive call opens
         * one more directory in a try-with-resources block, so that all of them are closed afterward.
         */
        private void backupStopped(List<StoppedHost> open, OutputStream out, BackupOptions options)
                throws IOException, StartException, StorageException {
            if (open.size() == directories.size()) {
                StoppedHost.backup(open, options::wants, out);
                return;
            }
            try (StoppedHost next = StoppedHost.open(directories.get(open.size()))) {
                open.add(next);
                backupStopped(open, out, options);
            }
        }

        private void backupRunning(OutputStream out, BackupOptions options) throws IOException {
            try (ClusterClient client = options.client
                    .builder(addresses)
                    .requestTimeout(options.timeout)
                    .open()) {
                if (!options.without.isEmpty()) {
                    ClusterConnectionOptions.requireHosts(client, "--without");
                }
                try {
                    client.backup(out);
                } catch (IOException e) {
                    // The backup request above works only on standalone members. If the cluster consists of hosts, they
                    // have refused it before anything was written, so repeat the backup with a HostClient.
                    if (!ClusterConnectionOptions.areHosts(client) && !Phrase.IS_HOST.isIn(e.getMessage())) {
                        throw e;
                    }
                    backupHosts(out, options);
                }
            }
        }

        private void backupHosts(OutputStream out, BackupOptions options) throws IOException {
            try (HostClient hosts = options.client
                    .hostBuilder(addresses)
                    .requestTimeout(options.timeout)
                    .open()) {
                if (!options.without.isEmpty()) {
                    List<String> doubts = new ArrayList<>();
                    List<String> existing = GroupFilterOption.existing(hosts, doubts::add);
                    if (doubts.isEmpty()) {
                        // Called only for validation: it throws if a name given with --without matches no group.
                        options.keep(existing);
                    }
                }
                hosts.backupMatching(options::wants, out)
                        .forEach(warning ->
                                CliSubcommandBody.note(options.command, "warning: " + TerminalText.escape(warning)));
            }
        }
    }

    /** The options of {@code cluster backup}: the groups to leave out, the timeout and the client settings. */
    static final class BackupOptions {
        @Spec(Spec.Target.MIXEE)
        private CommandSpec command;

        @Option(
                names = "--without",
                paramLabel = "NAME",
                split = "\\s*,\\s*",
                splitSynopsisLabel = ",",
                description =
                        "On hosts: leaves out a group, a shard or a set of shards. A restore needs all shards of a set, or none.")
        private List<String> without = List.of();

        @Option(
                names = "--timeout",
                paramLabel = "DURATION",
                converter = DurationConverter.class,
                defaultValue = "10s",
                description =
                        "How long a member may take to respond, excluding its snapshot (default: ${DEFAULT-VALUE}).")
        private Duration timeout = Duration.ZERO;

        @Mixin
        private ClientOptions client;

        boolean wants(String group) {
            return without.stream().noneMatch(name -> GroupFilterOption.isMeant(group, name));
        }

        List<String> keep(List<String> groups) {
            List<String> kept = new ArrayList<>(groups);
            kept.removeAll(GroupFilterOption.matching(groups, without));
            if (kept.isEmpty()) {
                throw new CommandFailedException("--without leaves no group");
            }
            return kept;
        }
    }

    @Command(
            name = "restore",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} monday.backup --data-dir data",
            description = {
                "Creates a new cluster's first member from a backup.",
                "",
                "Start the member on the new data directory, without the old members' addresses. Then let"
                        + " the others join with empty directories.",
            },
            mixinStandardHelpOptions = true,
            versionProvider = ManifestVersionProvider.class,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {"0:the backup was restored", "1:the restore failed", "2:invalid arguments"})
    int restore(
            @Parameters(paramLabel = "FILE", description = BackupFileReader.DESCRIPTION) Path file,
            @Option(
                            names = {"--data-dir", "--data-directory"},
                            paramLabel = "DIR",
                            required = true,
                            description = "The member's data directory, missing or empty.")
                    Path directory,
            @Option(
                            names = "--without-groups",
                            description =
                                    "For hosts: leaves the groups to restore-groups, and refuses their requests until then.")
                    boolean withoutGroups,
            @Option(
                            names = "--rehearsal",
                            description =
                                    "Tests a backup: the cluster runs no tasks and takes no scheduled backups until `cluster effects --release`.")
                    boolean rehearsal,
            @Mixin ResumePublishingOptions options) {
        return CliSubcommandBody.run(spec, () -> {
            if (rehearsal && options.publishes()) {
                throw new IllegalArgumentException(
                        "--rehearsal: must not be given with --publish, because a rehearsal publishes no events");
            }
            if (withoutGroups && (options.publishes() || options.revisions() == StoreRevisions.SMALL)) {
                throw new IllegalArgumentException(
                        "--without-groups: give --publish and --small-revisions to restore-groups instead");
            }
            LastSurvivingEventPrinter events =
                    new LastSurvivingEventPrinter(spec.commandLine().getOut(), options.publishes());
            FailedRestoreCleanup undo = new FailedRestoreCleanup(directory);
            boolean runsTasks = false;
            BackupFileReader in = new BackupFileReader(file);
            try (in) {
                if (withoutGroups) {
                    if (!in.isOfHosts()) {
                        throw new CommandFailedException(
                                "--without-groups: " + in.name() + " is not a backup of hosts");
                    }
                    if (rehearsal) {
                        StoppedHost.rehearseWithoutGroups(directory, in);
                    } else {
                        StoppedHost.restoreWithoutGroups(directory, in);
                    }
                } else if (in.isOfHosts()) {
                    StoppedHost.Source backup = StoppedHost.Source.host(in).onLastEvent(events);
                    backup = rehearsal ? backup.rehearsal() : backup;
                    StoppedHost.restore(
                            directory, options.revisions(), options.publishes() ? backup.publishing() : backup);
                    runsTasks = options.publishes() && events.hasPrinted();
                } else {
                    StoppedMember.restore(in, directory, options.revisions());
                    try (StoppedMember restored = StoppedMember.open(directory)) {
                        restored.lastEvent().ifPresent(events);
                        if (options.publishes()) {
                            restored.releasePublishers();
                        } else if (rehearsal) {
                            restored.beginRehearsal();
                        }
                    }
                }
            } catch (IOException | StartException | StorageException e) {
                if (in.isStreamCutShort()) {
                    undo.run();
                }
                throw in.failure(e);
            }
            if (rehearsal) {
                spec.commandLine()
                        .getOut()
                        .println(
                                "this cluster is a rehearsal: it runs no tasks and takes no scheduled backups until `cluster effects --release`");
            } else if (runsTasks) {
                spec.commandLine()
                        .getOut()
                        .println(
                                "warning: with --publish, the tasks of any restored entities run as soon as the host starts,"
                                        + " and may repeat payments or other external calls. Only a running host can count them;"
                                        + " to see their number first, restore without --publish, and run `cluster effects`");
            }
            spec.commandLine()
                    .getOut()
                    .println("done: start the member in " + directory + ", then let others join it"
                            + (withoutGroups ? ", and run `cluster restore-groups`" : ""));
            return ExitCode.OK;
        });
    }

    @Command(
            name = "recover",
            description = {
                "Starts a new cluster from one member after a majority is permanently lost.",
                "",
                "Stop all members, and compare the survivors: this command prints a member's last entry, and"
                        + " changes nothing until you confirm. Copy the directory first, because it may hold the only"
                        + " copy of acknowledged writes.",
            },
            mixinStandardHelpOptions = true,
            versionProvider = ManifestVersionProvider.class,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:the member now forms a new cluster",
                "1:the recovery was cancelled or did not complete",
                "2:invalid arguments",
            })
    int recover(
            @Parameters(paramLabel = "DIR", description = "The member's data directory.") Path directory,
            @Option(names = "--yes", description = "Skips the confirmation. Required without a terminal.") boolean yes,
            @Mixin ResumePublishingOptions options) {
        return CliSubcommandBody.run(spec, () -> {
            beginWith(directory, yes, options);
            return ExitCode.OK;
        });
    }

    private void beginWith(Path directory, boolean yes, ResumePublishingOptions options)
            throws StartException, StorageException {
        PrintWriter out = spec.commandLine().getOut();
        try (StoppedMember survivor = StoppedMember.open(directory)) {
            String members =
                    survivor.members().stream().map(Long::toUnsignedString).collect(Collectors.joining(", "));
            out.printf("member %s, last at %s%n", Long.toUnsignedString(survivor.id()), survivor.address());
            out.printf("members of its cluster: %s%n", members);
            out.printf(
                    "its last entry: term %s, index %s%n",
                    Long.toUnsignedString(survivor.last().term()),
                    survivor.last().index());
            survivor.lastEvent().ifPresent(new LastSurvivingEventPrinter(out, options.publishes()));
            out.println("""

                    Take the survivor whose last entry has the highest term and, with equal terms, the highest index.
                    Every entry in its log becomes committed, even if it was never acknowledged. Acknowledged
                    writes that are not in this log are lost. The other members cannot join the new cluster with
                    their data: move their directories aside, and let them join with empty ones.
                    """);
            ConfirmationPrompt.require(
                    "This member permanently leaves its cluster and starts a new one.", directory, yes);
            survivor.beginNewCluster(options.revisions());
            if (options.publishes()) {
                survivor.releasePublishers();
            }
            out.println("done: start the member as usual, then let others join it");
        }
    }
}
