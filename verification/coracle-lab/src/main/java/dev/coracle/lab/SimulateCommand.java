package dev.coracle.lab;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.scenarios.Scenarios;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.Shrunk;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.Violation;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The {@code simulate} command, which runs simulated clusters under random faults, one simulation per seed. */
@Command(
        name = "simulate",
        description = {
            "Runs clusters in a deterministic simulation with faults.",
            "Time, disks and networks are simulated, and the results that clients observe are checked."
                    + " The same seed gives the same run. A failure prints the command that reproduces it.",
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {"0:every seed passed", "1:a seed failed"})
final class SimulateCommand implements Callable<Integer> {
    private static final long PROGRESS_NANOS = Duration.ofSeconds(5).toNanos();

    @Option(
            names = "--store",
            description = "Simulates a store, with processes that use its locks, elections, maps and counters.")
    private boolean store;

    @Option(names = "--disk", description = "Simulates state machines on disk, with the faults of their checkpoints.")
    private boolean disk;

    @Option(
            names = "--pods",
            description = "Simulates members with --founders, which start in any order and lose disks.")
    private boolean pods;

    @Option(
            names = "--hosts",
            description = "Simulates hosts, each with several groups and shards on one log and one port.")
    private boolean hosts;

    @Option(names = "--in-place", description = "Simulates state machines whose files survive a clean restart.")
    private boolean inPlace;

    @Option(
            names = "--effects",
            description = "Simulates events, timers, messages and keys, on single members and on hosts.")
    private boolean effects;

    @Option(
            names = "--placement",
            description = "Simulates hosts in zones, whose groups have three replicas that move.")
    private boolean placement;

    @Option(
            names = "--bank",
            description = "Simulates a bank on hosts, during deployments, backups, restores and repairs.")
    private boolean bank;

    @Option(names = "--seed", paramLabel = "S", description = "The first seed. Default: ${DEFAULT-VALUE}.")
    private long first = 1;

    @Option(
            names = "--seeds",
            paramLabel = "N",
            description = "The number of seeds. Default: 20, or as many as --minutes allow.")
    private Long count;

    @Option(names = "--minutes", paramLabel = "M", description = "Starts no new seed after this many minutes.")
    private Integer minutes;

    @Option(
            names = "--jobs",
            paramLabel = "N",
            description = "How many seeds run at a time, each on a thread. Default: ${DEFAULT-VALUE}.")
    private int jobs = 1;

    @Option(
            names = "--nodes",
            paramLabel = "K",
            description = "The initial number of members, 1 to 9. Default: the seed decides.")
    private int nodes;

    @Option(
            names = "--faults",
            paramLabel = "FAULT",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description = "The kinds of fault to choose from: ${COMPLETION-CANDIDATES}.")
    private List<Fault> faults;

    @Option(
            names = "--only-faults",
            paramLabel = "NUMBERS",
            description = "Injects only these of a seed's faults, such as 3,7-9. Default: ${DEFAULT-VALUE}.")
    private String onlyFaults = "all";

    @Option(
            names = "--only-operations",
            paramLabel = "NUMBERS",
            description = "Runs only these of a seed's operations. Default: ${DEFAULT-VALUE}.")
    private String onlyOperations = "all";

    @Option(
            names = "--shrink",
            paramLabel = "N",
            description = "The maximum number of reruns to minimize the first failing seed; 0 disables shrinking."
                    + " Default: ${DEFAULT-VALUE}.")
    private int shrinkRuns = 200;

    @Option(names = "--trace", description = "Prints what happens to hosts and members.")
    private boolean trace;

    @Spec
    private CommandSpec spec;

    // Guarded by "this" while simulations are running.
    private final Totals totals = new Totals();
    private long failed;
    private long toldNanos;

    @Override
    public Integer call() {
        require(count == null || count > 0, "--seeds: " + count + " must be greater than 0");
        require(minutes == null || minutes > 0, "--minutes: " + minutes + " must be greater than 0");
        require(jobs >= 1 && jobs <= 256, "--jobs: " + jobs + " must be from 1 to 256");
        require(jobs == 1 || !trace, "--jobs: must be 1 with --trace, whose lines name no seed");
        require(nodes >= 0 && nodes <= 9, "--nodes: " + nodes + " must be from 1 to 9");
        require(!store || !disk, "--disk: must not be given with --store, whose state is on the heap");
        require(!pods || !(store || disk), "--pods: must not be given with --store or --disk");
        require(!hosts || !(store || disk || pods), "--hosts: must not be given with --store, --disk or --pods");
        require(
                !effects || !(store || disk || pods || hosts),
                "--effects: must not be given with --store, --disk, --pods or --hosts");
        require(
                !placement || !(store || disk || pods || hosts || effects),
                "--placement: must not be given with --store, --disk, --pods, --hosts or --effects");
        require(
                !bank || !(store || disk || pods || hosts || effects || placement),
                "--bank: must not be given with --store, --disk, --pods, --hosts, --effects or --placement");
        require(
                !inPlace || !(store || disk || pods || hosts || effects || placement || bank),
                "--in-place: must not be given with another kind of simulation");

        Simulation<?, ?, ?> simulation = chosenSimulation().hosts(nodes);
        if (System.getenv("CORACLE_LOG") == null) {
            // Turn off Coracle's logging, because members constantly fail and log errors in a simulation.
            ((Logger) LoggerFactory.getLogger("dev.coracle")).setLevel(Level.OFF);
        } else {
            // Simulated members write logs only if the simulation has a listener for its trace, so set one that does
            // nothing.
            simulation = simulation.diary(line -> {});
        }
        PrintWriter out = spec.commandLine().getOut();
        if (faults != null) {
            simulation = simulation.faults(EnumSet.copyOf(faults));
        }
        try {
            simulation = simulation.only(onlyFaults, onlyOperations);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--only-" + e.getMessage());
        }
        if (trace) {
            simulation = simulation.diary(out::println);
        }
        run(simulation, out);
        totals.print(out);
        out.println(totals.seeds + " passed, " + failed + " failed");
        return failed == 0 ? 0 : 1;
    }

    private Simulation<?, ?, ?> chosenSimulation() {
        if (inPlace) {
            return Scenarios.ofRegistersInPlace();
        }
        if (bank) {
            return Scenarios.ofBank();
        }
        if (placement) {
            return Scenarios.ofPlacement();
        }
        if (effects) {
            return Scenarios.ofEffects();
        }
        if (store) {
            return Scenarios.ofSharedStructures();
        }
        if (hosts) {
            return Scenarios.ofHosts();
        }
        if (pods) {
            return Scenarios.ofPods();
        }
        return disk ? Scenarios.ofRegistersOnDisk() : Scenarios.ofRegisters();
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }

    private void run(Simulation<?, ?, ?> simulation, PrintWriter out) {
        long begin = System.nanoTime();
        long limit = count != null ? count : minutes == null ? 20 : Long.MAX_VALUE;
        long endNanos =
                minutes == null ? Long.MAX_VALUE : Duration.ofMinutes(minutes).toNanos();
        toldNanos = begin;
        AtomicLong next = new AtomicLong();
        AtomicBoolean broken = new AtomicBoolean();
        Runnable job = () -> {
            for (long i = next.getAndIncrement();
                    i < limit && !broken.get() && System.nanoTime() - begin < endNanos;
                    i = next.getAndIncrement()) {
                runSeed(simulation, first + i, out);
            }
        };
        CompletableFuture.allOf(IntStream.range(0, jobs)
                        .mapToObj(number -> CompletableFuture.runAsync(
                                        job, task -> new Thread(task, "seeds-" + number).start())
                                .whenComplete((done, error) -> broken.compareAndSet(false, error != null)))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        totals.realNanos = System.nanoTime() - begin;
    }

    private void runSeed(Simulation<?, ?, ?> simulation, long seed, PrintWriter out) {
        try {
            count(simulation.run(seed), out);
        } catch (Violation broken) {
            tell(simulation, seed, broken, out);
        }
    }

    private synchronized void count(SeedReport report, PrintWriter out) {
        totals.add(report);
        if (System.nanoTime() - toldNanos > PROGRESS_NANOS) {
            toldNanos = System.nanoTime();
            out.printf("%,d seeds, %,d failed, %,d events%n", totals.seeds + failed, failed, totals.events);
        }
    }

    private synchronized void tell(Simulation<?, ?, ?> simulation, long seed, Violation broken, PrintWriter out) {
        failed++;
        out.println(broken.getMessage());
        broken.picture().ifPresent(html -> {
            Path file = Path.of("coracle-history-" + seed + ".html").toAbsolutePath();
            try {
                Files.writeString(file, html);
                out.println("picture of the history: " + file);
            } catch (IOException e) {
                out.println("the picture of the history cannot be written: " + e);
            }
        });
        out.println(again(seed, onlyFaults, onlyOperations));
        if (shrinkRuns > 1 && failed == 1) {
            Shrunk shrunk = simulation.diary(line -> {}).shrink(seed, shrinkRuns);
            out.println("smaller, after " + shrunk.runs() + " runs: " + shrunk.faultCount() + " faults and "
                    + shrunk.operationCount() + " operations: "
                    + shrunk.violation().getMessage());
            out.println(again(seed, shrunk.faults(), shrunk.operations()));
        }
    }

    private String again(long seed, String faultNumbers, String operationNumbers) {
        return "again: ./coracle simulate --seed " + seed + " --seeds 1 --trace" + options()
                + (faultNumbers.equals("all") ? "" : " --only-faults \"" + faultNumbers + "\"")
                + (operationNumbers.equals("all") ? "" : " --only-operations \"" + operationNumbers + "\"");
    }

    /** Returns the command-line options that determine a simulation, apart from the seed. */
    private String options() {
        String options = (store ? " --store" : "")
                + (disk ? " --disk" : "")
                + (inPlace ? " --in-place" : "")
                + (pods ? " --pods" : "")
                + (hosts ? " --hosts" : "")
                + (effects ? " --effects" : "")
                + (placement ? " --placement" : "")
                + (bank ? " --bank" : "")
                + (nodes == 0 ? "" : " --nodes " + nodes);
        return faults == null
                ? options
                : options + " --faults "
                        + String.join(",", faults.stream().map(Fault::name).toList());
    }

    /** The statistics of all simulations, summed over the seeds. */
    private static final class Totals {
        private long seeds;
        private Duration time = Duration.ZERO;
        private long events;
        private long elections;
        private long operations;
        private long done;
        private long applied;
        private long restored;
        private long framesLost;
        private SeedReport.Checkpoints checkpoints = SeedReport.Checkpoints.NONE;
        private long realNanos;
        private final Map<Fault, Integer> faults = new EnumMap<>(Fault.class);

        void add(SeedReport report) {
            seeds++;
            time = time.plus(report.time());
            events += report.events();
            elections += report.elections();
            operations += report.operations();
            done += report.done();
            applied += report.applied();
            restored += report.restored();
            framesLost += report.framesLost();
            checkpoints = checkpoints.plus(report.checkpoints());
            report.faults().forEach((fault, times) -> faults.merge(fault, times, Integer::sum));
        }

        void print(PrintWriter out) {
            line(out, "seeds", seeds);
            out.printf("%-24s %,14.2f%n", "simulated hours", time.toMillis() / 3_600_000.0);
            line(out, "events", events);
            line(out, "events a second", (long) (events / Math.max(1e-9, realNanos / 1e9)));
            line(out, "elections", elections);
            line(out, "operations checked", operations);
            line(out, "  seen to be done", done);
            line(out, "commands applied", applied);
            line(out, "snapshots restored", restored);
            if (checkpoints.taken() > 0) {
                line(out, "checkpoints taken", checkpoints.taken());
                line(out, "  sent", checkpoints.sent());
                line(out, "  installed", checkpoints.installed());
                line(out, "  started from", checkpoints.startedFrom());
            }
            line(out, "frames lost", framesLost);
            faults.forEach((fault, times) -> line(out, "fault " + fault, times));
        }

        private static void line(PrintWriter out, String name, long value) {
            out.printf("%-24s %,14d%n", name, value);
        }
    }
}
