package dev.coracle.cli;

import dev.coracle.commands.internal.GroupedCommandList;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The top-level {@code coracle} command, which only dispatches to its subcommands. */
@Command(
        name = "coracle",
        header = {
            "Coracle is a Raft library for Java, with the log, the network and the",
            "operator's tools included. It replicates your state, on the heap or in RocksDB,",
            "and keeps serving when a machine fails.",
            "",
        },
        description = {
            "",
            "Try 'coracle store' for locks and keys, and 'coracle demo shards' for many",
            "groups on three hosts.",
            "",
        },
        mixinStandardHelpOptions = true,
        modelTransformer = CoracleCommand.Headings.class,
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "Tests of Coracle itself, which need a checkout of the sources:",
            "  simulate, torture, conformance, bench core, race",
            "",
            "Environment:",
            "  CORACLE_LOG   the log level (debug), or levels per logger",
            "                (dev.coracle.node=debug,io.grpc=info)",
            "  CORACLE_...   options of memstore, store, and the client commands:",
            "                --data-dir is also CORACLE_DATA_DIR",
        })
final class CoracleCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }

    /** Groups the commands in the help. */
    static final class Headings implements CommandLine.IModelTransformer {
        @Override
        public CommandSpec transform(CommandSpec command) {
            return new GroupedCommandList()
                    .group("Operations", "cluster", "entities", "locks")
                    .group("Setup", "store", "tls", "generate-completion")
                    .group("Diagnostics", "describe", "wal", "bench")
                    .group("Demos and examples", "demo", "memstore", "raftexample")
                    .applyTo(command);
        }
    }

    /** Provides the build's version, release, commit and level. */
    static final class Version implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() throws IOException {
            Properties git = new Properties();
            try (InputStream in = CoracleCommand.class.getResourceAsStream("git.properties")) {
                if (in != null) {
                    git.load(in);
                }
            }
            String version = CoracleCommand.class.getPackage().getImplementationVersion();
            return new String[] {
                "coracle " + (version == null ? "(not from a jar)" : version) + " (release "
                        + CompatibilityVersion.RELEASE + ", commit "
                        + git.getProperty("git.commit.id.abbrev", "unknown") + ", level " + CompatibilityVersion.LEVEL
                        + ")"
            };
        }
    }
}
