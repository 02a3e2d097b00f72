package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.lab.torture.ClusterTortureRun.NotHereException;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.IOException;
import java.util.List;

/**
 * One run of the torture test. The system under test is either the example key-value server (memstore) or Coracle's
 * lock store.
 */
interface TortureRun {
    /**
     * Runs the test, and returns the results of its checks.
     *
     * @throws NotHereException if an explicitly requested fault is not available on this machine
     */
    List<Check> run() throws IOException, ShellException, InterruptedException, NotHereException;

    /** Kills all child processes. Used when this process is exiting and has no time for an orderly cleanup. */
    void kill();
}
