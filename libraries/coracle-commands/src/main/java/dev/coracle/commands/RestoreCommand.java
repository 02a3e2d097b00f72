package dev.coracle.commands;

import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The subcommand {@code cluster restore}. */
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
final class RestoreCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "FILE", description = BackupFileReader.DESCRIPTION)
    private Path file = Path.of("");

    @Option(
            names = {"--data-dir", "--data-directory"},
            paramLabel = "DIR",
            required = true,
            description = "The member's data directory, missing or empty.")
    private Path directory = Path.of("");

    @Option(
            names = "--without-groups",
            description = "For hosts: leaves the groups to restore-groups, and refuses their requests until then.")
    private boolean withoutGroups;

    @Option(
            names = "--rehearsal",
            description =
                    "Tests a backup: the cluster runs no tasks and takes no scheduled backups until `cluster effects --release`.")
    private boolean rehearsal;

    @Mixin
    private ResumePublishingOptions options;

    @Override
    public Integer call() {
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
}
