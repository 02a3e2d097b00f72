package dev.coracle.benchmarks;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftStatus;
import dev.coracle.node.StorageObserver;
import dev.coracle.rocksdb.RocksDbStateMachine;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * A member for {@code bench disk} that runs in its own process. It prints its address once it serves reads, and then
 * responds to each command on standard input with a number. It exits when that input is closed.
 */
final class DiskBenchmarkProcess implements StorageObserver {
    static final int ROWS_PER_MEGABYTE = 1_000;
    static final int LOAD_MEGABYTES_PER_SECOND = 4;

    private static final int ROW_BYTES = 1_000;
    private static final int IN_FLIGHT = 256;
    private static final int LOAD_STEPS_PER_SECOND = 20;

    /** The commands that a member process accepts. Some take a numeric argument. */
    enum Order {
        /** Writes the given number of megabytes under ascending keys. */
        FILL,
        /** Overwrites the given number of megabytes under random keys. */
        CHANGE,
        /** Starts a background load that keeps overwriting rows. */
        LOAD,
        /** Takes a snapshot, and then waits until RocksDB has finished its compactions. */
        SETTLE,
        /**
         * Takes a snapshot with compactions disabled, and returns the number of bytes that the process wrote for it.
         */
        SNAPSHOT,
        /** Returns the given percentile of the checkpoint durations, in nanoseconds. */
        PAUSE,
        /** Returns the number of log entries after the latest snapshot. */
        TAIL,
        /** Returns the last applied index. */
        APPLIED,
        /** Returns the nanoseconds that have passed since the member last stored a received snapshot. */
        SINCE_TRANSFER,
        /** Returns the number of snapshots that the member has received. */
        TRANSFERS,
        /** Returns the process's peak resident memory in KiB. */
        RESIDENT
    }

    private final AtomicLong transfers = new AtomicLong();
    private final Rows machine = new Rows();
    private final Raft<byte[], @Nullable Void, Rows> raft;
    private final long rows;
    private volatile long transferNanos;

    private DiskBenchmarkProcess(Path directory, long megabytes, String address, String peer) throws Exception {
        rows = megabytes * ROWS_PER_MEGABYTE;
        var builder = Raft.builder(machine, Codec.bytes(), Codec.nothing())
                .raftAddress(address)
                .dataDirectory(directory)
                .requestTimeout(Duration.ofMinutes(10))
                .snapshotBytesPerSecond(0)
                .storageObserver(this);
        raft = (peer.equals(address) ? builder.bootstrap() : builder.join(peer)).start();
        raft.read(state -> true).get();
    }

    /**
     * Runs a member. The arguments are its data directory, the state's size in megabytes, its address, and the first
     * member's address.
     */
    public static void main(String[] arguments) {
        try {
            DiskBenchmarkProcess member = new DiskBenchmarkProcess(
                    Path.of(arguments[0]), Long.parseLong(arguments[1]), arguments[2], arguments[3]);
            System.out.println(member.raft.raftAddress());
            BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = orders.readLine(); line != null; line = orders.readLine()) {
                String[] words = line.split(" ", -1);
                System.out.println(member.obey(Order.valueOf(words[0]), Long.parseLong(words[1])));
            }
            Runtime.getRuntime().halt(0);
        } catch (Exception e) {
            fail(e);
        }
    }

    private static void fail(Throwable cause) {
        System.err.println("a member failed: " + cause);
        Runtime.getRuntime().halt(1);
    }

    @Override
    public void onSnapshotReceived(long from) {
        transferNanos = System.nanoTime();
        transfers.incrementAndGet();
    }

    private long obey(Order order, long number) throws Exception {
        return switch (order) {
            case FILL -> write(number * ROWS_PER_MEGABYTE, row -> row);
            case CHANGE -> change(number * ROWS_PER_MEGABYTE);
            case LOAD -> {
                new Thread(this::load, "load").start();
                yield 0;
            }
            case SETTLE -> {
                long index = raft.snapshot().get();
                while (raft.read(Rows::isCompacting).get()) {
                    Thread.sleep(100);
                }
                yield index;
            }
            case SNAPSHOT -> {
                raft.read(state -> state.compact(false)).get();
                long before = ofProcess("io", "wchar");
                raft.snapshot().get();
                long written = ofProcess("io", "wchar") - before;
                raft.read(state -> state.compact(true)).get();
                yield written;
            }
            case PAUSE ->
                machine.pauses.stream().sorted().toList().get((int) number * (machine.pauses.size() - 1) / 100);
            case TAIL -> {
                RaftStatus status = raft.status();
                yield status.applied() - status.snapshotIndex();
            }
            case APPLIED -> raft.status().applied();
            case SINCE_TRANSFER -> System.nanoTime() - transferNanos;
            case TRANSFERS -> transfers.get();
            case RESIDENT -> ofProcess("status", "VmHWM");
        };
    }

    private void load() {
        try {
            for (long due = System.nanoTime(); ; due += 1_000_000_000 / LOAD_STEPS_PER_SECOND) {
                Thread.sleep(Math.max(0, (due - System.nanoTime()) / 1_000_000));
                change(LOAD_MEGABYTES_PER_SECOND * ROWS_PER_MEGABYTE / LOAD_STEPS_PER_SECOND);
                // Limit how far the schedule can fall behind, so that a delay is not followed by a long burst.
                due = Math.max(due, System.nanoTime() - 1_000_000_000);
            }
        } catch (InterruptedException e) {
            fail(e);
        }
    }

    private long change(long count) throws InterruptedException {
        return write(count, row -> ThreadLocalRandom.current().nextLong(rows));
    }

    private long write(long count, LongUnaryOperator keys) throws InterruptedException {
        Semaphore window = new Semaphore(IN_FLIGHT);
        for (long i = 0; i < count; i++) {
            byte[] row = new byte[ROW_BYTES];
            ThreadLocalRandom.current().nextBytes(row);
            ByteBuffer.wrap(row).putLong(keys.applyAsLong(i));
            window.acquire();
            CompletableFuture<?> unused = raft.propose(row).whenComplete((result, failure) -> {
                if (failure != null) {
                    fail(failure);
                }
                window.release();
            });
        }
        window.acquire(IN_FLIGHT);
        return count;
    }

    private static long ofProcess(String file, String field) throws IOException {
        return Files.readAllLines(Path.of("/proc/self", file)).stream()
                .filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    /** A state machine that stores each command as a row, keyed by its first eight bytes. */
    private static final class Rows extends RocksDbStateMachine<byte[], @Nullable Void> {
        final List<Long> pauses = new CopyOnWriteArrayList<>();

        @Override
        // Suppresses a false warning: the null checker loses the result's nullness through inheritance.
        @SuppressWarnings("NullAway")
        public @Nullable Void apply(byte[] row) {
            put(Arrays.copyOf(row, Long.BYTES), row);
            return null;
        }

        @Override
        public synchronized void checkpoint(Path target) throws IOException {
            long begin = System.nanoTime();
            super.checkpoint(target);
            pauses.add(System.nanoTime() - begin);
        }

        boolean isCompacting() {
            try {
                return db().getLongProperty("rocksdb.compaction-pending") > 0
                        || db().getLongProperty("rocksdb.num-running-compactions") > 0;
            } catch (RocksDBException e) {
                throw new IllegalStateException(e);
            }
        }

        boolean compact(boolean on) {
            try {
                db().setOptions(MutableColumnFamilyOptions.builder()
                        .setDisableAutoCompactions(!on)
                        .build());
                return on;
            } catch (RocksDBException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
