package dev.coracle.race;

import java.util.List;

/** The results of a benchmark, in the form that a {@link BenchmarkReportPrinter} prints. */
interface PrintableResults {
    /**
     * The text that the results table shows instead of numbers if a system does not support the benchmark's
     * configuration.
     */
    String NO_SUCH_CELL = "no such cell";

    /** The text shown instead of numbers for a system that failed in every round. */
    String FAILED = "failed";

    /** Describes the measurement method, one sentence per element. */
    List<String> method();

    /** Returns the table of results. */
    MarkdownTable table();

    /** Returns a short description of each problem that makes a system's results less reliable. */
    List<String> troubles(SystemUnderTest contestant);
}
