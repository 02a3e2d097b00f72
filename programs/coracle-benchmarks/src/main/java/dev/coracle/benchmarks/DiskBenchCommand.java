package dev.coracle.benchmarks;

import dev.coracle.benchmarks.DiskBenchmarkProcess.Order;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code bench disk} command, which measures the cost of restarts, snapshots and snapshot transfers for a state in
 * RocksDB.
 */
@Command(
        name = "disk",
        description = {
            "Benchmarks a state that is larger than the heap.",
            "",
            "Measures restarts, snapshots, memory and transfers. Up to three members run as processes"
                    + " with -Xmx256m and keep rows of 1,000 random bytes in RocksDB. The rows are loaded in the"
                    + " order of their keys and changed at random. Needs Linux.",
        },
        mixinStandardHelpOptions = true)
final class DiskBenchCommand implements Callable<Integer> {
    private static final String ANY_PORT = "127.0.0.1:0";
    private static final String CHECKPOINTS = "checkpoints";
    private static final int RESTARTS = 3;

    /**
     * The amount of log, in megabytes, that follows the last snapshot. It is half the amount that triggers a snapshot,
     * which is what an average restart has to replay.
     */
    private static final int TAIL_MEGABYTES = 32;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--megabytes",
            paramLabel = "MB",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            defaultValue = "400,4000",
            description = "The sizes of the state, each measured separately; default ${DEFAULT-VALUE}.")
    private List<Integer> sizes = List.of();

    @Option(
            names = "--away",
            paramLabel = "SECONDS",
            defaultValue = "10",
            description = "How long a member is down under load; default ${DEFAULT-VALUE}.")
    private int awaySeconds;

    @Option(
            names = {"--data-dir", "--dir"},
            paramLabel = "DIR",
            description = "The directory for temporary data; default: the system's. Needs about six times --megabytes.")
    private @Nullable Path dataDirectory;

    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private long peakKibibytes;

    /** Creates the command. Picocli sets its options. */
    DiskBenchCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        sizes.forEach(size -> BenchCommand.require(spec, size > 0, "--megabytes", size, "must be at least 1"));
        BenchCommand.require(spec, awaySeconds >= 0, "--away", awaySeconds, "must not be negative");
        RocksDB.loadLibrary();
        BenchmarkEnvironment session =
                new BenchmarkEnvironment(BenchCommand.newDirectory(dataDirectory, "coracle-bench-disk-"));
        Runtime.getRuntime().addShutdownHook(new Thread(this::killAll, "coracle-bench-kill"));
        try (session) {
            MachineDescription machine = MachineDescription.here(session.directory());
            print(
                    "%d cores, %s, %s, RocksDB %s",
                    machine.cores(), machine.jvm(), machine.fileSystem(), RocksDB.rocksdbVersion());
            for (int megabytes : sizes) {
                Path directory = Files.createDirectory(session.directory().resolve("members"));
                try {
                    measure(directory, megabytes);
                } finally {
                    killAll();
                }
                BenchmarkEnvironment.delete(directory);
            }
        } catch (IOException e) {
            if (!session.isInterrupted()) {
                throw e;
            }
        }
        return session.isInterrupted() ? BenchCommand.INTERRUPTED : 0;
    }

    private void measure(Path directory, int megabytes) throws IOException, InterruptedException {
        print("%nA state of %,d MB", megabytes);
        peakKibibytes = 0;
        Member first = new Member(directory.resolve("first"), megabytes, ANY_PORT);
        first.awaitReady();
        long begin = System.nanoTime();
        first.ask(Order.FILL, megabytes);
        first.ask(Order.SETTLE);
        row("filling", "%.1f s", secondsSince(begin));
        row(
                "pause of the applier at a checkpoint",
                "median %.0f ms, longest %.0f ms",
                first.ask(Order.PAUSE, 50) / 1e6,
                first.ask(Order.PAUSE, 100) / 1e6);

        first.ask(Order.CHANGE, 1);
        row("snapshot after 1 MB of changes", "%.2f MB written", first.ask(Order.SNAPSHOT) / 1e6);

        first.ask(Order.CHANGE, Math.min(TAIL_MEGABYTES, megabytes));
        for (int i = 0; i < RESTARTS; i++) {
            first.kill();
            begin = System.nanoTime();
            first.start();
            first.awaitReady();
            row(
                    "restart after kill -9",
                    "%.2f s, %,d entries after the snapshot",
                    secondsSince(begin),
                    first.ask(Order.TAIL));
        }

        first.ask(Order.SETTLE);
        copy(first.directory.resolve(CHECKPOINTS), directory.resolve("copy"));
        Member second = join("a new member", directory.resolve("second"), first);
        first.ask(Order.LOAD);
        Member third = join("a new member under load", directory.resolve("third"), first);

        third.kill();
        long left = first.ask(Order.APPLIED);
        Thread.sleep(awaySeconds * 1_000L);
        long missed = first.ask(Order.APPLIED) - left;
        third.start();
        third.awaitReady();
        row(
                "away for " + awaySeconds + " s under load",
                "%,d MB missed, transfers: %d",
                missed / DiskBenchmarkProcess.ROWS_PER_MEGABYTE,
                third.ask(Order.TRANSFERS));
        for (Member member : List.of(first, second, third)) {
            member.notePeak();
        }
        row("resident memory, peak of any member", "%d MiB", peakKibibytes >> 10);
    }

    private Member join(String what, Path directory, Member first) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        Member member = new Member(directory, first.megabytes, first.address);
        // Wait for the snapshot transfer to begin. The member creates its checkpoints directory when the first bytes
        // arrive.
        while (member.process.isAlive() && !Files.exists(directory.resolve(CHECKPOINTS))) {
            Thread.sleep(5);
        }
        long transferBegin = System.nanoTime();
        member.awaitReady();
        row(
                what,
                "%.2f s, of which the transfer %.2f s; transfers: %d",
                secondsSince(begin),
                secondsSince(transferBegin + member.ask(Order.SINCE_TRANSFER)),
                member.ask(Order.TRANSFERS));
        return member;
    }

    /** Copies the files of the state machine's newest on-disk snapshot (checkpoint) to a new directory. */
    private void copy(Path checkpoints, Path to) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.list(checkpoints);
                Stream<Path> found = Files.list(all.max(Path::compareTo).orElseThrow())) {
            files = found.toList();
        }
        Files.createDirectory(to);
        long bytes = 0;
        long begin = System.nanoTime();
        for (int i = 0; i < files.size(); i++) {
            Path target = Files.copy(files.get(i), to.resolve(String.valueOf(i)));
            try (FileChannel copy = FileChannel.open(target, StandardOpenOption.WRITE)) {
                copy.force(true);
                bytes += copy.size();
            }
        }
        row(
                "copying and syncing the checkpoint",
                "%.2f s, %,d MB in %d files",
                secondsSince(begin),
                bytes / 1_000_000,
                files.size());
        BenchmarkEnvironment.delete(to);
    }

    private static double secondsSince(long beginNanos) {
        return (System.nanoTime() - beginNanos) / 1e9;
    }

    private void row(String what, String format, Object... values) {
        print("  %-40s %s", what, String.format(Locale.ROOT, format, values));
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }

    private void killAll() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    /** A handle for a {@link DiskBenchmarkProcess} that runs in a child process. */
    private final class Member {
        final Path directory;
        final int megabytes;
        final String peer;
        String address = ANY_PORT;
        private Process process;

        Member(Path directory, int megabytes, String peer) throws IOException {
            this.directory = directory;
            this.megabytes = megabytes;
            this.peer = peer;
            start();
        }

        void start() throws IOException {
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx256m",
                            "--enable-native-access=ALL-UNNAMED",
                            "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                            "-Dslf4j.internal.verbosity=ERROR",
                            "-cp",
                            System.getProperty("java.class.path"),
                            DiskBenchmarkProcess.class.getName(),
                            directory.toString(),
                            String.valueOf(megabytes),
                            address,
                            peer.equals(ANY_PORT) ? address : peer)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            processes.add(process);
        }

        /** Waits until the member serves reads. */
        void awaitReady() throws IOException {
            address = answer();
        }

        long ask(Order order) throws IOException {
            return ask(order, 0);
        }

        long ask(Order order, long number) throws IOException {
            process.outputWriter().append(order + " " + number + "\n").flush();
            return Long.parseLong(answer());
        }

        private String answer() throws IOException {
            String line = process.inputReader().readLine();
            if (line == null) {
                throw new IOException("the member in " + directory + " has exited");
            }
            return line;
        }

        void notePeak() throws IOException {
            peakKibibytes = Math.max(peakKibibytes, ask(Order.RESIDENT));
        }

        void kill() throws IOException {
            notePeak();
            process.destroyForcibly().onExit().join();
        }
    }
}
