package dev.coracle.race;

import static dev.coracle.race.BenchmarkReportPrinter.format;

import java.util.ArrayList;
import java.util.List;

/** Formats the results of a {@link ThroughputAndLatencyBenchmark} as a table. */
final class ResultTable implements PrintableResults {
    private static final List<String> FIGURES = List.of(
            "requests a second",
            "p50 ms",
            "p99 ms",
            "p99.9 ms",
            "processor ms per 1,000",
            "share of the leader's rate",
            "Coracle's rate / its");

    private final BenchmarkPlan plan;
    private final BenchmarkResults results;

    ResultTable(BenchmarkPlan plan, BenchmarkResults results) {
        this.plan = plan;
        this.results = results;
    }

    @Override
    public List<String> method() {
        List<String> lines = new ArrayList<>();
        lines.add(format(
                "Medians of %d turn(s): %d round(s), each with new processes and %d turn(s); %d s for a row in a turn.",
                plan.rounds() * plan.turns(), plan.rounds(), plan.turns(), plan.seconds()));
        lines.add(
                "A ratio compares the same turn, and Coracle's has its callers in the same place; the least and the greatest are in brackets.");
        if (plan.mode() == BenchmarkPlan.Mode.SIDE_BY_SIDE) {
            lines.add(format(
                    "Contestants are stopped while another one runs, and get %d ms of the same load before each measurement.",
                    ThroughputAndLatencyBenchmark.LEAD_IN.toMillis()));
        }
        if (plan.loads().stream().anyMatch(load -> load.arrival() == LoadProfile.Arrival.RANDOM)) {
            lines.add(format(
                    "The latency of a request that arrives at random counts from when it was due; at most %,d are in flight.",
                    LoadProfile.MOST_IN_FLIGHT));
        }
        return lines;
    }

    @Override
    public MarkdownTable table() {
        MarkdownTable table = new MarkdownTable(List.of("load", "request", "contestant", "callers"), FIGURES);
        // Omit the benchmark configurations that a system does not support. The notes below the table list what each
        // system supports.
        for (BenchmarkConfiguration cell :
                plan.cells().stream().filter(BenchmarkConfiguration::exists).toList()) {
            String after = plan.warmSeconds().size() > 1 ? " after " + cell.afterSeconds() + " s" : "";
            table.add(
                    List.of(
                            cell.load().text() + after,
                            EnumDisplayNames.of(cell.request()),
                            cell.contestant().title(),
                            cell.callers().text()),
                    figures(cell));
        }
        return table;
    }

    private List<String> figures(BenchmarkConfiguration cell) {
        if (results.samples(cell).isEmpty()) {
            return List.of(FAILED);
        }
        return List.of(
                format("%,.0f", results.median(cell, BenchmarkSample::perSecond)),
                format("%.2f", results.median(cell, BenchmarkSample::p50Millis)),
                format("%.2f", results.median(cell, BenchmarkSample::p99Millis)),
                format("%.2f", results.median(cell, BenchmarkSample::p999Millis)),
                format("%,.1f", results.median(cell, BenchmarkSample::processorMicros)),
                ratio(cell, cell.atLeader()),
                ratio(cell.ofCoracle(), cell));
    }

    /**
     * Formats the throughput ratio of two benchmark configurations. Returns an empty string if the ratio is
     * meaningless, for example because requests were sent at a preset rate.
     */
    private String ratio(BenchmarkConfiguration dividend, BenchmarkConfiguration divisor) {
        MedianAndRange ratio = results.ratio(dividend, divisor);
        if (dividend.equals(divisor)
                || dividend.load().arrival() == LoadProfile.Arrival.RANDOM
                || Double.isNaN(ratio.median())) {
            return "";
        }
        return format("%.2f (%.2f to %.2f)", ratio.median(), ratio.least(), ratio.most());
    }

    @Override
    public List<String> troubles(SystemUnderTest contestant) {
        List<String> troubles = new ArrayList<>();
        List<BenchmarkConfiguration> cells = plan.cellsOf(contestant);
        List<BenchmarkSample> samples =
                cells.stream().flatMap(cell -> results.samples(cell).stream()).toList();
        int planned = cells.size() * plan.rounds() * plan.turns();
        if (samples.size() < planned) {
            troubles.add(format("it finished %,d of %,d measurements", samples.size(), planned));
        }
        long failed = samples.stream().mapToLong(BenchmarkSample::failed).sum();
        if (failed > 0) {
            troubles.add(format("%,d requests failed", failed));
        }
        for (BenchmarkConfiguration cell : cells) {
            long unsent = results.samples(cell).stream()
                    .mapToLong(BenchmarkSample::unsent)
                    .sum();
            if (unsent > 0) {
                troubles.add(format(
                        "it fell behind %s %s: %,d %ss were never sent, and the latencies grow with --seconds",
                        cell.load().text(), cell.callers().text(), unsent, EnumDisplayNames.of(cell.request())));
            }
        }
        if (results.leaderChanges(contestant) > 0) {
            troubles.add(format(
                    "its leader changed %d time(s), and the callers followed only afterwards",
                    results.leaderChanges(contestant)));
        }
        return troubles;
    }
}
