package dev.coracle.race.groups;

import static dev.coracle.race.BenchmarkReportPrinter.format;
import static dev.coracle.race.BenchmarkReportPrinter.text;

import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.MedianAndRange;
import dev.coracle.race.groups.BenchmarkHostMain.Verb;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * A benchmark that imitates the traffic of a web service. It keeps a few requests in flight, and sends each through a
 * random host to a random shard. The traffic begins soon after the hosts have started, as after a deployment.
 */
record WebTrafficBenchmark(BenchmarkProcessManager trials, Duration warmUp, Duration turn, int turns) {
    private static final int SHARDS = 64;
    private static final Duration COLD_TIME = Duration.ofSeconds(30);
    private static final Calls USUAL = new Calls(Verb.PROPOSE_ANYWHERE, SHARDS, 64);
    private static final List<Calls> ALL = List.of(
            new Calls(Verb.PROPOSE_ANYWHERE, 1, 1),
            new Calls(Verb.PROPOSE_ANYWHERE, 1, 64),
            new Calls(Verb.PROPOSE_ANYWHERE, 16, 64),
            USUAL,
            new Calls(Verb.PROPOSE_ANYWHERE, SHARDS, 1_024),
            new Calls(Verb.QUERY_ANYWHERE, SHARDS, 64));

    private record Calls(Verb verb, int shards, int inFlight) {
        String title() {
            return format(
                    "%s to %d of the shards, %,d in flight",
                    verb == Verb.QUERY_ANYWHERE ? "queries" : "commands", shards, inFlight);
        }
    }

    MarkdownTable run() throws IOException, InterruptedException, BenchmarkFailedException {
        MarkdownTable table = new MarkdownTable(
                List.of(SHARDS + " shards, through any host, in one process"),
                List.of("a second", "p99 in ms", "processor time of each in us"));
        try (BenchmarkHostProcesses hosts = BenchmarkHostProcesses.together(trials, SHARDS)) {
            hosts.awaitLeaders();
            addRow(
                    table,
                    USUAL.title() + ", the first " + COLD_TIME.toSeconds() + " s",
                    List.of(measure(hosts, USUAL, COLD_TIME)));
            for (Calls calls : ALL) {
                hosts.callAnywhere(calls.verb, calls.inFlight, calls.shards, warmUp.dividedBy(ALL.size()));
            }
            Map<Calls, List<BenchmarkSample>> warm = new LinkedHashMap<>();
            for (int i = 0; i < turns; i++) {
                for (Calls calls : ALL) {
                    warm.computeIfAbsent(calls, absent -> new ArrayList<>()).add(measure(hosts, calls, turn));
                }
            }
            warm.forEach((calls, figures) -> addRow(table, calls.title(), figures));
        }
        return table;
    }

    private static BenchmarkSample measure(BenchmarkHostProcesses hosts, Calls calls, Duration time)
            throws InterruptedException, BenchmarkFailedException {
        return MultiGroupBenchmark.requireNoFailure(hosts.callAnywhere(calls.verb, calls.inFlight, calls.shards, time));
    }

    private static void addRow(MarkdownTable table, String title, List<BenchmarkSample> figures) {
        table.add(
                List.of(title),
                Stream.<ToDoubleFunction<BenchmarkSample>>of(
                                BenchmarkSample::perSecond,
                                BenchmarkSample::p99Millis,
                                BenchmarkSample::processorMicros)
                        .map(column -> text(
                                "%,.0f",
                                MedianAndRange.of(
                                        figures.stream().mapToDouble(column).toArray())))
                        .toList());
    }
}
