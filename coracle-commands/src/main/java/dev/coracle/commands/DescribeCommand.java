package dev.coracle.commands;

import dev.coracle.Inspector;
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
            "Prints what a node has on disk, running or not: a node of Coracle, of etcd or of its raftexample.",
            "",
            "logs and metadata only read and take no lock, so that the log of a running node may seem to have a torn"
                    + " tail. The commands of this application are decoded; those of others are printed in hex.",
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
            description = "Prints the entries: index, type, data, term.",
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:all entries were printed",
                "1:the log is damaged or cannot be read; what stands before was printed",
                "2:no log in that directory, or wrong arguments",
            })
    int logs(
            @Parameters(paramLabel = "DIR", description = "A data directory or a log.") Path directory,
            @Option(names = "--raw", description = "Prints data in hex, as they are stored.") boolean raw,
            @Option(names = "--json", description = "Prints a JSON object a line.") boolean json,
            @Option(names = "--from", paramLabel = "I", defaultValue = "1", description = "The first index wanted.")
                    long from,
            @Option(names = "--to", paramLabel = "I", description = "The last index wanted.") Long to,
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
                    "Prints the hard state, the members, the newest snapshot and the last index; of a host, also its groups.",
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {
                "0:the log is sound as far as this sees",
                "1:the log is damaged or cannot be read",
                "2:no log in that directory, or wrong arguments",
            })
    int metadata(
            @Parameters(paramLabel = "DIR", description = "A data directory or a log.") Path directory,
            @Option(names = "--raw", description = "Prints ids without addresses.") boolean raw,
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
                "Prints what a running node says of itself, also one of raftify.",
                "",
                "For a cluster of Coracle, cluster status tells more.",
            },
            mixinStandardHelpOptions = true,
            versionProvider = ManifestVersionProvider.class,
            preprocessor = OptionsFromEnvironment.class,
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {"0:it has answered", "1:it has not: the text says why", "2:wrong arguments"})
    int node(
            @Parameters(paramLabel = "HOST:PORT", description = "The node's Raft address.") String address,
            @Option(names = "--json", description = "Prints the JSON object that the node has sent.") boolean json,
            @Mixin TlsOptions tls) {
        return CliSubcommandBody.run(spec, () -> {
            String answer = NodeDebugStateFetcher.ask(address, tls.credentials());
            spec.commandLine().getOut().println(json ? answer : NodeDebugStateFetcher.text(answer));
            return ExitCode.OK;
        });
    }
}
