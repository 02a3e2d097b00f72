package dev.coracle.race.entities;

import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.EntityHost;
import dev.coracle.node.StorageException;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkProcessMain;
import dev.coracle.race.DaemonThreadStarter;
import dev.coracle.race.store.ServiceUnderTest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/**
 * A child process of the {@code race entities} benchmark that runs one host or all three. It prints a metric whenever
 * the benchmark requests one.
 */
final class EntityBenchmarkHostMain {
    static final int SHARDS = 4;

    /** The metrics that the benchmark can request from this process. */
    enum Figure {
        /** The heap usage in bytes after a garbage collection. */
        HEAP,
        /** The number of events that this process's publishers have received. */
        EVENTS,
        /**
         * The number of pending background tasks and timers in all replicas. A finished task still counts until the
         * command with its result has been applied.
         */
        TASKS_AND_TIMERS
    }

    private static final LongAdder PUBLISHED = new LongAdder();

    private EntityBenchmarkHostMain() {}

    /**
     * Starts the hosts.
     *
     * @param arguments a comma-separated list of the numbers of the hosts to start, followed by the cluster's settings
     *     in the format of {@code BenchmarkClusterConfig.parse}
     */
    public static void main(String[] arguments) throws InterruptedException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> BenchmarkProcessMain.fail(failure));
        BlockingQueue<String> orders = BenchmarkProcessMain.readOrders();
        BenchmarkClusterConfig site =
                BenchmarkClusterConfig.parse(Arrays.asList(arguments).subList(1, arguments.length));
        // Start the hosts concurrently, because starting a host of a new cluster blocks until a majority is running.
        List<CompletableFuture<RaftHost>> starts = Arrays.stream(arguments[0].split(",", -1))
                .map(number -> CompletableFuture.supplyAsync(
                        () -> start(Integer.parseInt(number), site),
                        task -> DaemonThreadStarter.start("race-start-" + number, task::run)))
                .toList();
        starts.forEach(start -> start.join().awaitLeaders(Duration.ofMinutes(1)).join());
        while (true) {
            BenchmarkProcessMain.answer(String.valueOf(
                    switch (Figure.valueOf(orders.take())) {
                        case HEAP -> ServiceUnderTest.usedHeapBytes();
                        case EVENTS -> PUBLISHED.sum();
                        case TASKS_AND_TIMERS ->
                            starts.stream()
                                    .flatMap(start -> start.join().replicas().values().stream())
                                    .map(replica -> replica.effectsStatus())
                                    .mapToLong(status -> status.tasks() + status.timers())
                                    .sum();
                    }));
        }
    }

    private static RaftHost start(int number, BenchmarkClusterConfig site) {
        RaftHostBuilder builder = Account.TYPE.addTo(RaftHost.builder(), SHARDS);
        EntityHost.of(builder).handler(Account.NOTIFY, (balance, attempt) -> new Account.Notified());
        try {
            return builder.shards(HandWrittenAccountStateMachine.SHARDS, HandWrittenAccountStateMachine.TYPE, SHARDS)
                    .raftAddress(site.address(number))
                    .dataDirectory(site.folder().resolve("host-" + number))
                    .founders(site.addresses().toArray(String[]::new))
                    .publisher(Account.BOOKED, Publisher.blocking(events -> PUBLISHED.add(events.size())))
                    .start();
        } catch (StartException | StorageException e) {
            throw new IllegalStateException("Host " + (number + 1) + " did not start", e);
        }
    }
}
