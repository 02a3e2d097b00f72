package dev.coracle.commands;

import dev.coracle.Inspector;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.commands.internal.TlsOptions;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The picocli command {@code describe}, which prints a node's log and metadata from disk, or the state that a running
 * node reports. The application's commands in the log are decoded.
 */
@Command(
        name = "describe",
        description = {
            "Shows a member's log, metadata or status.",
            "",
            "logs and metadata read the data directory of a Coracle, etcd or raftexample member. They"
                    + " change nothing and take no lock, so a running member's log may seem to have a torn tail."
                    + " This application's commands are decoded, and others are printed in hex.",
        },
        mixinStandardHelpOptions = true,
        versionProvider = ManifestVersionProvider.class,
        synopsisSubcommandLabel = "COMMAND")
public final class DescribeCommand implements Runnable {
    private final Inspector<?> inspector;

    @Spec
    private CommandSpec spec;

    /**
     * Creates the command with all its subcommands.
     *
     * @param inspector decodes and prints the application's commands
     */
    public DescribeCommand(Inspector<?> inspector) {
        this.inspector = inspector;
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }

    @Command(
            name = "logs",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} data --from 100 --to 120",
            description = "Prints the entries: index, type, data, term.",
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:all entries were printed",
                "1:the log is damaged or cannot be read; the preceding entries were printed",
                "2:no log in that directory, or invalid arguments",
            })
    int logs(
            @Parameters(paramLabel = "DIR", description = "A data directory or a log.") Path directory,
            @Option(names = "--raw", description = "Prints the stored bytes in hex.") boolean raw,
            @Option(names = "--json", description = "Prints one JSON object per line.") boolean json,
            @Option(names = "--from", paramLabel = "I", defaultValue = "1", description = "The first index to print.")
                    long from,
            @Option(names = "--to", paramLabel = "I", description = "The last index to print.") Long to,
            @Option(names = "--group", paramLabel = "NAME", description = "A group of a host; default: its root group.")
                    String group) {
        return inspectorOf(group)
                .logs(
                        directory,
                        new Inspector.Format(raw, json),
                        from,
                        to == null ? Long.MAX_VALUE : to,
                        spec.commandLine().getOut(),
                        note -> CliSubcommandBody.note(spec, note));
    }

    @Command(
            name = "metadata",
            description =
                    "Prints the hard state, the members, the newest snapshot and the last index, and a host's groups.",
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:no damage was found",
                "1:the log is damaged or cannot be read",
                "2:no log in that directory, or invalid arguments",
            })
    int metadata(
            @Parameters(paramLabel = "DIR", description = "A data directory or a log.") Path directory,
            @Option(names = "--raw", description = "Prints IDs without addresses.") boolean raw,
            @Option(names = "--json", description = "Prints a JSON object.") boolean json,
            @Option(names = "--group", paramLabel = "NAME", description = "A group of a host; default: its root group.")
                    String group) {
        return inspectorOf(group)
                .metadata(
                        directory,
                        new Inspector.Format(raw, json),
                        spec.commandLine().getOut(),
                        note -> CliSubcommandBody.note(spec, note));
    }

    private Inspector<?> inspectorOf(@Nullable String group) {
        return group == null ? inspector : inspector.group(group);
    }

    @Command(
            name = "node",
            description = {
                "Prints the status of a running Coracle or raftify member.",
                "",
                "For a Coracle cluster, cluster status shows more.",
            },
            mixinStandardHelpOptions = true,
            versionProvider = ManifestVersionProvider.class,
            preprocessor = OptionsFromEnvironment.class,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {"0:success", "1:the request failed", "2:invalid arguments"})
    int node(
            @Parameters(paramLabel = "HOST:PORT", description = "The member's Raft address.") String address,
            @Option(names = "--json", description = "Prints the JSON object that the member has sent.") boolean json,
            @Mixin TlsOptions tls) {
        return CliSubcommandBody.run(spec, () -> {
            String answer = NodeDebugStateFetcher.ask(address, tls.credentials());
            spec.commandLine().getOut().println(json ? answer : NodeDebugStateFetcher.text(answer));
            return ExitCode.OK;
        });
    }
}
