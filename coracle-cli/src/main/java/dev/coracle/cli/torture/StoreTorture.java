package dev.coracle.cli.torture;

import dev.coracle.cli.torture.Shell.ShellException;
import dev.coracle.cli.torture.Torture.Check;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A run against the store: members and holders are started, killed and paused, and their reports are judged. */
final class StoreTorture implements Run {
    private static final Duration CALM_TIMEOUT = Duration.ofMinutes(1);

    private final Torture.Options options;
    private final Consumer<String> out;
    private final StoreProcesses processes;
    private final Evidence evidence = new Evidence();

    StoreTorture(Torture.Options options, Consumer<String> out) {
        this.options = options;
        this.out = out;
        processes = new StoreProcesses(options);
    }

    @Override
    public List<Check> run() throws IOException, ShellException, InterruptedException {
        try (StoreClients clients = new StoreClients()) {
            out.accept("Starting " + options.nodes() + " members of a store, and holders with leases of "
                    + Torture.text(HolderProgram.LEASE) + ", in " + options.folder());
            clients.start(processes.start(evidence), options.seed());
            out.accept("Torturing them for " + Torture.text(options.time()) + ", seed " + options.seed());
            boolean gotTurns = new StoreNemesis(processes, evidence, options.seed(), out).run(options.time());

            long revision = clients.stop();
            processes.await(
                    CALM_TIMEOUT, () -> evidence.watchers.behind(revision).isEmpty());
            processes.holders.forEach(Child::kill);
            processes.holders.forEach(Child::awaitReports);
            List<Check> checks = new ArrayList<>(List.of(
                    new Check("waiting holders get their turn", gotTurns, gotTurns ? "in every round" : "one did not"),
                    evidence.holds.neverTwo(),
                    evidence.holds.tokensRise(),
                    evidence.resources.lateWritesAreRefused(),
                    evidence.resources.acceptedWritesAreInOrder(),
                    evidence.holds.freeAfterDeaths(),
                    evidence.watchers.noGapOrRepetition(revision)));
            checks.addAll(clients.judge(options.folder(), out));
            out.accept("");
            checks.forEach(check -> out.accept(check.line()));
            out.accept("");
            return checks;
        } finally {
            kill();
        }
    }

    @Override
    public void kill() {
        processes.kill();
    }
}
