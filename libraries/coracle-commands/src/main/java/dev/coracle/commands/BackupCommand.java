package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.TerminalText;
import dev.coracle.wal.shared.ReadOnlySharedLog;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The subcommand {@code cluster backup}. */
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
final class BackupCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(
            paramLabel = "FILE",
            description = "The backup: a new file, a named pipe, or - for the standard output.")
    private Path file = Path.of("");

    @ArgGroup(multiplicity = "1")
    private Origin origin = new Origin();

    @Mixin
    private BackupOptions options;

    @Override
    public Integer call() {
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
                    if (!ClusterConnectionOptions.areHosts(client)
                            && PhraseMatcher.ofRefusedCall(e.getMessage()) != Reason.IS_HOST) {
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
}
