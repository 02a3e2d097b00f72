package dev.coracle.benchmarks;

import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The {@code bench} command, which measures an in-process cluster of durable nodes under load, and compares it with the
 * raw disk. All files go into one new directory, which is deleted at the end, even after an interrupt.
 */
@Command(
        name = "bench",
        description = {
            "Benchmarks a cluster on this machine.",
            "",
            "The members run in one process, communicate over loopback, and acknowledge a write once a"
                    + " majority has it on disk. One client keeps a fixed number of proposals in flight. Results"
                    + " are also given relative to the disk's fdatasync time, measured before and after each run,"
                    + " so that machines can be compared.",
        },
        mixinStandardHelpOptions = true,
        subcommands = {WalBenchCommand.class, DiskBenchCommand.class, ViewsBenchCommand.class})
public final class BenchCommand implements Callable<Integer> {
    private static final String PREFIX = "coracle-bench-";

    /** The exit status of a process that was terminated by SIGINT. */
    static final int INTERRUPTED = 130;

    private static final int MOST_NODES = 9;
    private static final int MOST_IN_FLIGHT = 65_536;
    private static final int MOST_BYTES = 1 << 20;
    private static final int ALL_PERCENT = 100;
    static final int MOST_SECONDS = 3_600;

    /** The default limit on the total size of a node's pending proposals, including a fixed overhead per proposal. */
    private static final long MOST_PENDING_BYTES = 64 << 20;

