package dev.coracle.race.entities;

import dev.coracle.HostClient;
import dev.coracle.Shards;
import dev.coracle.entities.Entities;
import dev.coracle.race.AeronIdleStrategy;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkJar;
import dev.coracle.race.BenchmarkProcess;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.ClusterTimeoutSettings;
import dev.coracle.race.ProcessSuspender;
import dev.coracle.race.SystemUnderTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** A benchmark cluster of three hosts that run in child processes, together with a client in this process. */
final class EntityBenchmarkCluster implements AutoCloseable {
    static final String HEAP = "-Xmx256m";

    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int POLL_MILLIS = 10;

    final Entities<Account> entities;
    final Shards<byte[], Long> plain;
    private final BenchmarkProcessManager trials;
    private final BenchmarkClusterConfig site;
    private final List<BenchmarkProcess> processes = new ArrayList<>();
    private final HostClient client;
    private @Nullable ProcessSuspender pause;

    /**
     * Starts three hosts, and connects a client to them.
     *
     * @param apart whether each host runs in its own process
     */
    EntityBenchmarkCluster(BenchmarkProcessManager trials, boolean apart)
            throws IOException, InterruptedException, BenchmarkFailedException {
        this.trials = trials;
        site = trials.newSite(ClusterTimeoutSettings.USUAL, AeronIdleStrategy.YIELD);
        for (String numbers : apart ? List.of("0", "1", "2") : List.of("0,1,2")) {
            processes.add(trials.start(BenchmarkJar.of(SystemUnderTest.CORACLE)
                    .command(
                            List.of("-Xms256m", HEAP, "-XX:+ExitOnOutOfMemoryError"),
                            EntityBenchmarkHostMain.class,
                            List.of(numbers),
                            site)));
        }
        // This call serves only to wait for the hosts to start. A host process responds only after its shards have
        // leaders.
        awaitEvents(0);
        client = HostClient.builder()
                .addresses(site.addresses())
                .requestTimeout(PATIENCE)
                .open();
        entities = Entities.of(client, Account.TYPE);
        plain = client.shards(HandWrittenAccountStateMachine.SHARDS, HandWrittenAccountStateMachine.TYPE);
    }

    /**
     * Wraps a benchmark load so that these hosts are suspended between its measurements. Their compactions and JIT
     * compilation then cannot slow down the system that they are compared with.
     */
    MeasuredWorkload pausedBetween(MeasuredWorkload side) {
        return time -> {
            resume();
            double rate = side.rate(time);
            pause = new ProcessSuspender(
                    processes.stream().map(BenchmarkProcess::process).toList());
            return rate;
        };
    }

    private void resume() throws IOException {
        if (pause != null) {
            pause.end();
            pause = null;
        }
    }

    /** Requests a metric from every host process, and returns the sum. */
    long ask(EntityBenchmarkHostMain.Figure figure) throws IOException, InterruptedException, BenchmarkFailedException {
        resume();
        long sum = 0;
        for (BenchmarkProcess process : processes) {
            sum += Long.parseLong(process.ask(figure.name(), Duration.ZERO));
        }
        return sum;
    }

    void awaitEvents(long count) throws IOException, InterruptedException, BenchmarkFailedException {
        await(
                EntityBenchmarkHostMain.Figure.EVENTS,
                events -> events >= count,
                "fewer than " + count + " events were published");
    }

    /**
     * Waits until all background tasks have finished, and every replica has applied the commands that carry the tasks'
     * results.
     */
    void awaitTasks() throws IOException, InterruptedException, BenchmarkFailedException {
        await(
                EntityBenchmarkHostMain.Figure.TASKS_AND_TIMERS,
                pending -> pending == 0,
                "some tasks have not completed");
    }

    private void await(EntityBenchmarkHostMain.Figure figure, LongPredicate isReached, String failure)
            throws IOException, InterruptedException, BenchmarkFailedException {
        long beginNanos = System.nanoTime();
        while (!isReached.test(ask(figure))) {
            if (System.nanoTime() - beginNanos > PATIENCE.toNanos()) {
                throw new BenchmarkFailedException(failure);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /**
     * Shuts down the hosts. Throws if a process had already exited, because the other two hosts may have masked that
     * failure.
     */
    @Override
    public void close() throws IOException, BenchmarkFailedException {
        try {
            awaitEvents(0);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            client.close();
            trials.discard(processes.stream().map(BenchmarkProcess::process).toList(), site);
        }
    }
}
