package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.Verification;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.node.text.TerminalText;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code cluster verify} command, which compares digests of the members' states at the same log index. */
@Command(
        name = "verify",
        description = "Checks that the members' states are equal, without stopping them.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {"0:all members agree", "1:a member differs or cannot be compared", "2:invalid arguments"})
final class VerifyCommand extends MembershipCommands.Operation {
    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            defaultValue = "10m",
            description =
                    "How long the members may take to write their states, for each group (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    @Mixin
    private GroupFilterOption groups;

    @Override
    int run(ClusterClient client, PrintWriter out) throws IOException {
        if (timeout.toSeconds() < 1) {
            throw new IllegalArgumentException("--timeout: " + timeout.toMillis() + "ms must be at least 1s");
        }
        if (groups.appliesTo(client)) {
            return groups.forAll(cluster, 0, out, (hosts, chosen) -> {
                GroupVerifications verifications = new GroupVerifications(hosts, chosen, timeout);
                return group -> {
                    Verification result = verifications.await(group);
                    // Print the digests only for groups with a problem. Otherwise, the output for hundreds of
                    // consistent groups would hide the one group whose replicas differ.
                    boolean brief = result.problems().isEmpty();
                    return report(result, brief, line -> out.println(group + ": " + TerminalText.escape(line)));
                };
            });
        }
        return report(ClusterConnectionOptions.await(client.verify(timeout)), false, out::println) ? 0 : 1;
    }

    /** Prints the result of a verification and returns whether all members agree. */
    private static boolean report(Verification result, boolean brief, Consumer<String> out) {
        if (!brief) {
            result.digests().forEach((id, digest) -> out.accept(ClusterStatusFormatter.name(id) + "  " + digest));
        }
        if (!result.problems().isEmpty()) {
            result.problems().forEach(out);
            if (result.pinningChecked() && !result.differing().isEmpty()) {
                out.accept("commands were applied meanwhile: if the members agree when idle, the state is not pinned");
            }
            return false;
        }
        out.accept("all members agree at index " + result.index());
        if (!brief && !result.pinningChecked() && result.digests().size() > 1) {
            out.accept("no command was applied meanwhile: repeat under load to check that snapshots are pinned");
        }
        return true;
    }
}
