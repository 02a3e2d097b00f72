package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkReportPrinter;
import dev.coracle.race.CommonBenchmarkOptions;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.MedianAndRange;
import dev.coracle.race.entities.WrkLoadGenerator.Sample;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Measures the Spring Boot services in alternation, and prints the results. */
final class SpringBenchmark {
    private static final List<WebLoad> WARM_UP = List.of(WebLoad.BOOKINGS, WebLoad.READS, WebLoad.BOOKINGS);
    private static final int WARM_UP_STEP_SECONDS = 10;
    private static final Duration SETTLING_TIME = Duration.ofSeconds(3);
    private static final Duration COUNTING_TIME = Duration.ofSeconds(6);

    private final WrkLoadGenerator wrk;
    private final CommonBenchmarkOptions options;
    private final PrintWriter out;

    SpringBenchmark(WrkLoadGenerator wrk, CommonBenchmarkOptions options, PrintWriter out) {
        this.wrk = wrk;
        this.options = options;
        this.out = out;
    }

    void warmUp(SpringService service) throws IOException, InterruptedException, BenchmarkFailedException {
        int step = 0;
        for (long left = options.warmUp().toSeconds(); left > 0; left -= WARM_UP_STEP_SECONDS) {
            wrk.run(
                    service,
                    WARM_UP.get(step++ % WARM_UP.size()),
                    Duration.ofSeconds(Math.min(left, WARM_UP_STEP_SECONDS)));
        }
    }

    /** Runs each load on the entities, and its {@code counterpart} on the other service. */
    void compare(SpringService entities, SpringService baseline, UnaryOperator<WebLoad> counterpart, String heading)
            throws IOException, InterruptedException, BenchmarkFailedException {
        List<Map<WebLoad, Sample>> ours = new ArrayList<>();
        List<Map<WebLoad, Sample>> theirs = new ArrayList<>();
        for (int turn = 0; turn <= options.turns(); turn++) {
            ours.add(new EnumMap<>(WebLoad.class));
            theirs.add(new EnumMap<>(WebLoad.class));
            for (WebLoad load : WebLoad.values()) {
                ours.get(turn).put(load, wrk.run(entities, load, options.turn()));
                if (counterpart.apply(load) == load) {
                    theirs.get(turn).put(load, wrk.run(baseline, load, options.turn()));
                }
            }
        }
        MarkdownTable table = new MarkdownTable(
                List.of("load"), List.of("requests/s", "p99 in ms", "CPU per request in us", "failed", "ratio"));
        for (WebLoad load : WebLoad.values()) {
            table.add(List.of(load.title), figures(samples(ours, load), samples(theirs, counterpart.apply(load))));
        }
        out.printf("%nEntities / %s:%n%n", heading);
        table.print(out);
    }

    /** Omits the first turn, which warms up the remaining endpoints. */
    private static List<Sample> samples(List<Map<WebLoad, Sample>> turns, WebLoad load) {
        return turns.stream()
                .skip(1)
                .map(turn -> Objects.requireNonNull(turn.get(load)))
                .toList();
    }

    static List<String> figures(List<Sample> ours, List<Sample> theirs) {
        MedianAndRange ratio = MedianAndRange.of(IntStream.range(0, ours.size())
                .mapToDouble(turn -> ours.get(turn).rate() / theirs.get(turn).rate())
                .toArray());
        return List.of(
                median(ours, Sample::rate) + " / " + median(theirs, Sample::rate),
                median(ours, Sample::p99Millis) + " / " + median(theirs, Sample::p99Millis),
                median(ours, Sample::cpuMicrosPerRequest) + " / " + median(theirs, Sample::cpuMicrosPerRequest),
                ours.stream().mapToLong(Sample::failed).sum() + " / "
                        + theirs.stream().mapToLong(Sample::failed).sum(),
                BenchmarkReportPrinter.format("%.2f (%.2f to %.2f)", ratio.median(), ratio.least(), ratio.most()));
    }

    private static String median(List<Sample> samples, ToDoubleFunction<Sample> figure) {
        return BenchmarkReportPrinter.format(
                "%,.0f",
                MedianAndRange.of(samples.stream().mapToDouble(figure).toArray())
                        .median());
    }

    void countWakeUps(SpringService service, String name)
            throws IOException, InterruptedException, BenchmarkFailedException {
        out.printf("%nWake-ups of Coracle's threads on all three hosts, with %s:%n", name);
        countWakeUps(service, "idle second", null);
        countWakeUps(service, "write", WebLoad.ONE_WRITER);
        countWakeUps(service, "linearizable read", WebLoad.ONE_READER);
    }

    private void countWakeUps(SpringService service, String unit, @Nullable WebLoad load)
            throws IOException, InterruptedException, BenchmarkFailedException {
        Thread.sleep(SETTLING_TIME.toMillis());
        Map<LinuxCounters.PoolThread, Long> before = LinuxCounters.wakeUps(service.pids());
        double units;
        if (load == null) {
            Thread.sleep(COUNTING_TIME.toMillis());
            units = (double) COUNTING_TIME.toSeconds();
        } else {
            units = (double) wrk.run(service, load, COUNTING_TIME).succeeded();
        }
        Map<String, Double> byPool = new TreeMap<>();
        LinuxCounters.wakeUps(service.pids())
                .forEach((thread, count) ->
                        byPool.merge(thread.pool(), (count - before.getOrDefault(thread, 0L)) / units, Double::sum));
        out.println(BenchmarkReportPrinter.format(
                "%7.1f per %s (%s)",
                byPool.values().stream().mapToDouble(Double::doubleValue).sum(),
                unit,
                byPool.entrySet().stream()
                        .filter(pool -> pool.getValue() > 0)
                        .map(pool -> BenchmarkReportPrinter.format("%s %.1f", pool.getKey(), pool.getValue()))
                        .collect(Collectors.joining(", "))));
    }
}
