package dev.coracle.commands;

import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import java.io.IOException;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** The code that a CLI command executes. */
@FunctionalInterface
interface CliSubcommandBody {
    /** Runs the command and returns its exit status. */
    int run() throws IOException, StartException, StorageException;

    /**
     * Runs the body of a command-line command and returns its exit status. Errors are handled here, so that they look
     * the same in every application that embeds the command. A failure prints one line to standard error and returns
     * status 1. An {@code IllegalArgumentException} is reported as a picocli usage error.
     */
    static int run(CommandSpec command, CliSubcommandBody work) {
        try {
            return work.run();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command.commandLine(), String.valueOf(e.getMessage()), e);
        } catch (CommandFailedException | IOException | StartException | StorageException e) {
            note(command, String.valueOf(e.getMessage()));
            return ExitCode.SOFTWARE;
        }
    }

    /** Prints a message to standard error, prefixed with the program's name. */
    static void note(CommandSpec command, String text) {
        command.commandLine().getErr().println(command.root().name() + ": " + text);
    }
}
