package dev.coracle.race;

import picocli.CommandLine;

/** Plans for tests, made as a user makes them. */
final class Plans {
    private Plans() {}

    static Plan of(String arguments) {
        CommandLine command = RaceCommand.commandLine();
        command.parseArgs(arguments.isEmpty() ? new String[0] : arguments.split(" ", -1));
        return command.<RaceCommand>getCommand().plan();
    }
}
