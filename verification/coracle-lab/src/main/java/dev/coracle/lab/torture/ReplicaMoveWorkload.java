package dev.coracle.lab.torture;

import dev.coracle.HostClient;
import dev.coracle.PlacementStatus;
import dev.coracle.Verification;
import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A simulated operator who repeatedly asks the hosts to move a replica. The hosts then move other replicas to
 * rebalance.
 */
final class ReplicaMoveWorkload {
    static final int REPLICAS = 3;

    private static final int PAUSE_MILLIS = 500;
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final HostClient hosts;
    private final Random random;
    private final AtomicInteger begun = new AtomicInteger();
    private final Thread thread = new Thread(this::run, "torture-moves");

    /** Starts a thread that repeatedly requests replica moves. */
    ReplicaMoveWorkload(HostClient hosts, long seed) {
        this.hosts = hosts;
        random = new Random(seed);
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(PAUSE_MILLIS);
                moveAny();
            }
        } catch (InterruptedException stopped) {
            // stop() has interrupted this thread, so request no more moves.
        }
    }

    private void moveAny() throws InterruptedException {
        try {
            PlacementStatus status = hosts.placement().get();
            PlacementStatus.Group group = any(assigned(status));
            List<Long> others = status.hosts().stream()
                    .map(PlacementStatus.Host::id)
                    .filter(id -> !group.hosts().contains(id))
                    .toList();
            if (!others.isEmpty()) {
                hosts.move(group.name(), any(group.hosts()), any(others)).get();
                begun.incrementAndGet();
            }
        } catch (ExecutionException refused) {
            // Ignore the failure. A request may fail while the test injects faults.
        }
    }

    private static List<PlacementStatus.Group> assigned(PlacementStatus status) {
        return status.groups().stream().filter(group -> group.replicas() > 0).toList();
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void stop() {
        thread.interrupt();
    }

    /**
     * Stops requesting replica moves, and waits until no move is in progress or planned. Then checks that the replicas
     * are spread evenly over the hosts, and that the replicas of each group have the same state.
     */
    List<Check> end() throws IOException, ShellException, InterruptedException {
        stop();
        thread.join();
        ProcessPoller.until(
                PATIENCE,
                () -> hosts.placement()
                        .handle((status, failure) -> failure == null && status.isSettled())
                        .join());
        List<String> problems = new ArrayList<>();
        try {
            PlacementStatus status = hosts.placement().get();
            IntSummaryStatistics shares = status.hosts().stream()
                    .mapToInt(PlacementStatus.Host::replicas)
                    .summaryStatistics();
            if (!status.isSettled() || shares.getMax() - shares.getMin() > 1) {
                problems.add(status.toString());
            }
            problems.addAll(differences(hosts));
        } catch (ExecutionException e) {
            problems.add(String.valueOf(e.getMessage()));
        }
        return List.of(Check.of("the moved replicas are even and equal", begun.get(), "moves on request", problems));
    }

    /**
     * Checks that each group with a fixed replica count has {@link #REPLICAS} replicas, all with the same state.
     * Returns a description of each problem found.
     */
    static List<String> differences(HostClient hosts) throws InterruptedException {
        List<String> problems = new ArrayList<>();
        try {
            for (PlacementStatus.Group group : assigned(hosts.placement().get())) {
                Verification result = hosts.verify(group.name(), PATIENCE).get();
                if (!result.problems().isEmpty() || result.digests().size() != REPLICAS) {
                    problems.add(group.name() + ": " + result);
                }
            }
        } catch (ExecutionException e) {
            problems.add(String.valueOf(e.getMessage()));
        }
        return problems;
    }
}
