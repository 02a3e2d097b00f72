package dev.coracle.race;

import dev.coracle.benchmarks.MachineDescription;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Prints the final report of a benchmark as readable Markdown: the method, the machine, the results, and notes on each
 * system.
 */
public final class BenchmarkReportPrinter {
    private BenchmarkReportPrinter() {}

    static void print(BenchmarkPlan plan, MachineDescription machine, PrintableResults findings, PrintWriter out) {
        out.println(setting(plan));
        findings.method().forEach(out::println);
        printMachine(machine, out);
        findings.table().print(out);
        out.println();
        for (SystemUnderTest contestant : plan.contestants()) {
            out.printf("- %s: %s%n", contestant.title(), String.join("; ", remarks(plan, findings, contestant)));
        }
        warnOfMemory(machine, out);
        out.flush();
    }

    /** Prints a description of the machine on which the benchmark ran. */
    public static void printMachine(MachineDescription machine, PrintWriter out) {
        out.printf(
                "%d cores, %s, %s, %s on %s.%n%n",
                machine.cores(), machine.jvm(), machine.system(), machine.fileSystem(), machine.device());
    }

    /** Prints a warning if the file system is in memory, so that no write was really durable. */
    public static void warnOfMemory(MachineDescription machine, PrintWriter out) {
        if (machine.isInMemory()) {
            out.println();
            out.println("NB: this file system is in memory, and an fdatasync costs nothing: choose another --dir");
        }
    }

    private static String setting(BenchmarkPlan plan) {
        boolean hasClient = plan.callers().contains(ClientLocation.CLIENT);
        return format(
                "%d durable nodes%s in %s over loopback, requests of %,d bytes, at least %,d of them and %s s to warm up.",
                BenchmarkNode.COUNT,
                hasClient ? " and a client" : "",
                plan.processes() ? "processes of their own" : "one process",
                plan.size(),
                plan.warm(),
                plan.warmSeconds().stream().map(String::valueOf).collect(Collectors.joining(" s, then ")));
    }

    private static List<String> remarks(BenchmarkPlan plan, PrintableResults findings, SystemUnderTest contestant) {
        List<String> remarks = new ArrayList<>(List.of(contestant.remark()));
        if (contestant == SystemUnderTest.AERON) {
            remarks.add("idle strategy " + EnumDisplayNames.of(plan.aeronIdle()));
        }
        if (plan.cells().stream().anyMatch(cell -> cell.contestant() == contestant && !cell.exists())) {
            remarks.add(contestant.scope());
        }
        findings.troubles(contestant).forEach(trouble -> remarks.add("NB: " + trouble));
        return remarks;
    }

    /** Formats values independently of the default locale. */
    public static String format(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }

    /**
     * Formats the median, followed by the minimum and maximum in parentheses. Each number uses the format
     * {@code figure}.
     */
    public static String text(String figure, MedianAndRange spread) {
        return format(figure + " (" + figure + " to " + figure + ")", spread.median(), spread.least(), spread.most());
    }
}
