package dev.coracle.race.groups;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcessMain;
import dev.coracle.race.store.ServiceUnderTest;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A child process of the {@code race groups grow} benchmark. It runs one host of a cluster whose shards have three
 * replicas each, and responds to each input command with a number.
 */
final class ScaleOutHostMain implements StorageObserver {
    static final String SHARDS = "recent";
    static final int SHARD_COUNT = 96;

    /** The number of recent commands that each shard keeps in its state. */
    static final int KEPT_COMMANDS = 500;

    /**
     * The bytes of state that a shard keeps per command. The value is large so that the state machines, rather than
     * buffered log entries, dominate the measured heap.
     */
    private static final int KEPT_BYTES = 1 << 10;

    private static final LongAdder STARTED_REPLICAS = new LongAdder();
    private static final Queue<WeakReference<Recent>> STATES = new ConcurrentLinkedQueue<>();

    static final GroupType<byte[], Long, Recent> TYPE = type(name -> new Recent());

    /** The metrics that the benchmark can request from this process. */
    enum Figure {
        /** The heap usage in bytes after a garbage collection. */
        HEAP,
        /**
         * The total size of all state machines that are still in memory after a garbage collection. This includes the
         * state machines of removed replicas, if they have leaked.
         */
        STATES,
        /** The total number of bytes that this host's log has synced to disk. */
        WRITTEN,
        PROCESSOR_NANOS,
        /** The number of replicas on this host whose state machine has become non-empty. */
        STARTED_REPLICAS
    }

    /** A state machine that keeps its most recent commands. */
    static final class Recent implements StateMachine<byte[], Long> {
        private final Deque<byte[]> commands = new ArrayDeque<>();

        private volatile long bytes;

        @Override
        public Long apply(byte[] command) {
            countStart();
            commands.add(Arrays.copyOf(command, KEPT_BYTES));
            if (commands.size() > KEPT_COMMANDS) {
                commands.remove();
            }
            bytes = (long) commands.size() * KEPT_BYTES;
            return (long) commands.size();
        }

        private void countStart() {
            if (commands.isEmpty()) {
                STARTED_REPLICAS.increment();
            }
        }

        @Override
        public PinnedState snapshot() {
            List<byte[]> pinned = List.copyOf(commands);
            return out -> {
                for (byte[] command : pinned) {
                    out.write(command);
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            countStart();
            commands.clear();
            for (byte[] next = in.readNBytes(KEPT_BYTES); next.length > 0; next = in.readNBytes(KEPT_BYTES)) {
                commands.add(next);
            }
            bytes = (long) commands.size() * KEPT_BYTES;
        }
    }

    private final LongAdder written = new LongAdder();

    private ScaleOutHostMain() {}

    private static GroupType<byte[], Long, Recent> type(Function<String, Recent> states) {
        return GroupType.of("recent", states, Codec.bytes(), Codec.int64()).replicas(3);
    }

    private static Recent newWatchedState(String group) {
        Recent state = new Recent();
        STATES.add(new WeakReference<>(state));
        return state;
    }

    private static long stateBytes() {
        System.gc();
        return STATES.stream()
                .flatMap(state -> Stream.ofNullable(state.get()))
                .mapToLong(state -> state.bytes)
                .sum();
    }

    static String address(BenchmarkClusterConfig site, int number) {
        return BenchmarkClusterConfig.HOST + ":" + site.ports().get(number);
    }

    /**
     * Runs one host. The first three hosts bootstrap the cluster, and the others join it.
     *
     * @param arguments the host's 0-based number, followed by the cluster's settings
     */
    public static void main(String[] arguments) throws InterruptedException, StartException, StorageException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> BenchmarkProcessMain.fail(failure));
        BlockingQueue<String> orders = BenchmarkProcessMain.readOrders();
        int number = Integer.parseInt(arguments[0]);
        BenchmarkClusterConfig site =
                BenchmarkClusterConfig.parse(Arrays.asList(arguments).subList(1, arguments.length));
        String[] founders = IntStream.range(0, BenchmarkNode.COUNT)
                .mapToObj(first -> address(site, first))
                .toArray(String[]::new);
        ScaleOutHostMain process = new ScaleOutHostMain();
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(address(site, number))
                .dataDirectory(site.folder().resolve("host-" + number))
                .shards(SHARDS, type(ScaleOutHostMain::newWatchedState), SHARD_COUNT)
                .storageObserver(process);
        RaftHost unused = (number < BenchmarkNode.COUNT ? builder.founders(founders) : builder.join(founders)).start();
        while (true) {
            BenchmarkProcessMain.answer(String.valueOf(
                    switch (Figure.valueOf(orders.take())) {
                        case HEAP -> ServiceUnderTest.usedHeapBytes();
                        case STATES -> stateBytes();
                        case WRITTEN -> process.written.sum();
                        case PROCESSOR_NANOS ->
                            ProcessHandle.current()
                                    .info()
                                    .totalCpuDuration()
                                    .orElseThrow()
                                    .toNanos();
                        case STARTED_REPLICAS -> STARTED_REPLICAS.sum();
                    }));
        }
    }

    @Override
    public void onSync(long nanos, long bytes, long records) {
        written.add(bytes);
    }
}
