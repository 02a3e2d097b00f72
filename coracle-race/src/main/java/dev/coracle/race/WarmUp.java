package dev.coracle.race;

import java.time.Duration;
import java.util.List;

/**
 * The load that has the code of a contestant compiled, which takes the JVM seconds: a number of requests that is the same for
 * all, however fast they are, and more until the time is up. The ways in which it will be called take turns, a second each.
 */
final class WarmUp {
    private static final Load LOAD = Load.inFlight(256);
    private static final Duration SLICE = Duration.ofSeconds(1);

    /** A rate that even an fdatasync for each command allows. */
    private static final int LEAST_PER_SECOND = 200;

    private record Way(Callers callers, Request request) {}

    private final Contestant contestant;
    private final List<Way> ways;
    private Duration loaded = Duration.ZERO;
    private long answered;
    private int slices;

    /** Makes a load, as {@link Cluster#call}. */
    interface Calls {
        /** Has callers make a load for so long. */
        Sample call(Callers callers, Request request, Load load, Duration time)
                throws InterruptedException, TrialException;
    }

    /** @param cells what will be measured, all of one contestant */
    WarmUp(List<Cell> cells) {
        contestant = cells.get(0).contestant();
        ways = cells.stream()
                .map(cell -> new Way(cell.callers(), cell.request()))
                .distinct()
                .toList();
    }

    /** Notes other load that the contestant has had, which warms it too. */
    void add(Duration time) {
        loaded = loaded.plus(time);
    }

    /** Goes on until the contestant has had so many requests, and so many seconds of load, since its start. */
    void run(Calls calls, int requests, int seconds) throws InterruptedException, TrialException {
        if (contestant == Contestant.DISK) {
            return;
        }
        while (answered < requests || loaded.toSeconds() < seconds) {
            if (loaded.toSeconds() > Math.max(seconds, requests / LEAST_PER_SECOND)) {
                throw new TrialException(contestant.title() + " had answered " + answered + " requests after "
                        + loaded.toSeconds() + " s and was ended: try fewer with --warm, or leave it out with --only");
            }
            Way way = ways.get(slices++ % ways.size());
            answered += calls.call(way.callers, way.request, LOAD, SLICE).answered();
            add(SLICE);
        }
    }
}
