package dev.coracle.commands;

import dev.coracle.StartException;
import dev.coracle.StoppedMember;
import dev.coracle.node.StorageException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The subcommand {@code cluster recover}. */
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
final class RecoverCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "DIR", description = "The member's data directory.")
    private Path directory = Path.of("");

    @Option(names = "--yes", description = "Skips the confirmation. Required without a terminal.")
    private boolean yes;

    @Mixin
    private ResumePublishingOptions options;

    @Override
    public Integer call() {
        return CliSubcommandBody.run(spec, () -> {
            beginNewCluster();
            return ExitCode.OK;
        });
    }

    private void beginNewCluster() throws StartException, StorageException {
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
