package dev.coracle.server;

import picocli.CommandLine;

/** Runs the command {@code store} alone, for the processes of tests. */
public final class StoreMain {
    private StoreMain() {}

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new StoreCommand(levels -> {})).execute(arguments));
    }
}
