package dev.coracle.testkit;

import dev.coracle.ClusterClient;
import dev.coracle.testkit.history.CheckResult;
import dev.coracle.testkit.history.History;
import dev.coracle.testkit.history.HistoryPicture;
import dev.coracle.testkit.history.LinearizabilityChecker;
import dev.coracle.testkit.history.Model;
import dev.coracle.testkit.history.Operation;
import dev.coracle.testkit.history.Outcome;
import dev.coracle.testkit.history.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** What every {@link SeedRun} does with its cluster: founding it, waiting for its recovery, and the last checks. */
final class Stage {
    /** How often the operator looks at a cluster that recovers. */
    static final Duration STEP = Duration.ofMillis(200);

    private final SimulatedCluster<?, ?> cluster;
    private final Operator operator;

    /** Adds so many hosts, and starts their members. */
    Stage(SimulatedCluster<?, ?> cluster, int count, SplittableRandom random) {
        this.cluster = cluster;
        for (int i = 0; i < count; i++) {
            cluster.host(cluster.addHost()).setUsualSnapshotTime(Nemesis.TIMEOUT_NANOS / 2);
        }
        // The members are listed, or one founds the cluster and the others join it.
        int listed = random.nextInt(3) == 0 ? 1 : count;
        operator = new Operator(cluster, listed);
        for (int i = 0; i < count; i++) {
            if (i >= listed) {
                operator.added();
            }
            operator.start(i);
        }
    }

    Operator operator() {
        return operator;
    }

    /** The client of the operator's command line. */
    RemoteClient<ClusterClient> openConsole() {
        return new RemoteClient<>(
                cluster.bootClient(),
                world -> ClusterClient.builder()
                        .addresses(cluster.addresses())
                        .requestTimeout(SimulatedCluster.REQUEST_TIMEOUT)
                        .open(world),
                (process, client) -> cluster.calls().run(process, "ClusterClient.close/0", client::close));
    }

    /** Until all is well, with an operator who starts what is down. */
    void recover(long untilNanos) {
        do {
            if (cluster.time().toNanos() >= untilNanos) {
                throw new Violation(
                        Invariant.RECOVERY,
                        "the cluster does not recover: " + cluster + "\n" + cluster.leaderStatus(),
                        null);
            }
            operator.repair();
        } while (!cluster.runUntil(operator::isWhole, STEP));
    }

    /** Lets time pass until all calls have ended. */
    void awaitCalls(long untilNanos) {
        while (!cluster.calls().pending().isEmpty()) {
            require(
                    Invariant.EVERY_REQUEST_ENDS,
                    cluster.time().toNanos() < untilNanos,
                    "calls do not end: " + cluster.calls().pending());
            cluster.run(STEP);
        }
    }

    void compareStates() {
        for (int host = 0; host < cluster.hosts(); host++) {
            var machine = cluster.machine(host);
            if (cluster.member(host) != null && machine != null) {
                machine.compareState();
            }
        }
        Violation differing = cluster.agreement().violation();
        if (differing != null) {
            throw differing;
        }
    }

    SeedReport report(long seed, Map<Fault, Integer> faults, List<History<?, ?>> histories) {
        int operations = 0;
        int done = 0;
        for (History<?, ?> history : histories) {
            for (Operation<?, ?> operation : history.operations()) {
                operations++;
                done += operation.outcome() == Outcome.OK ? 1 : 0;
            }
        }
        return new SeedReport(
                seed,
                cluster.trace(),
                cluster.time(),
                cluster.happened(),
                cluster.elections(),
                faults,
                operations,
                done,
                cluster.agreement().applied(),
                cluster.agreement().restored(),
                cluster.network().lost(),
                cluster.diskMachines().map(DiskMachines::counts).orElse(SeedReport.Checkpoints.NONE));
    }

    static <I, O extends @Nullable Object> void requireLinearizable(Model<?, I, O> model, History<I, O> history) {
        CheckResult<I, O> result = LinearizabilityChecker.check(model, history);
        if (result.verdict() != Verdict.LINEARIZABLE) {
            throw new Violation(
                    Invariant.LINEARIZABILITY,
                    result.toString(),
                    null,
                    result.wrongPart().map(HistoryPicture::html).orElse(null));
        }
    }

    static void require(Invariant invariant, boolean holds, String otherwise) {
        if (!holds) {
            throw new Violation(invariant, otherwise, null);
        }
    }
}
