package dev.coracle.cli.torture;

import dev.coracle.cli.torture.Shell.ShellException;
import dev.coracle.cli.torture.Torture.Check;
import dev.coracle.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A torture run against the store. It starts, kills and pauses members and lock holders, and then checks their reports.
 */
final class StoreTorture implements Run {
    private static final Duration CALM_TIMEOUT = Duration.ofMinutes(1);

    /** The number of times that the heavily contended lock must change hands after the last fault. */
    private static final int CALM_HANDOVERS = 50;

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
        try {
            out.accept("Starting " + options.nodes() + " members of a store, and holders with leases of "
                    + Torture.text(HolderProgram.LEASE) + ", in " + options.folder());
            StoreProcesses.Addresses addresses = processes.start(evidence);
            List<Check> checks = new ArrayList<>();
            try (Store store = Store.connect(addresses.raft());
                    StalledReaders readers = new StalledReaders(addresses.etcd())) {
                readers.start(store);
                checks.addAll(injectFaults(addresses.raft()));
                checks.add(readers.othersAreServed());
                out.accept("Filling the store");
                checks.add(new FullStore(processes, store, options.seed()).run());
            }
            out.accept("");
            checks.forEach(check -> out.accept(check.line()));
            out.accept("");
            return checks;
        } finally {
            kill();
        }
    }

    /**
     * Kills and pauses members and lock holders while the client workloads use the store. Stops the holders afterward.
     */
    private List<Check> injectFaults(List<String> addresses) throws IOException, ShellException, InterruptedException {
        try (StoreClients clients = new StoreClients()) {
            clients.start(addresses, options.seed());
            List<Check> checks = new ArrayList<>();
            try (Crowd crowd = new Crowd(addresses, evidence.holds)) {
                crowd.start();
                out.accept("Torturing them for " + Torture.text(options.time()) + ", seed " + options.seed());
                boolean gotTurns = new StoreNemesis(processes, evidence, options.seed(), out).run(options.time());
                checks.add(new Check(
                        "waiting holders get their turn", gotTurns, gotTurns ? "in every round" : "one did not"));
                long expected = crowd.handovers() + CALM_HANDOVERS;
                checks.add(crowd.outlastsTheFaults(processes.await(CALM_TIMEOUT, () -> crowd.handovers() >= expected)));
            }

            long revision = clients.stop();
            processes.await(
                    CALM_TIMEOUT, () -> evidence.watchers.behind(revision).isEmpty());
            processes.holders.forEach(Child::kill);
            processes.holders.forEach(Child::awaitReports);

            checks.addAll(List.of(
                    evidence.holds.neverTwo(),
                    evidence.holds.tokensRise(),
                    evidence.resources.lateWritesAreRefused(),
                    evidence.resources.acceptedWritesAreInOrder(),
                    evidence.holds.freeAfterDeaths(),
                    evidence.watchers.noGapOrRepetition(revision)));
            checks.addAll(clients.judge(options.folder(), out));
            return checks;
        }
    }

    @Override
    public void kill() {
        processes.kill();
    }
}
