package dev.coracle.race;

import picocli.CommandLine;

/** Plans for tests, made as a user makes them. */
final class Plans {
    private Plans() {}

    static BenchmarkPlan of(String arguments) {
        CommandLine command = BenchmarkCommand.commandLine();
        command.parseArgs(arguments.isEmpty() ? new String[0] : arguments.split(" ", -1));
        return command.<BenchmarkCommand>getCommand().plan();
    }
}
