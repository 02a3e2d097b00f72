package dev.coracle.cli.torture;

import dev.coracle.cli.torture.Shell.ShellException;
import dev.coracle.cli.torture.Torture.Check;
import dev.coracle.cli.torture.Torture.NotHereException;
import java.io.IOException;
import java.util.List;

/** One torture, of memstores or of the store. */
interface Run {
    /**
     * Runs, and returns what was checked.
     *
     * @throws NotHereException if a fault that was asked for by name cannot be had here
     */
    List<Check> run() throws IOException, ShellException, InterruptedException, NotHereException;

    /** Kills what runs; for the end of a process that has no time for more. */
    void kill();
}