    private static final int PENDING_OVERHEAD_BYTES = 192;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--nodes",
            paramLabel = "NUMBER",
            defaultValue = "3",
            description = "The number of members, 1 to " + MOST_NODES + "; default ${DEFAULT-VALUE}.")
    private int nodes;

    @Option(
            names = "--in-flight",
            paramLabel = "NUMBER",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            defaultValue = "1,64,256,1024",
            description = "How many proposals are in flight, 1 to " + MOST_IN_FLIGHT
                    + "; each value is measured separately; default ${DEFAULT-VALUE}.")
    private int[] inFlight;

    @Option(
            names = "--size",
            paramLabel = "BYTES",
            defaultValue = "128",
            description = "The size of a proposal, 1 to " + MOST_BYTES + "; default ${DEFAULT-VALUE}.")
    private int size;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            defaultValue = "10",
            description = "The duration of each measurement, 1 to " + MOST_SECONDS + "; default ${DEFAULT-VALUE}.")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "3",
            description = "The warm-up before each measurement, 0 to " + MOST_SECONDS + "; default ${DEFAULT-VALUE}.")
    private int warmUpSeconds;

    @Option(
            names = "--via",
            paramLabel = "WHOM",
            defaultValue = "leader",
            converter = ProposalTarget.Converter.class,
            description =
                    "Where requests are sent: the leader, or any member in turn (leader, any); default ${DEFAULT-VALUE}.")
    private ProposalTarget via;

    @Option(
            names = "--reads",
            paramLabel = "PERCENT",
            defaultValue = "0",
            description = "The percentage of requests that are linearizable reads, 0 to 100; default ${DEFAULT-VALUE}.")
    private int readPercent;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description = "A directory on the file system to measure; default: the system's temporary directory.")
    private @Nullable Path dataDirectory;

    @Option(names = "--json", paramLabel = "FILE", description = "Writes all results to this file.")
    private @Nullable Path json;

    /** Creates the command. Picocli sets its options. */
    public BenchCommand() {}

    @Override
    public Integer call() throws IOException, StartException, StorageException {
        validate();
        BenchmarkEnvironment session = new BenchmarkEnvironment(newDirectory(dataDirectory, PREFIX));
        try (session) {
            run(session);
        } catch (IOException | StartException | StorageException | RuntimeException e) {
            if (!session.isInterrupted()) {
                throw e;
            }
        }
        return session.isInterrupted() ? INTERRUPTED : 0;
    }

    /**
     * Creates a directory for one run inside {@code parent}, or in the system's temporary directory if {@code parent}
     * is null.
     */
    static Path newDirectory(@Nullable Path parent, String prefix) throws IOException {
        return parent == null
                ? Files.createTempDirectory(prefix)
                : Files.createTempDirectory(Files.createDirectories(parent), prefix);
    }

    private void run(BenchmarkEnvironment session) throws IOException, StartException, StorageException {
        PrintWriter out = spec.commandLine().getOut();
        BenchmarkReport report = new BenchmarkReport(
                MachineDescription.here(session.directory()),
                nodes,
                size,
                via,
                readPercent,
                warmUpSeconds,
                seconds,
                new ArrayList<>());
        report.printHead(out);
        session.cluster().start(nodes, session.directory());
        for (int number : inFlight) {
            ThroughputAndLatencyResult measurement = measure(session, number);
            report.measurements().add(measurement);
            BenchmarkReport.print(measurement, out);
        }
        if (json != null) {
            report.writeJson(json);
        }
    }

    private void validate() {
        require(nodes >= 1 && nodes <= MOST_NODES, "--nodes", nodes, "must be from 1 to " + MOST_NODES);
        require(readPercent >= 0 && readPercent <= ALL_PERCENT, "--reads", readPercent, "must be from 0 to 100");
        require(size >= 1 && size <= MOST_BYTES, "--size", size, "must be from 1 to " + MOST_BYTES);
        for (int number : inFlight) {
            require(
                    number >= 1 && number <= MOST_IN_FLIGHT,
                    "--in-flight",
                    number,
                    "must be from 1 to " + MOST_IN_FLIGHT);
            long bytes = (long) number * (size + PENDING_OVERHEAD_BYTES);
            require(
                    bytes <= MOST_PENDING_BYTES,
                    "--in-flight",
                    number,
                    "must be at most " + MOST_PENDING_BYTES / (size + PENDING_OVERHEAD_BYTES) + " for proposals of "
                            + size + " bytes, since a node accepts at most 64 MiB of pending proposals");
        }
        validate(spec, seconds, warmUpSeconds, json);
    }

    /** Validates the options that all disk benchmarks share. */
    static void validate(CommandSpec spec, int seconds, int warmUpSeconds, @Nullable Path json) {
        Path target = json == null ? null : json.toAbsolutePath();
        if (target != null && !Files.isWritable(Files.exists(target) ? target : target.resolveSibling("."))) {
            throw new ParameterException(spec.commandLine(), "--json: " + json + " must be a file that can be written");
        }
        require(
                spec,
                seconds >= 1 && seconds <= MOST_SECONDS,
                "--seconds",
                seconds,
                "must be from 1 to " + MOST_SECONDS);
        require(
                spec,
                warmUpSeconds >= 0 && warmUpSeconds <= MOST_SECONDS,
                "--warm-up",
                warmUpSeconds,
                "must be from 0 to " + MOST_SECONDS);
    }

    private void require(boolean holds, String option, int value, String rule) {
        require(spec, holds, option, value, rule);
    }

    static void require(CommandSpec spec, boolean holds, String option, int value, String rule) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), option + ": " + value + " " + rule);
        }
    }

    private ThroughputAndLatencyResult measure(BenchmarkEnvironment session, int number) throws IOException {
        LocalCluster cluster = session.cluster();
        var leader = cluster.leader();
        long term = leader.status().term();
        ClosedLoopLoadGenerator loop =
                new ClosedLoopLoadGenerator(number, requests(cluster, leader), BenchCommand::isFinal);
        loop.run(TimeUnit.SECONDS.toNanos(warmUpSeconds));
        loop.drain();
        AllocationMeter allocation = new AllocationMeter();
        DiskSyncBenchmark.Syncs rawBefore = DiskSyncBenchmark.measure(session.directory());
        long syncs = cluster.syncs();
        long bytes = allocation.totalBytes();
        ClosedLoopLoadGenerator.Result result = loop.run(TimeUnit.SECONDS.toNanos(seconds));
        bytes = allocation.totalBytes() - bytes;
        syncs = cluster.syncs() - syncs;
        loop.drain();
        DiskSyncBenchmark.Syncs rawAfter = DiskSyncBenchmark.measure(session.directory());
        boolean leaderChanged = cluster.leader().status().term() != term;
        return ThroughputAndLatencyResult.of(number, result, syncs, bytes, rawBefore, rawAfter, leaderChanged);
    }

    /**
     * Checks whether a request's failure must abort the benchmark. A {@code RaftException} is normal in a running
     * cluster and does not abort it, unless the exception says that the member has stopped.
     */
    private static boolean isFinal(Throwable cause) {
        return !(cause instanceof RaftException failure) || failure.kind() == RaftException.Kind.STOPPED;
    }

    /** Returns a supplier that sends one request per call, with reads spread evenly among the writes. */
    private Supplier<CompletableFuture<?>> requests(
            LocalCluster cluster, Raft<byte[], @Nullable Void, CountingStateMachine> leader) {
        byte[] command = new byte[size];
        Arrays.fill(command, (byte) 'x');
        var asked = via == ProposalTarget.LEADER ? List.of(leader) : cluster.members();
        int[] turn = {0};
        int[] share = {0};
        return () -> {
            var member = asked.get(turn[0]++ % asked.size());
            share[0] += readPercent;
            if (share[0] < ALL_PERCENT) {
                return member.propose(command);
            }
            share[0] -= ALL_PERCENT;
            return member.read(CountingStateMachine::count);
        };
    }
}
