package dev.coracle.server;

import picocli.CommandLine;

/** Runs the command {@code memstore} alone, for the processes of tests. */
public final class MemstoreMain {
    private MemstoreMain() {}

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new MemstoreCommand()).execute(arguments));
    }
}
