package dev.coracle.commands;

import dev.coracle.BackupSummary;
import dev.coracle.node.text.TerminalText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code cluster check-backup} command. */
@Command(
        name = "check-backup",
        description = "Checks that a backup is complete and undamaged, without restoring it.",
        mixinStandardHelpOptions = true,
        versionProvider = ManifestVersionProvider.class,
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:the backup is intact",
            "1:the backup is unreadable, incomplete or damaged",
            "2:invalid arguments"
        })
final class CheckBackupCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "FILE", description = BackupFileReader.DESCRIPTION)
    private Path file = Path.of("");

    @Override
    public Integer call() {
        return CliSubcommandBody.run(spec, () -> {
            BackupFileReader in = new BackupFileReader(file);
            try (in) {
                BackupSummary backup = BackupSummary.check(in);
                spec.commandLine()
                        .getOut()
                        .println(TerminalText.escape(in.name() + ": intact backup of the cluster \""
                                + backup.clusterName() + "\", taken at " + backup.time()
                                + (backup.groups().isEmpty()
                                        ? ""
                                        : "; groups: " + backup.groups().size())));
                return ExitCode.OK;
            } catch (IOException e) {
                throw new CommandFailedException(TerminalText.escape(in.name() + ": " + e.getMessage()));
            }
        });
    }
}
