package dev.coracle.benchmarks;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.rocksdb.RocksDbReader;
import dev.coracle.rocksdb.RocksDbStateMachine;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code bench views} command, which measures reads of RocksDB views and their effect on writes. */
@Command(
        name = "views",
        description = {
            "Benchmarks reads of RocksDB on other threads.",
            "",
            "One member keeps 200,000 rows of 100 bytes in RocksDB. Measures the slowest write with and without a"
                    + " running scan, and linearizable reads of 1,000 random rows on one and on two threads.",
        },
        mixinStandardHelpOptions = true)
final class ViewsBenchCommand implements Callable<Integer> {
    private static final int ROWS = 200_000;
    private static final int ROW_BYTES = 100;
    private static final int ROWS_PER_READ = 1_000;
    private static final int READS_IN_FLIGHT = 8;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            defaultValue = "3",
            description = "How long each measurement runs; default ${DEFAULT-VALUE}.")
    private int seconds;

    @Option(
            names = {"--data-dir", "--dir"},
            paramLabel = "DIR",
            description = "The directory for temporary data; default: the system's.")
    private @Nullable Path dataDirectory;

    /** Creates the command. Picocli sets its options. */
    ViewsBenchCommand() {}

    @Override
    public Integer call() throws Exception {
        BenchCommand.require(spec, seconds >= 1 && seconds <= 3600, "--seconds", seconds, "must be from 1 to 3600");
        RocksDB.loadLibrary();
        ExecutorService one = Executors.newFixedThreadPool(1);
        ExecutorService two = Executors.newFixedThreadPool(2);
        try (var session = new BenchmarkEnvironment(BenchCommand.newDirectory(dataDirectory, "coracle-bench-views-"));
                var raft = Raft.builder(new Rows(), Codec.int64(), Codec.int64())
                        .raftAddress("127.0.0.1:0")
                        .dataDirectory(session.directory())
                        .requestTimeout(Duration.ofMinutes(1))
                        .start()) {
            MachineDescription machine = MachineDescription.here(session.directory());
            print(
                    "%d cores, %s, %s, RocksDB %s",
                    machine.cores(), machine.jvm(), machine.fileSystem(), RocksDB.rocksdbVersion());
            raft.propose((long) ROWS).get();
            raft.snapshot().get();
            readsPerSecond(raft, two); // Warms up the cache and the compiler.
            print("reads on one thread:   %,.0f per second", readsPerSecond(raft, one));
            print("reads on two threads:  %,.0f per second", readsPerSecond(raft, two));
            var idle = new CompletableFuture<Long>().completeOnTimeout(0L, seconds, TimeUnit.SECONDS);
            print("writes without a scan: %s", writeUntil(raft, idle));
            CompletableFuture<Long> scan = read(raft, one, this::scan);
            print("writes during a scan:  %s; %,d rows scanned", writeUntil(raft, scan), scan.get());
        } finally {
            one.shutdown();
            two.shutdown();
        }
        return 0;
    }

    private double readsPerSecond(Raft<Long, Long, Rows> raft, Executor readers) {
        Queue<CompletableFuture<Long>> running = new ArrayDeque<>();
        long reads = 0;
        long begin = System.nanoTime();
        for (; isRunning(begin); reads++) {
            running.add(read(raft, readers, ViewsBenchCommand::getRandomRows));
            if (running.size() == READS_IN_FLIGHT) {
                running.remove().join();
            }
        }
        running.forEach(CompletableFuture::join);
        return reads * 1e9 / (System.nanoTime() - begin);
    }

    /** Proposes one command after another until a future is done, and describes their latency. */
    private static String writeUntil(Raft<Long, Long, Rows> raft, CompletableFuture<Long> end) {
        long writes = 0;
        long slowestNanos = 0;
        for (; !end.isDone(); writes++) {
            long begin = System.nanoTime();
            raft.propose(1L).join();
            slowestNanos = Math.max(slowestNanos, System.nanoTime() - begin);
        }
        return String.format(Locale.ROOT, "%,d, the slowest in %.1f ms", writes, slowestNanos / 1e6);
    }

    private CompletableFuture<Long> read(
            Raft<Long, Long, Rows> raft, Executor readers, Function<RocksDbReader, Long> query) {
        return raft.readAsync(
                Consistency.LINEARIZABLE, rows -> rows.read(readers, query), Duration.ofSeconds(seconds + 60L));
    }

    private static long getRandomRows(RocksDbReader view) {
        long found = 0;
        for (int i = 0; i < ROWS_PER_READ; i++) {
            found += view.get(key(ThreadLocalRandom.current().nextInt(ROWS))) == null ? 0 : 1;
        }
        return found;
    }

    /** Scans a view repeatedly for the duration of a measurement, and returns the number of rows. */
    private long scan(RocksDbReader view) {
        long[] rows = {0};
        for (long begin = System.nanoTime(); isRunning(begin); ) {
            view.scan(new byte[0], (key, value) -> ++rows[0] > 0);
        }
        return rows[0];
    }

    private boolean isRunning(long beginNanos) {
        return System.nanoTime() - beginNanos < TimeUnit.SECONDS.toNanos(seconds);
    }

    private static byte[] key(long row) {
        return ByteBuffer.allocate(Long.BYTES).putLong(row).array();
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }

    /** A state machine whose command is the number of rows to write, starting at the first key. */
    private static final class Rows extends RocksDbStateMachine<Long, Long> {
        @Override
        public Long apply(Long count) {
            for (long row = 0; row < count; row++) {
                put(key(row), new byte[ROW_BYTES]);
            }
            return count;
        }

        CompletableFuture<Long> read(Executor readers, Function<RocksDbReader, Long> query) {
            return readView(readers, query);
        }
    }
}
