package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A torture run against the store. It starts, kills and pauses members and lock holders, and then checks their reports.
 *
 * <p>The clients take a lock, compete in an election and watch all keys. Each round kills or pauses a holder between
 * its call of {@code isValid()} and its write to a resource that checks fencing tokens. Every second round also kills
 * or pauses members. The run checks that:
 *
 * <ul>
 *   <li>no two holds are valid at the same time by the machine's monotonic clock, and fencing tokens increase;
 *   <li>the late write after a long pause reaches the resource and is refused;
 *   <li>with leases of 2 s, a killed holder's lock is free within 10 s of the kill or of the members' return;
 *   <li>watches have no gaps or duplicates;
 *   <li>the histories of a map and a counter are linearizable.
 * </ul>
 *
 * <p>Each member has a heap of 128 MiB, and the run fails if a member exhausts its heap. A load of 2,000 waiters and
 * 5,000 watches must survive the faults. Some etcd clients request large responses and never read them, which must not
 * block any other client. At the end, the store is filled until it refuses to grow, a member receives it as a snapshot,
 * and the store is emptied.
 */
final class StoreTortureRun implements TortureRun {
    private static final Duration CALM_TIMEOUT = Duration.ofMinutes(1);

    /** The number of times that the heavily contended lock must change hands after the last fault. */
    private static final int CALM_HANDOVERS = 50;

    private final ClusterTortureRun.Options options;
    private final Consumer<String> out;
    private final StoreProcessManager processes;
    private final LockReportCollector evidence = new LockReportCollector();

    StoreTortureRun(ClusterTortureRun.Options options, Consumer<String> out) {
        this.options = options;
        this.out = out;
        processes = new StoreProcessManager(options);
    }

    @Override
    public List<Check> run() throws IOException, ShellException, InterruptedException {
        try {
            out.accept("Starting " + options.nodes() + " members of a store, and holders with leases of "
                    + ClusterTortureRun.text(LockHolderProgram.LEASE) + ", in " + options.folder());
            StoreProcessManager.Addresses addresses = processes.start(evidence);
            List<Check> checks = new ArrayList<>();
            try (Store store = Store.connect(addresses.raft());
                    StalledClientWorkload readers = new StalledClientWorkload(addresses.etcd())) {
                readers.start(store);
                checks.addAll(injectFaults(addresses.raft()));
                checks.add(readers.othersAreServed());
                out.accept("Filling the store");
                checks.add(new StoreMemoryLimitCheck(processes, store, options.seed()).run());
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
        try (MapAndCounterWorkload clients = new MapAndCounterWorkload()) {
            clients.start(addresses, options.seed());
            List<Check> checks = new ArrayList<>();
            try (LockAndWatchWorkload crowd = new LockAndWatchWorkload(addresses, evidence.holds)) {
                crowd.start();
                out.accept(
                        "Injecting faults for " + ClusterTortureRun.text(options.time()) + ", seed " + options.seed());
                boolean gotTurns = new StoreFaultInjector(processes, evidence, options.seed(), out).run(options.time());
                checks.add(new Check(
                        "waiting holders get their turn", gotTurns, gotTurns ? "in every round" : "one did not"));
                long expected = crowd.handovers() + CALM_HANDOVERS;
                checks.add(crowd.outlastsTheFaults(processes.await(CALM_TIMEOUT, () -> crowd.handovers() >= expected)));
            }

            long revision = clients.stop();
            processes.await(
                    CALM_TIMEOUT, () -> evidence.watchers.behind(revision).isEmpty());
            processes.holders.forEach(ChildProcess::kill);
            processes.holders.forEach(ChildProcess::awaitReports);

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
