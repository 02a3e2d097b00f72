package dev.coracle.race.store;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkNode;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.maintenance.StatusResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A benchmark client that reads and writes random keys through etcd's API. It uses one jetcd connection to the leader
 * of either an etcd cluster or a Coracle store.
 */
final class EtcdBenchmarkClient implements AutoCloseable {
    static final int KEYS = 10_000;

    private static final ByteSequence VALUE = ByteSequence.from(new byte[BenchmarkDataSet.VALUE_BYTES]);
    private static final int ELECTION_SECONDS = 60;
    private static final int RETRY_MILLIS = 200;

    private final Client client;

    /** Waits until the servers have a leader, and connects to it. */
    EtcdBenchmarkClient(BenchmarkClusterConfig site) throws InterruptedException, BenchmarkFailedException {
        long begin = System.nanoTime();
        int node = 0;
        while (!leads(clientUrl(site, node))) {
            if (System.nanoTime() - begin > TimeUnit.SECONDS.toNanos(ELECTION_SECONDS)) {
                throw new BenchmarkFailedException("no server has become the leader in " + ELECTION_SECONDS + " s");
            }
            Thread.sleep(RETRY_MILLIS);
            node = (node + 1) % BenchmarkNode.COUNT;
        }
        client = Client.builder().endpoints(clientUrl(site, node)).build();
    }

    private static boolean leads(String url) throws InterruptedException {
        try (Client probe = Client.builder().endpoints(url).build()) {
            StatusResponse status =
                    probe.getMaintenanceClient().statusMember(url).get(2, TimeUnit.SECONDS);
            return status.getLeader() == status.getHeader().getMemberId();
        } catch (ExecutionException | TimeoutException notStarted) {
            return false;
        }
    }

    static String clientUrl(BenchmarkClusterConfig site, int node) {
        return "http://" + site.address(node, 1);
    }

    /**
     * Returns the command line that starts an etcd member. The member uses etcd's default settings, so it syncs its log
     * to disk.
     */
    static List<String> command(String program, BenchmarkClusterConfig site, int node) {
        String members = IntStream.range(0, BenchmarkNode.COUNT)
                .mapToObj(each -> "node-" + each + "=http://" + site.address(each))
                .collect(Collectors.joining(","));
        return List.of(
                program,
                "--name=node-" + node,
                "--data-dir=" + site.folder().resolve("node-" + node),
                "--log-level=error",
                "--listen-client-urls=" + clientUrl(site, node),
                "--advertise-client-urls=" + clientUrl(site, node),
                "--listen-peer-urls=http://" + site.address(node),
                "--initial-advertise-peer-urls=http://" + site.address(node),
                "--initial-cluster=" + members);
    }

    CompletableFuture<?> put() {
        return client.getKVClient().put(randomKey(), VALUE);
    }

    /** Reads a random key linearizably. */
    CompletableFuture<?> get() {
        return client.getKVClient().get(randomKey());
    }

    private static ByteSequence randomKey() {
        return ByteSequence.from("key/" + ThreadLocalRandom.current().nextInt(KEYS), StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        client.close();
    }
}
