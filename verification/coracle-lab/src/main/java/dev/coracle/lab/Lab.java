package dev.coracle.lab;

import dev.coracle.benchmarks.BenchCommand;
import dev.coracle.cli.Main;
import dev.coracle.lab.bench.CoreBenchCommand;
import dev.coracle.lab.torture.TortureCommand;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine;

/** The command line, extended by the commands that test Coracle itself. In a checkout, the launcher starts it for those. */
public final class Lab {
    /** The added commands by name. {@code bench} replaces the command line's, to which it adds {@code core}. */
    static final Map<String, Supplier<Object>> COMMANDS = Map.of(
            "simulate",
            SimulateCommand::new,
            "torture",
            () -> new TortureCommand(Lab.class.getName()),
            "conformance",
            ConformanceCommand::new,
            "bench",
            () -> new CommandLine(new BenchCommand()).addSubcommand(new CoreBenchCommand()));

    private Lab() {}

    /** Runs one command and exits with its status. */
    public static void main(String[] arguments) {
        Main.runAndExit(COMMANDS, arguments);
    }
}
