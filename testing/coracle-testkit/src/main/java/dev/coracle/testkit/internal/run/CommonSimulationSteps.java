package dev.coracle.testkit.internal.run;

import dev.coracle.ClusterClient;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.history.CheckResult;
import dev.coracle.testkit.history.History;
import dev.coracle.testkit.history.HistoryPicture;
import dev.coracle.testkit.history.LinearizabilityChecker;
import dev.coracle.testkit.history.Model;
import dev.coracle.testkit.history.Operation;
import dev.coracle.testkit.history.Outcome;
import dev.coracle.testkit.history.Verdict;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The steps that every kind of {@link SeededSimulationRun} needs: starting the cluster, waiting for the cluster to recover after
 * the faults, and making the checks at the end of the run.
 */
public final class CommonSimulationSteps {
    /**
     * How much simulated time passes between two polls while a run waits for something, such as the cluster's recovery.
     */
    public static final Duration STEP = Duration.ofMillis(200);

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;

    /** Adds {@code count} hosts, and starts a member on each. */
    public CommonSimulationSteps(SimulatedDeployment<?, ?> cluster, int count, SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        for (int i = 0; i < count; i++) {
            processes.host(processes.addHost()).setUsualSnapshotTime(SimulationTimeouts.ELECTION_NANOS / 2);
        }
        // Choose how the cluster forms. Either one member creates it and the others join (listed == 1), or every member
        // starts with the full member list (listed == count).
        int listed = random.nextInt(3) == 0 ? 1 : count;
        operator = new SimulatedOperator(cluster, listed);
        for (int i = 0; i < count; i++) {
            if (i >= listed) {
                operator.onHostAdded();
            }
            operator.start(i);
        }
    }

    public SimulatedOperator operator() {
        return operator;
    }

    /**
     * Starts a new process with a {@link ClusterClient}, the client that Coracle's command-line tool uses to administer
     * a cluster.
     */
    public RemoteClient<ClusterClient> openConsole() {
        return new RemoteClient<>(
                processes.bootClient(),
                world -> FrameworkAccess.get()
                        .open(
                                ClusterClient.builder()
                                        .addresses(processes.addresses())
                                        .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT),
                                world),
                (process, client) -> cluster.calls().run(process, "ClusterClient.close/0", client::close));
    }

    /**
     * Lets the simulated operator repair the cluster until the cluster is healthy. Fails the run if the cluster is
     * still unhealthy at the simulated time {@code untilNanos}.
     */
    public void recover(long untilNanos) {
        do {
            if (processes.time().toNanos() >= untilNanos) {
                throw new Violation(
                        Invariant.RECOVERY,
                        "the cluster does not recover: " + cluster + "\n" + cluster.leaderStatus(),
                        null);
            }
            operator.repair();
        } while (!processes.runUntil(operator::isHealthy, STEP));
    }

    /**
     * Lets simulated time pass until every API call that the run has made has ended. Fails the run if a call is still
     * pending at the simulated time {@code untilNanos}.
     */
    public void awaitCalls(long untilNanos) {
        while (!cluster.calls().pending().isEmpty()) {
            require(
                    Invariant.EVERY_REQUEST_ENDS,
                    processes.time().toNanos() < untilNanos,
                    "calls do not end: " + cluster.calls().pending());
            processes.run(STEP);
        }
    }

    public void compareStates() {
        groups().forEach(this::compareStates);
    }

    private List<RaftGroupTracker<?, ?>> groups() {
        return Stream.<RaftGroupTracker<?, ?>>concat(Stream.of(cluster), cluster.hostedGroups().stream())
                .toList();
    }

    private void compareStates(RaftGroupTracker<?, ?> group) {
        for (int host = 0; host < processes.hosts(); host++) {
            var machine = group.machine(host);
            if (group.member(host) != null && machine != null) {
                machine.compareState();
            }
        }
        Violation differing = group.machineChecker().violation();
        if (differing != null) {
            throw differing;
        }
    }

    public SeedReport report(long seed, Map<Fault, Integer> faults, List<History<?, ?>> histories) {
        int operations = 0;
        int done = 0;
        for (History<?, ?> history : histories) {
            for (Operation<?, ?> operation : history.operations()) {
                operations++;
                done += operation.outcome() == Outcome.OK ? 1 : 0;
            }
        }
        return report(seed, faults, operations, done);
    }

    /** Builds the report for a run whose clients record no history of operations. */
    public SeedReport report(long seed, Map<Fault, Integer> faults, int operations, int done) {
        return new SeedReport(
                seed,
                processes.network().trace(),
                processes.time(),
                processes.happened(),
                groups().stream().mapToInt(RaftGroupTracker::elections).sum(),
                faults,
                operations,
                done,
                groups().stream()
                        .mapToLong(group -> group.machineChecker().applied())
                        .sum(),
                groups().stream()
                        .mapToLong(group -> group.machineChecker().restored())
                        .sum(),
                processes.network().lost(),
                groups().stream()
                        .flatMap(group -> group.diskMachines().stream())
                        .map(DiskStateMachineFactory::counts)
                        .reduce(SeedReport.Checkpoints.NONE, SeedReport.Checkpoints::plus));
    }

    public static <I, O extends @Nullable Object> void requireLinearizable(
            Model<?, I, O> model, History<I, O> history) {
        CheckResult<I, O> result = LinearizabilityChecker.check(model, history);
        if (result.verdict() != Verdict.LINEARIZABLE) {
            throw new Violation(
                    Invariant.LINEARIZABILITY,
                    result.toString(),
                    null,
                    result.wrongPart().map(HistoryPicture::html).orElse(null));
        }
    }

    public static void require(Invariant invariant, boolean holds, String otherwise) {
        if (!holds) {
            throw new Violation(invariant, otherwise, null);
        }
    }
}
