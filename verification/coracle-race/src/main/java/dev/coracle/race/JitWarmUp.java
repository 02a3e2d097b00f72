package dev.coracle.race;

import java.time.Duration;
import java.util.List;

/**
 * Warms up a system under test, so that the JIT compiler has compiled its code. Every system gets the same minimum
 * number of requests, and then more until the warm-up time is over. Every second, the warm-up switches to the next
 * combination of request type and target node.
 */
final class JitWarmUp {
    private static final LoadProfile LOAD = LoadProfile.inFlight(256);
    private static final Duration SLICE = Duration.ofSeconds(1);

    /**
     * The lowest request rate that is expected of any system under test. It determines the time limit for the warm-up
     * requests.
     */
    private static final int LEAST_PER_SECOND = 200;

    private record Way(ClientLocation callers, BenchmarkRequestType request) {}

    private final SystemUnderTest contestant;
    private final List<Way> ways;
    private Duration loaded = Duration.ZERO;
    private long answered;
    private int slices;

    /** Runs a load, like {@link BenchmarkCluster#call}. */
    interface Calls {
        /** Runs a load for the given time, and returns the measurement. */
        BenchmarkSample call(ClientLocation callers, BenchmarkRequestType request, LoadProfile load, Duration time)
                throws InterruptedException, BenchmarkFailedException;
    }

    /** Creates a warm-up for the given benchmark configurations, which must all test the same implementation. */
    JitWarmUp(List<BenchmarkConfiguration> cells) {
        contestant = cells.get(0).contestant();
        ways = cells.stream()
                .map(cell -> new Way(cell.callers(), cell.request()))
                .distinct()
                .toList();
    }

    /** Adds the duration of a measurement to the system's warm-up time, since its load also warms the system up. */
    void add(Duration time) {
        loaded = loaded.plus(time);
    }

    /**
     * Runs the warm-up load until the system has had at least {@code requests} requests and {@code seconds} seconds of
     * load since it started.
     */
    void run(Calls calls, int requests, int seconds) throws InterruptedException, BenchmarkFailedException {
        if (contestant == SystemUnderTest.DISK) {
            return;
        }
        while (answered < requests || loaded.toSeconds() < seconds) {
            if (loaded.toSeconds() > Math.max(seconds, requests / LEAST_PER_SECOND)) {
                throw new BenchmarkFailedException(contestant.title() + " had answered " + answered + " requests after "
                        + loaded.toSeconds() + " s and was ended: try fewer with --warm, or leave it out with --only");
            }
            Way way = ways.get(slices++ % ways.size());
            answered += calls.call(way.callers, way.request, LOAD, SLICE).answered();
            add(SLICE);
        }
    }
}
