package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrintableResultsTest {
    private final BenchmarkResults results = new BenchmarkResults();

    @Test
    void aRowSaysWhereTheCallersWereAndComparesWithTheLeaderAndWithCoracle() {
        BenchmarkPlan plan = Plans.of("--only coracle,aeron --in-flight 64 --rounds 1");
        List<BenchmarkConfiguration> cells = plan.order(15, 0);
        results.add(cells.get(0), 0, sample(4_000, 0, 0));
        results.add(cells.get(1), 0, sample(3_000, 0, 0));
        results.add(cells.get(2), 0, sample(2_000, 0, 0));

        assertThat(rows(new ResultTable(plan, results)))
                .containsExactly(
                        "|64 in flight|write|coracle|at the leader|4,000|1.00|2.00|3.00|4.0|||",
                        "|64 in flight|write|coracle|in a client|3,000|1.00|2.00|3.00|4.0|0.75 (0.75 to 0.75)||",
                        "|64 in flight|write|aeron|in a client|2,000|1.00|2.00|3.00|4.0||1.50 (1.50 to 1.50)|");
    }

    @Test
    void listsTheProblemsThatDistortTheResults() {
        BenchmarkPlan plan = Plans.of("--only coracle --rate 1000 --rounds 2");
        results.add(plan.cells().get(0), 0, sample(900, 3, 97));
        results.addLeaderChanges(SystemUnderTest.CORACLE, 1);

        assertThat(new ResultTable(plan, results).troubles(SystemUnderTest.CORACLE))
                .containsExactly(
                        "it finished 1 of 2 measurements",
                        "3 requests failed",
                        "it fell behind 1,000 a second at random at the leader: 97 writes were never sent, and the"
                                + " latencies grow with --seconds",
                        "its leader changed 1 time(s), and the callers followed only afterwards");
    }

    @Test
    void theTimeWithoutALeaderIsInMillisecondsAndElectionTimeouts() {
        BenchmarkPlan plan = Plans.of("--failover --only coracle,jraft,pipeline --rounds 3");
        FailoverResultTable table = new FailoverResultTable(plan);
        for (int millis : new int[] {1_400, 250, 300}) {
            table.add(plan.cells().get(0), Duration.ofMillis(millis));
        }

        assertThat(rows(table))
                .containsExactly(
                        "|coracle|in a client|300|250|1,400|0.30|",
                        "|jraft|in a client|failed||||",
                        "|pipeline|in a client|no such cell||||");
        assertThat(table.troubles(SystemUnderTest.JRAFT))
                .containsExactly("it finished 0 of the rounds with callers in a client");
    }

    private static BenchmarkSample sample(int perSecond, long failed, long unsent) {
        return new BenchmarkSample(perSecond, perSecond, 1, 2, 3, 4, failed, unsent);
    }

    /** The rows below the head, without their padding. */
    private static List<String> rows(PrintableResults findings) {
        StringWriter text = new StringWriter();
        findings.table().print(new PrintWriter(text, true));
        return text.toString()
                .lines()
                .skip(2)
                .map(row -> row.replaceAll(" *\\| *", "|"))
                .toList();
    }
}
