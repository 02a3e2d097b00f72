package dev.coracle.commands;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.ClusterClient;
import dev.coracle.StopCheck;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.node.text.TerminalText;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code cluster can-stop} command, which checks whether a member or host can be stopped without any group losing
 * its majority.
 */
@Command(
        name = "can-stop",
        footer = "%nExample:%n  ${COMMAND-FULL-NAME} 2 --wait 5m --at 10.0.0.1:7000",
        description = "Checks whether a member or host can safely be stopped.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {"0:stopping is safe", "1:stopping is not safe; the reason is printed", "2:invalid arguments"})
final class CanStopCommand extends MembershipCommands.Operation {
    private static final int MAX_LINES = 20;
    private static final long PAUSE_MILLIS = 500;

    @Parameters(
            paramLabel = "ID",
            converter = MemberIdConverter.class,
            description = "The member's ID, as shown by cluster status.")
    private long id;

    @Option(names = "--new-volume", description = "Also checks that its data can safely be deleted.")
    private boolean newVolume;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "Waits up to this long until stopping is safe.")
    private Duration patience = Duration.ZERO;

    @Option(names = "--json", description = "Prints a JSON object.")
    private boolean json;

    @Override
    int run(ClusterClient client, PrintWriter out) {
        long beganNanos = System.nanoTime();
        BooleanSupplier again =
                () -> patience.compareTo(Duration.ofNanos(System.nanoTime() - beganNanos)) > 0 && pause();
        ClusterConnectionOptions.member(ask(client::members, again), id);
        StopCheck check;
        do {
            check = ask(() -> client.canStop(id), again);
        } while (!refusals(check).isEmpty() && again.getAsBoolean());
        List<String> refusals = refusals(check);
        if (json) {
            ObjectNode object = new ObjectMapper().createObjectNode().put("canStop", refusals.isEmpty());
            refusals.forEach(object.putArray("refusals")::add);
            check.remarks().forEach(object.putArray("remarks")::add);
            out.println(object);
        } else {
            out.println(ClusterStatusFormatter.name(id) + (refusals.isEmpty() ? " may" : " must not")
                    + (newVolume ? " get a new volume" : " stop") + " now");
            print(refusals, "", out);
            print(check.remarks(), "note: ", out);
        }
        return refusals.isEmpty() ? 0 : 1;
    }

    /**
     * Sends a request and returns its result, retrying after a failure for as long as {@code again} returns true.
     * Requests may fail while members restart.
     */
    static <T> T ask(Supplier<CompletableFuture<T>> request, BooleanSupplier again) {
        while (true) {
            try {
                return ClusterConnectionOptions.await(request.get());
            } catch (CommandFailedException e) {
                if (!again.getAsBoolean()) {
                    throw e;
                }
            }
        }
    }

    private List<String> refusals(StopCheck check) {
        return newVolume ? check.newVolumeRefusals() : check.restartRefusals();
    }

    private static void print(List<String> lines, String prefix, PrintWriter out) {
        lines.stream().limit(MAX_LINES).forEach(line -> out.println(prefix + TerminalText.escape(line)));
        if (lines.size() > MAX_LINES) {
            out.println(prefix + "and " + (lines.size() - MAX_LINES) + " more groups, which --json lists");
        }
    }

    private static boolean pause() {
        try {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
