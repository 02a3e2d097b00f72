package dev.coracle.race.effects;

import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.CommonBenchmarkOptions;
import dev.coracle.race.MedianAndRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code race effects} command, which measures the cost of events, idempotency keys, messages and timers. */
@Command(
        name = "effects",
        description = "Benchmarks effects and idempotency keys, on durable members and hosts in one process.")
public final class OutboxBenchmarkCommand implements Callable<Integer> {
    /** The measurements that this command offers. */
    public enum Part {
        /** Compares a plain command with a command that emits an event. The event's publisher does nothing. */
        EVENTS,
        /** Compares two ways to deduplicate commands: idempotency keys and client sessions. */
        KEYS,
        /** Compares a plain command with a command that sends a message to another shard. The cluster has 16 shards. */
        TRANSFERS,
        /**
         * Measures the cost of scheduling and firing timers, once with a thousand pending timers and once with a
         * million.
         */
        PENDING,
        /** Measures how long after their due time timers fire, while 100,000 timers are pending. */
        LATENESS
    }

    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "PART", description = "events, keys, transfers, pending or lateness. Default: all.")
    private List<Part> parts = List.of(Part.values());

    @Mixin
    private CommonBenchmarkOptions options;

    OutboxBenchmarkCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException, StartException, StorageException {
        Path parent = options.check(spec);
        PrintWriter out = spec.commandLine().getOut();
        out.println("One client with 1,024 commands of 128 bytes in flight. " + options.text());
        for (Part part : parts) {
            try (BenchmarkProcessManager trials = new BenchmarkProcessManager(parent);
                    EffectBenchmark race = new EffectBenchmark(trials.newDirectory(), options)) {
                out.println(
                        switch (part) {
                            case EVENTS -> line("plain", "with an event", race.events());
                            case KEYS -> line("in a session", "with a key", race.keys());
                            case TRANSFERS -> line("plain on 16 shards", "transfers", race.transfers());
                            case PENDING ->
                                line("timers beside 1,000", "beside 1,000,000", race.pending(1_000, 1_000_000));
                            case LATENESS ->
                                "99 % of the timers beside 100,000 fire within " + race.lateness(100_000) + " ms";
                        });
                out.flush();
            }
        }
        return CommandLine.ExitCode.OK;
    }

    private static String line(String base, String other, EffectBenchmark.Comparison result) {
        MedianAndRange ratio = result.ratio();
        return String.format(
                Locale.ROOT,
                "%s: %,.0f a second; %s: %,.0f; ratio %.2f (%.2f to %.2f)",
                base,
                result.base().median(),
                other,
                result.other().median(),
                ratio.median(),
                ratio.least(),
                ratio.most());
    }
}
