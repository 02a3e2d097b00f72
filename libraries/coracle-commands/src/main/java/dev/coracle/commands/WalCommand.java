package dev.coracle.commands;

import dev.coracle.Inspector;
import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.wal.internal.tools.WalDump;
import dev.coracle.wal.internal.tools.WalLocation;
import dev.coracle.wal.internal.tools.WalRepair;
import dev.coracle.wal.internal.tools.WalVerdict;
import dev.coracle.wal.internal.tools.WalVerify;
import dev.coracle.wal.shared.ReadOnlySharedLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The picocli command {@code wal}, which dumps and verifies a write-ahead log and helps to deal with a damaged one. */
@Command(
        name = "wal",
        description = "Checks and repairs a write-ahead log of Coracle or etcd.",
        mixinStandardHelpOptions = true,
        versionProvider = ManifestVersionProvider.class,
        synopsisSubcommandLabel = "COMMAND")
public final class WalCommand implements Runnable {
    private final Disk disk = new FileDisk();

    @Spec
    private CommandSpec spec;

    /** Creates the command with all its subcommands. */
    public WalCommand() {}

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }

    @Command(
            name = "dump",
            description = {
                "Prints a log as etcd 3.4's read-only reader sees it.",
                "",
                "Lines: the snapshot (with SNAPDIR; the newest that can be read), metadata, hard state, error, number of"
                        + " entries; then index, term, type and data in hex of each entry.",
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:etcd finds no error",
                "1:etcd finds an error, which is printed",
                "2:no log, or invalid arguments"
            })
    int dump(
            @Parameters(paramLabel = "DIR", description = "A data directory or a log.") Path directory,
            @Parameters(
                            paramLabel = "SNAPDIR",
                            arity = "0..1",
                            description = "The snapshots; default: those of a data directory, none for a log.")
                    Path snapshots) {
        return CliSubcommandBody.run(spec, () -> {
            if (isHost(directory)) {
                throw new ParameterException(
                        spec.commandLine(),
                        directory + " is a host's directory, whose shared log etcd cannot read. Print a group's entries"
                                + " with: describe logs --group NAME " + directory);
            }
            Path log = directory;
            Path first = snapshots;
            Optional<WalLocation> found = WalLocation.find(disk, directory, snapshots);
            if (found.isPresent() && found.get().isDataDirectory()) {
                log = found.get().log();
                first = found.get().hasSnapshots() ? found.get().snapshots() : null;
            }
            return WalDump.print(disk, log, first, System.out, text -> CliSubcommandBody.note(spec, text))
                    .exitStatus();
        });
    }

    @Command(
            name = "verify",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} data",
            description = {
                "Checks whether a member would start with this log, and lists a host's damaged groups. The"
                        + " member may be running.",
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:intact, except possibly for a torn tail that was never acknowledged",
                "1:damaged (the log, or a snapshot), or unreadable",
                "2:no log in that directory, or invalid arguments",
            })
    int verify(
            @Parameters(paramLabel = "DIR", description = "A data directory or a log.") Path directory,
            @Parameters(
                            paramLabel = "SNAPDIR",
                            arity = "0..1",
                            description = "The snapshot directory; default: its usual location.")
                    Path snapshots) {
        WalVerify.Report report = check(directory, snapshots);
        report.lines().forEach(out()::println);
        return report.verdict().exitStatus();
    }

    @Command(
            name = "repair",
            description = {
                "Explains the remedies for a damaged log, or wipes the member.",
                "",
                "Lost entries cannot be repaired. Either put back an exact, current copy of the files, or use --wipe and"
                        + " let the member join again as a new member.",
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:there is nothing to repair, or everything was moved aside",
                "1:damaged; nothing was changed, or some files were not moved",
                "2:no log in that directory, or invalid arguments",
            })
    int repair(
            @Parameters(paramLabel = "DIR", description = "A data directory or a log.") Path directory,
            @Option(names = "--wipe", description = "Moves everything to DIR.wiped-N; nothing is deleted.")
                    boolean wipe,
            @Option(names = "--yes", description = "Skips the confirmation. Required without a terminal.") boolean yes,
            @Option(names = "--force", description = "Wipes even an intact or unreadable log.") boolean force) {
        return CliSubcommandBody.run(spec, () -> repairOrExplain(directory, wipe, yes, force));
    }

    private int repairOrExplain(Path directory, boolean wipe, boolean yes, boolean force)
            throws IOException, StorageException {
        WalVerify.Report report = check(directory, null);
        report.lines().forEach(out()::println);
        if (report.verdict() == WalVerdict.NO_LOG) {
            return report.verdict().exitStatus();
        }
        if (!wipe) {
            explain(directory, report);
            return report.verdict().exitStatus();
        }
        if (report.usable() && !force) {
            throw new CommandFailedException(
                    "nothing was changed: a member can start with this log, or it could not be read. Look at the"
                            + " lines above; --force moves it aside anyway");
        }
        ConfirmationPrompt.require(
                "This member loses its identity and all its data (moved aside, not deleted).", directory, yes);
        return wipe(directory);
    }

    /** Verifies a log, its snapshots and any checkpoint files, and returns the report. */
    private WalVerify.Report check(Path directory, @Nullable Path snapshots) {
        if (isHost(directory)) {
            if (snapshots != null) {
                throw new ParameterException(
                        spec.commandLine(), "SNAPDIR: " + directory + " is a host's directory, so leave it out");
            }
            return HostDataDirectoryVerifier.verify(disk, directory);
        }
        WalVerify.Report report = WalVerify.verify(disk, directory, snapshots);
        Optional<String> damage = report.usable()
                ? Inspector.findCheckpointDamage(snapshots == null ? directory.resolve("snap") : snapshots)
                : Optional.empty();
        if (damage.isEmpty()) {
            return report;
        }
        // Replace the report's last line, which is its overall verdict, with a verdict about the damaged checkpoint.
        List<String> lines =
                new ArrayList<>(report.lines().subList(0, report.lines().size() - 1));
        lines.add("damaged: " + damage.get());
        return new WalVerify.Report(WalVerdict.DAMAGED, false, lines);
    }

    private boolean isHost(Path directory) {
        try {
            return ReadOnlySharedLog.isIn(disk, directory);
        } catch (IOException e) {
            // Treat an unreadable directory as a standalone member's directory. Verifying it as such then reports the
            // read error.
            return false;
        }
    }

    private void explain(Path directory, WalVerify.Report report) {
        if (report.verdict() == WalVerdict.SOUND) {
            out().println("nothing to repair: start the member");
        } else if (report.usable()) {
            out().println("nothing to wipe: the member should start without the damaged file. Restore the file, or let"
                    + " the member take its next snapshot");
        } else {
            if (isHost(directory)) {
                out().println(
                                "\nA host starts as long as its journal and its root group are intact, and runs all groups"
                                        + " but the damaged ones. To get those back, treat the whole host as described below.");
            }
            out().println("""

                    The member must not start with this log: the damaged part may contain acknowledged writes.
                    There are two remedies.

                    1. Restore the damaged file (named above) from a copy of this member's own directory that is exact
                       and current: from a mirror, or from a disk that is readable. Do NOT use an older backup: it
                       lacks votes and entries that other members rely on. Then: WAL verify DIR

                    2. Wipe this member, and let it join again as a new one:
                       a. Make sure that the other members are a majority and have a leader.
                       b. Remove this member from the cluster, through one of the others.
                       c. WAL repair --wipe DIR    (moves everything aside, deletes nothing)
                       d. Start the member so that it joins: it gets a new id, and everything from the leader.

                    If too few members are left for a majority, stop: do not wipe anything. Copy all directories
                    first.""".replace("WAL", spec.qualifiedName()).replace("DIR", directory.toString()));
        }
    }

    private int wipe(Path directory) throws IOException, StorageException {
        WalLocation location = isHost(directory)
                ? ReadOnlySharedLog.locate(directory)
                : WalLocation.find(disk, directory, null)
                        .orElseThrow(() -> new CommandFailedException("nothing was changed: the log no longer exists"));
        Path target = WalRepair.wipe(disk, location);
        out().println("moved everything to " + target + ". Now let the member join its cluster again; delete that"
                + " directory once it has");
        out().println("the files of a part on another volume stay there, in a subdirectory NAME.wiped-N");
        return WalVerdict.SOUND.exitStatus();
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
