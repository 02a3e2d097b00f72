package dev.coracle.race.store;

import dev.coracle.race.AeronIdle;
import dev.coracle.race.Contestant;
import dev.coracle.race.Node;
import dev.coracle.race.Program;
import dev.coracle.race.Site;
import dev.coracle.race.Timeouts;
import dev.coracle.race.TrialException;
import dev.coracle.race.TrialProcess;
import dev.coracle.race.Trials;
import dev.coracle.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;

/** Three durable servers of a {@link Service} or of etcd, each in a process of its own, and their clients in this process. */
final class Servers implements AutoCloseable {
    static final String HEAP = "-Xmx512m";

    /** The request timeout. It also limits how long the first request waits for the servers to start. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Trials trials;
    private final Site site;
    private final List<TrialProcess> processes = new ArrayList<>();
    private final List<Runnable> disconnections = new ArrayList<>();

    /** Starts the processes. */
    Servers(Trials trials, Service service) throws IOException, TrialException {
        this(
                trials,
                (place, node) -> Program.of(Contestant.CORACLE)
                        .command(
                                List.of(HEAP, "-XX:+ExitOnOutOfMemoryError"),
                                Service.class,
                                List.of(service.name(), String.valueOf(node)),
                                place));
    }

    /**
     * Starts three server processes.
     *
     * @param commands returns the command line that starts the server with a given number
     */
    Servers(Trials trials, BiFunction<Site, Integer, List<String>> commands) throws IOException, TrialException {
        this.trials = trials;
        site = trials.newSite(Timeouts.USUAL, AeronIdle.YIELD);
        for (int node = 0; node < Node.COUNT; node++) {
            processes.add(trials.start(commands.apply(site, node)));
        }
    }

    /** A new connection to the leader's port for etcd's API. */
    EtcdApi etcdApi() throws InterruptedException, TrialException {
        EtcdApi api = new EtcdApi(site);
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
        CuratorFramework client = ZooKeepers.connect(site);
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
    long heapBytes() throws InterruptedException, TrialException {
        long most = 0;
        for (TrialProcess process : processes) {
            process.tell("heap");
            String answer = process.poll(PATIENCE.toMillis());
            if (answer == null) {
                throw new TrialException("a server did not answer in " + PATIENCE.toSeconds() + " s");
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
    public void close() throws TrialException {
        try {
            disconnections.forEach(Runnable::run);
            for (TrialProcess process : processes) {
                if (!process.process().isAlive()) {
                    throw new TrialException("a server " + process.failure());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            trials.discard(processes.stream().map(TrialProcess::process).toList(), site);
        }
    }
}
