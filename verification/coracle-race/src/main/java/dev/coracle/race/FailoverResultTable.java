package dev.coracle.race;

import static dev.coracle.race.BenchmarkReportPrinter.format;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The failover times that a {@link FailoverBenchmark} has measured. */
final class FailoverResultTable implements PrintableResults {
    private static final double NANOS_PER_MILLI = 1e6;

    private final BenchmarkPlan plan;
    private final Map<BenchmarkConfiguration, List<Duration>> times = new HashMap<>();

    FailoverResultTable(BenchmarkPlan plan) {
        this.plan = plan;
    }

    /** Records the failover time of one benchmark round. */
    void add(BenchmarkConfiguration cell, Duration time) {
        times.computeIfAbsent(cell, absent -> new ArrayList<>()).add(time);
    }

    private List<Duration> times(BenchmarkConfiguration cell) {
        return times.getOrDefault(cell, List.of());
    }

    @Override
    public List<String> method() {
        return List.of(
                "The time from kill -9 of the leader's process to the first acknowledgement of a write that was sent after it.",
                format(
                        "The callers send a write every %d ms, and at once after a failure. Every election timeout is %,d ms.",
                        FailoverTimeMeter.GAP.toMillis(), ClusterTimeoutSettings.ELECTION.toMillis()),
                format("Medians of %d round(s), each with new processes and one kill.", plan.rounds()));
    }

    @Override
    public MarkdownTable table() {
        MarkdownTable table = new MarkdownTable(
                List.of("contestant", "callers"), List.of("ms without a leader", "least", "most", "election timeouts"));
        for (BenchmarkConfiguration cell : plan.cells()) {
            table.add(List.of(cell.contestant().title(), cell.callers().text()), figures(cell));
        }
        return table;
    }

    private List<String> figures(BenchmarkConfiguration cell) {
        if (times(cell).isEmpty()) {
            return List.of(cell.exists() ? FAILED : NO_SUCH_CELL);
        }
        MedianAndRange millis = MedianAndRange.of(times(cell).stream()
                .mapToDouble(time -> time.toNanos() / NANOS_PER_MILLI)
                .toArray());
        return List.of(
                format("%,.0f", millis.median()),
                format("%,.0f", millis.least()),
                format("%,.0f", millis.most()),
                format("%.2f", millis.median() / ClusterTimeoutSettings.ELECTION.toMillis()));
    }

    @Override
    public List<String> troubles(SystemUnderTest contestant) {
        return plan.cellsOf(contestant).stream()
                .filter(cell -> times(cell).size() < plan.rounds())
                .map(cell -> format(
                        "it finished %d of the rounds with callers %s",
                        times(cell).size(), cell.callers().text()))
                .toList();
    }
}
