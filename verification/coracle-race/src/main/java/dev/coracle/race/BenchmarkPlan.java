package dev.coracle.race;

import java.util.ArrayList;
import java.util.List;

/**
 * The settings of a benchmark run: what it measures, and how often.
 *
 * @param contestants the systems under test, in order
 * @param callers the places where the callers run, each measured separately
 * @param requests the kinds of request, each measured separately
 * @param loads the concurrency levels or request rates, each measured separately
 * @param size the size of a request in bytes
 * @param seconds the duration of one measurement
 * @param warm the minimum number of warm-up requests before the first measurement
 * @param warmSeconds the warm-up durations, in ascending order. The measurements are repeated for each duration
 * @param rounds how often each system is started
 * @param turns how often each configuration is measured in a round
 * @param mode how the systems share the machine, and what is measured
 * @param processes whether each node and the client runs in its own process
 * @param aeronIdle the idle strategy of Aeron's threads
 */
public record BenchmarkPlan(
        List<SystemUnderTest> contestants,
        List<ClientLocation> callers,
        List<BenchmarkRequestType> requests,
        List<LoadProfile> loads,
        int size,
        int seconds,
        int warm,
        List<Integer> warmSeconds,
        int rounds,
        int turns,
        Mode mode,
        boolean processes,
        AeronIdleStrategy aeronIdle) {
    /** How the systems under test share the machine, and what is measured. */
    enum Mode {
        /** Measures throughput. Each system is shut down before the next one starts. */
        ONE_BY_ONE,
        /**
         * Measures throughput. All systems stay up for a whole round, and each is suspended while another is measured.
         */
        SIDE_BY_SIDE,
        /** Measures the outage after the leader is killed. */
        FAILOVER
    }

    /**
     * Returns a plan that measures Coracle once, in a single process, with callers that write directly to the leader.
     */
    public static BenchmarkPlan atLeader(LoadProfile load, int size) {
        return new BenchmarkPlan(
                List.of(SystemUnderTest.CORACLE),
                List.of(ClientLocation.LEADER),
                List.of(BenchmarkRequestType.WRITE),
                List.of(load),
                size,
                1,
                0,
                List.of(),
                1,
                1,
                Mode.ONE_BY_ONE,
                false,
                AeronIdleStrategy.YIELD);
    }

    /** Returns the Raft timeouts that the nodes must use in this plan's mode. */
    ClusterTimeoutSettings timeouts() {
        return switch (mode) {
            case ONE_BY_ONE -> ClusterTimeoutSettings.USUAL;
            case SIDE_BY_SIDE -> ClusterTimeoutSettings.LONG;
            case FAILOVER -> ClusterTimeoutSettings.EQUAL;
        };
    }

    /**
     * Returns all benchmark configurations that this plan requests, even those that a system does not support.
     * Configurations whose results are compared are next to each other in the list.
     */
    List<BenchmarkConfiguration> cells() {
        List<BenchmarkConfiguration> cells = new ArrayList<>();
        for (int after : warmSeconds) {
            for (LoadProfile load : loads) {
                for (BenchmarkRequestType request : requests) {
                    for (SystemUnderTest contestant : contestants) {
                        callers.forEach(place ->
                                cells.add(new BenchmarkConfiguration(after, load, request, contestant, place)));
                    }
                }
            }
        }
        return cells;
    }

    /** Returns the requested configurations that a system supports. */
    List<BenchmarkConfiguration> cellsOf(SystemUnderTest contestant) {
        return cells().stream()
                .filter(cell -> cell.contestant() == contestant && cell.exists())
                .toList();
    }

    /**
     * Groups the systems under test by which of them are started together. In {@code SIDE_BY_SIDE} mode all are in one
     * group, and otherwise each is in a group of its own. A system that supports none of the requested configurations
     * is omitted.
     */
    List<List<SystemUnderTest>> heats() {
        List<SystemUnderTest> starting = contestants.stream()
                .filter(contestant -> !cellsOf(contestant).isEmpty())
                .toList();
        return mode == Mode.SIDE_BY_SIDE
                ? List.of(starting)
                : starting.stream().map(List::of).toList();
    }

    /**
     * Returns the configurations whose warm-up time is {@code afterSeconds}, in the order in which to measure them.
     * They are measured in several passes. In {@code SIDE_BY_SIDE} mode every second pass is reversed, so that the
     * order does not bias the comparison.
     *
     * @param turn the 0-based number of the pass, counted across all rounds
     */
    List<BenchmarkConfiguration> order(int afterSeconds, int turn) {
        boolean backwards = mode == Mode.SIDE_BY_SIDE && turn % 2 == 1;
        List<BenchmarkConfiguration> order = new ArrayList<>();
        for (BenchmarkConfiguration cell : cells()) {
            if (cell.afterSeconds() == afterSeconds && cell.exists()) {
                order.add(backwards ? 0 : order.size(), cell);
            }
        }
        return order;
    }
}
