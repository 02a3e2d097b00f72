package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.Verification;
import java.io.PrintWriter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code cluster verify}. */
@Command(
        name = "verify",
        description = "Compares the members' states at one index, and names those that differ. Stops nobody.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {"0:all members agree", "1:a member differs or cannot be compared", "2:wrong arguments"})
final class VerifyCommand extends ClusterOperations.Operation {
    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            defaultValue = "10m",
            description = "How long the members may take to write their states (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    @Override
    int run(ClusterClient client, PrintWriter out) {
        if (timeout.toSeconds() < 1) {
            throw new IllegalArgumentException("--timeout: " + timeout.toMillis() + "ms must be at least 1s");
        }
        RunningCluster.refuseHosts(client, "verify");
        Verification result = RunningCluster.await(client.verify(timeout));
        result.digests().forEach((id, digest) -> out.println(ClusterTable.name(id) + "  " + digest));
        if (!result.problems().isEmpty()) {
            result.problems().forEach(out::println);
            if (result.pinningChecked() && !result.differing().isEmpty()) {
                out.println("commands were applied meanwhile: if the members agree when idle, the state is not pinned");
            }
            return 1;
        }
        out.println("all members agree at index " + result.index());
        if (!result.pinningChecked() && result.digests().size() > 1) {
            out.println("no command was applied meanwhile: repeat under load to check that snapshots are pinned");
        }
        return 0;
    }
}
