package dev.coracle.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The top-level {@code coracle} command, which only dispatches to its subcommands. */
@Command(
        name = "coracle",
        header = {
            "Coracle is a Java library that keeps your application's state consistent and",
            "durable across several instances, without a database or a coordination server.",
            "",
        },
        description = {
            "",
            "Try 'coracle store' for locks and keys, and 'coracle demo shards' for many",
            "groups on three hosts.",
            "",
        },
        mixinStandardHelpOptions = true,
        versionProvider = CoracleCommand.Version.class,
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "Environment:",
            "  CORACLE_LOG   what is logged to the standard error: a level (debug), or",
            "                levels of loggers (dev.coracle.node=debug,io.grpc=info)",
            "  CORACLE_...   options of memstore, store, and commands that ask members:",
            "                --data-dir is also CORACLE_DATA_DIR",
        })
final class CoracleCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }

    /** Provides the build's version from the jar's manifest. */
    static final class Version implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            String version = CoracleCommand.class.getPackage().getImplementationVersion();
            return new String[] {"coracle " + (version == null ? "(not from a jar)" : version)};
        }
    }
}
