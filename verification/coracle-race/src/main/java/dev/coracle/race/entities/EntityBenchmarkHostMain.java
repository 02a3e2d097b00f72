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
import java.util.function.Supplier;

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
        List<RaftHost> hosts = start(
                Arrays.stream(arguments[0].split(",", -1)).map(Integer::valueOf).toList(),
                site,
                EntityBenchmarkHostMain::newBuilder);
        while (true) {
            BenchmarkProcessMain.answer(String.valueOf(
                    switch (Figure.valueOf(orders.take())) {
                        case HEAP -> ServiceUnderTest.usedHeapBytes();
                        case EVENTS -> PUBLISHED.sum();
                        case TASKS_AND_TIMERS ->
                            hosts.stream()
                                    .flatMap(host -> host.replicas().values().stream())
                                    .map(replica -> replica.effectsStatus())
                                    .mapToLong(status -> status.tasks() + status.timers())
                                    .sum();
                    }));
        }
    }

    private static RaftHostBuilder newBuilder() {
        RaftHostBuilder builder = Account.TYPE.addTo(RaftHost.builder(), SHARDS);
        EntityHost.of(builder).handler(Account.NOTIFY, (balance, attempt) -> new Account.Notified());
        return builder.shards(HandWrittenAccountStateMachine.SHARDS, HandWrittenAccountStateMachine.TYPE, SHARDS)
                .publisher(Account.BOOKED, Publisher.blocking(events -> PUBLISHED.add(events.size())));
    }

    /** Starts hosts in this process, and waits until their shards have leaders. */
    static List<RaftHost> start(
            List<Integer> numbers, BenchmarkClusterConfig site, Supplier<RaftHostBuilder> builders) {
        // Start the hosts concurrently, because starting a host of a new cluster blocks until a majority is running.
        List<CompletableFuture<RaftHost>> starts = numbers.stream()
                .map(number -> CompletableFuture.supplyAsync(
                        () -> start(number, site, builders.get()),
                        task -> DaemonThreadStarter.start("race-start-" + number, task::run)))
                .toList();
        List<RaftHost> hosts = starts.stream().map(CompletableFuture::join).toList();
        hosts.forEach(host -> host.awaitLeaders(Duration.ofMinutes(1)).join());
        return hosts;
    }

    private static RaftHost start(int number, BenchmarkClusterConfig site, RaftHostBuilder builder) {
        try {
            return builder.raftAddress(site.address(number))
                    .dataDirectory(site.folder().resolve("host-" + number))
                    .founders(site.addresses().toArray(String[]::new))
                    .start();
        } catch (StartException | StorageException e) {
            throw new IllegalStateException("Host " + (number + 1) + " did not start", e);
        }
    }
}
