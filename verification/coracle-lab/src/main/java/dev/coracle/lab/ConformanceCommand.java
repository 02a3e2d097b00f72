package dev.coracle.lab;

import dev.coracle.lab.script.Conformance;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code conformance} command, which runs test scripts in the format of etcd's Raft library against Coracle's Raft
 * core.
 */
@Command(
        name = "conformance",
        description = "Runs the test scripts of etcd's raft against the core.",
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            Conformance.ALL_PASSED + ":every script passed",
            Conformance.SOME_FAILED + ":a script failed",
            Conformance.NOTHING_TO_RUN + ":a path could not be read, or there was no script",
        })
final class ConformanceCommand implements Callable<Integer> {
    @Parameters(paramLabel = "PATH", arity = "1..*", description = "A script, or a directory of *.txt scripts.")
    private List<Path> paths;

    @Override
    public Integer call() {
        return Conformance.run(paths, System.out);
    }
}
