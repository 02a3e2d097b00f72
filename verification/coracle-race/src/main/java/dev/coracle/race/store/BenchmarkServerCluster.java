package dev.coracle.race.store;

import dev.coracle.race.AeronIdleStrategy;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkJar;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcess;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.ClusterTimeoutSettings;
import dev.coracle.race.SystemUnderTest;
import dev.coracle.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;

/**
 * A benchmark cluster of three servers, each in its own process, together with their clients in this process. The
 * servers run either etcd or a {@link ServiceUnderTest}, and store their data durably.
 */
final class BenchmarkServerCluster implements AutoCloseable {
    static final String HEAP = "-Xmx512m";

    /** The request timeout. It also limits how long the first request waits for the servers to start. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final BenchmarkProcessManager trials;
    private final BenchmarkClusterConfig site;
    private final List<BenchmarkProcess> processes = new ArrayList<>();
    private final List<Runnable> disconnections = new ArrayList<>();

    /** Starts the processes. */
    BenchmarkServerCluster(BenchmarkProcessManager trials, ServiceUnderTest service)
            throws IOException, BenchmarkFailedException {
        this(
                trials,
                (place, node) -> BenchmarkJar.of(SystemUnderTest.CORACLE)
                        .command(
                                List.of(HEAP, "-XX:+ExitOnOutOfMemoryError"),
                                ServiceUnderTest.class,
                                List.of(service.name(), String.valueOf(node)),
                                place));
    }

    /**
     * Starts three server processes.
     *
     * @param commands returns the command line that starts the server with a given number
     */
    BenchmarkServerCluster(
            BenchmarkProcessManager trials, BiFunction<BenchmarkClusterConfig, Integer, List<String>> commands)
            throws IOException, BenchmarkFailedException {
        this.trials = trials;
        site = trials.newSite(ClusterTimeoutSettings.USUAL, AeronIdleStrategy.YIELD);
        for (int node = 0; node < BenchmarkNode.COUNT; node++) {
            processes.add(trials.start(commands.apply(site, node)));
        }
    }

    /** Opens a new client that calls the leader through etcd's API. */
    EtcdBenchmarkClient etcdApi() throws InterruptedException, BenchmarkFailedException {
        EtcdBenchmarkClient api = new EtcdBenchmarkClient(site);
        disconnections.add(api::close);
        return api;
    }

    /** Opens a new connection to Coracle's store, and waits for its first response. */
    Store store() {
        Store store = Store.builder().requestTimeout(PATIENCE).connect(client -> client.addresses(site.addresses()));
        disconnections.add(store::close);
        var unused = store.status();
        return store;
    }

    /** A new connection to ZooKeeper. */
    CuratorFramework curator() {
        CuratorFramework client = ZooKeeperLauncher.connect(site);
        disconnections.add(client::close);
        return client;
    }

    /** The processor time that the servers and this process have used. */
    long processorNanos() {
        return Stream.concat(
                        Stream.of(ProcessHandle.current()),
                        processes.stream().map(server -> server.process().toHandle()))
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .mapToLong(Duration::toNanos)
                .sum();
    }

    /** Returns the highest heap usage of any server after a garbage collection. */
    long heapBytes() throws InterruptedException, BenchmarkFailedException {
        long most = 0;
        for (BenchmarkProcess process : processes) {
            process.tell("heap");
            String answer = process.poll(PATIENCE.toMillis());
            if (answer == null) {
                throw new BenchmarkFailedException("a server did not answer in " + PATIENCE.toSeconds() + " s");
            }
            most = Math.max(most, Long.parseLong(answer));
        }
        return most;
    }

    /**
     * Shuts down the clients and servers. Throws if a server had already exited, because the other two may have masked
     * that failure.
     */
    @Override
    public void close() throws BenchmarkFailedException {
        try {
            disconnections.forEach(Runnable::run);
            for (BenchmarkProcess process : processes) {
                if (!process.process().isAlive()) {
                    throw new BenchmarkFailedException("a server " + process.failure());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            trials.discard(processes.stream().map(BenchmarkProcess::process).toList(), site);
        }
    }
}
