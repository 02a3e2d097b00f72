package dev.coracle.race.store;

import dev.coracle.StartException;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.node.StorageException;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNodeConfig;
import dev.coracle.race.BenchmarkProcessMain;
import dev.coracle.race.CoracleNode;
import dev.coracle.store.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;

/** The services that {@code race store} measures. This enum is also the main class of their server processes. */
public enum ServiceUnderTest {
    /** Coracle's store with its defaults. */
    CORACLE,
    /** Coracle's store, which also serves etcd's API. */
    CORACLE_AS_ETCD,
    /** ZooKeeper, with Curator's locks. */
    CURATOR;

    /**
     * Starts a server. Whenever a line arrives on standard input, this process collects garbage and prints its heap
     * usage in bytes.
     *
     * @param arguments the name of the service, the server's number, and the arguments that encode a
     *     {@code BenchmarkClusterConfig}
     */
    public static void main(String[] arguments)
            throws IOException, InterruptedException, StartException, StorageException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> BenchmarkProcessMain.fail(failure));
        BlockingQueue<String> questions = BenchmarkProcessMain.readOrders();
        int number = Integer.parseInt(arguments[1]);
        BenchmarkClusterConfig site =
                BenchmarkClusterConfig.parse(Arrays.asList(arguments).subList(2, arguments.length));
        BenchmarkNodeConfig place = new BenchmarkNodeConfig(
                number, site, Files.createDirectory(site.folder().resolve("node-" + number)));
        switch (valueOf(arguments[0])) {
            case CORACLE -> Store.start(member -> CoracleNode.configure(member, place));
            case CORACLE_AS_ETCD ->
                EtcdServer.builder(EtcdBenchmarkClient.clientUrl(site, number))
                        .start(Store.start(member -> CoracleNode.configure(member, place)));
            case CURATOR -> ZooKeeperLauncher.start(place);
        }
        while (true) {
            questions.take();
            BenchmarkProcessMain.answer(String.valueOf(usedHeapBytes()));
        }
    }

    /** The bytes on this process's heap after a collection. */
    public static long usedHeapBytes() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
