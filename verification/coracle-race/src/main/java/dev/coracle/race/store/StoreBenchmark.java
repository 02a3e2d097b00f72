package dev.coracle.race.store;

import static dev.coracle.race.BenchmarkReportPrinter.format;
import static dev.coracle.race.BenchmarkReportPrinter.text;

import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkJar;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.LoadProfile;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.MeasuringLoadGenerator;
import dev.coracle.race.MedianAndRange;
import dev.coracle.race.SystemUnderTest;
import dev.coracle.store.Store;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/** The benchmarks of the store. Each starts its own servers, and returns a table. */
final class StoreBenchmark {
    private static final int FEW_KEYS = BenchmarkDataSet.MOST_KEYS / 10;
    private static final int FEW_WAITERS = 10;
    private static final int MANY_WAITERS = 10_000;
    private static final LoadProfile MANY = LoadProfile.inFlight(64);
    private static final LoadProfile ONE = LoadProfile.inFlight(1);
    private static final List<String> OPERATIONS = List.of("put", "get", "acquire and release");

    private final BenchmarkProcessManager trials;
    private final Duration warmUp;
    private final Duration turn;
    private final int turns;

    StoreBenchmark(BenchmarkProcessManager trials, Duration warmUp, Duration turn, int turns) {
        this.trials = trials;
        this.warmUp = warmUp;
        this.turn = turn;
        this.turns = turns;
    }

    MarkdownTable puts() throws IOException, InterruptedException, BenchmarkFailedException {
        try (BenchmarkServerCluster servers = new BenchmarkServerCluster(trials, ServiceUnderTest.CORACLE)) {
            BenchmarkDataSet population = new BenchmarkDataSet(servers.store(), FEW_KEYS);
            new MeasuringLoadGenerator(population::put).measure(MANY, warmUp.toMillis());
            double[] rates = new double[turns];
            double[] p99s = new double[turns];
            for (int i = 0; i < turns; i++) {
                BenchmarkSample sample = measure(population::put, MANY, turn);
                rates[i] = sample.perSecond();
                p99s[i] = sample.p99Millis();
            }
            MarkdownTable table = new MarkdownTable(
                    List.of(format("puts of %d bytes to %,d keys", BenchmarkDataSet.VALUE_BYTES, FEW_KEYS)),
                    List.of("a second", "p99 in ms"));
            table.add(
                    List.of(MANY.text()),
                    List.of(text("%,.0f", MedianAndRange.of(rates)), text("%.1f", MedianAndRange.of(p99s))));
            return table;
        }
    }

    /**
     * Compares lock handovers in Coracle and ZooKeeper. Both clusters stay up and are measured alternately, so that
     * changes in the machine's speed affect both.
     */
    MarkdownTable handovers() throws IOException, InterruptedException, ExecutionException, BenchmarkFailedException {
        try (BenchmarkServerCluster members = new BenchmarkServerCluster(trials, ServiceUnderTest.CORACLE);
                BenchmarkServerCluster zooKeepers = new BenchmarkServerCluster(trials, ServiceUnderTest.CURATOR)) {
            LockHandoverBenchmark coracle = LockHandoverBenchmark.ofCoracle(members);
            LockHandoverBenchmark curator = LockHandoverBenchmark.ofCurator(zooKeepers);
            coracle.warmUp(warmUp);
            curator.warmUp(warmUp);
            double[] own = new double[turns];
            double[] other = new double[turns];
            double[] ratios = new double[turns];
            for (int i = 0; i < turns; i++) {
                own[i] = coracle.perSecond(turn);
                other[i] = curator.perSecond(turn);
                ratios[i] = own[i] / other[i];
            }
            BenchmarkJar program = BenchmarkJar.of(SystemUnderTest.CORACLE);
            String peer = format(
                    "Curator %s on ZooKeeper %s", program.version("curator-recipes"), program.version("zookeeper"));
            MarkdownTable table = new MarkdownTable(
                    List.of("one lock among " + LockHandoverBenchmark.CONTENDERS), List.of("handovers a second"));
            table.add(List.of("Coracle"), List.of(text("%,.0f", MedianAndRange.of(own))));
            table.add(List.of(peer), List.of(text("%,.0f", MedianAndRange.of(other))));
            table.add(List.of("ratio"), List.of(text("%.2f", MedianAndRange.of(ratios))));
            return table;
        }
    }

    /** Compares Coracle's etcd API with etcd itself. The same client library calls both clusters alternately. */
    MarkdownTable etcd(String program) throws IOException, InterruptedException, BenchmarkFailedException {
        String version = versionOfEtcd(program);
        try (BenchmarkServerCluster members = new BenchmarkServerCluster(trials, ServiceUnderTest.CORACLE_AS_ETCD);
                BenchmarkServerCluster etcds = new BenchmarkServerCluster(
                        trials, (site, node) -> EtcdBenchmarkClient.command(program, site, node))) {
            EtcdBenchmarkClient coracle = members.etcdApi();
            EtcdBenchmarkClient etcd = etcds.etcdApi();
            MarkdownTable table = new MarkdownTable(
                    List.of(format("requests a second, for %,d keys", EtcdBenchmarkClient.KEYS)),
                    List.of("Coracle", version, "ratio"));
            // Warm up Coracle's JIT compiler. etcd needs no warm-up, so its short run only creates the keys.
            new MeasuringLoadGenerator(coracle::put).measure(MANY, warmUp.toMillis() * 2 / 3);
            new MeasuringLoadGenerator(coracle::get).measure(MANY, warmUp.toMillis() / 3);
            new MeasuringLoadGenerator(etcd::put).measure(MANY, turn.toMillis());
            for (LoadProfile load : List.of(MANY, LoadProfile.inFlight(1_024))) {
                table.add(List.of("puts, " + load.text()), compare(coracle::put, etcd::put, load));
                table.add(List.of("gets, " + load.text()), compare(coracle::get, etcd::get, load));
            }
            return table;
        }
    }

    private static String versionOfEtcd(String program) throws BenchmarkFailedException {
        try (BufferedReader lines = new ProcessBuilder(program, "--version")
                .redirectErrorStream(true)
                .start()
                .inputReader(StandardCharsets.UTF_8)) {
            return String.valueOf(lines.readLine()).replace(" Version:", "");
        } catch (IOException e) {
            throw new BenchmarkFailedException(
                    "--etcd: " + program + " must be etcd's server; install it or name its file: " + e.getMessage());
        }
    }

    private List<String> compare(
            Supplier<CompletableFuture<?>> ours, Supplier<CompletableFuture<?>> theirs, LoadProfile load)
            throws InterruptedException, BenchmarkFailedException {
        double[] own = new double[turns];
        double[] other = new double[turns];
        double[] ratios = new double[turns];
        for (int i = 0; i < turns; i++) {
            own[i] = measure(ours, load, turn).perSecond();
            other[i] = measure(theirs, load, turn).perSecond();
            ratios[i] = own[i] / other[i];
        }
        return List.of(
                text("%,.0f", MedianAndRange.of(own)),
                text("%,.0f", MedianAndRange.of(other)),
                text("%.2f", MedianAndRange.of(ratios)));
    }

    /**
     * Measures how fast a lock passes from one holder to the next, first with many waiters and then with few. The case
     * with many waiters runs first, so that it cannot gain an advantage from a warmer JVM.
     */
    MarkdownTable queue() throws IOException, InterruptedException, BenchmarkFailedException {
        try (BenchmarkServerCluster servers = new BenchmarkServerCluster(trials, ServiceUnderTest.CORACLE)) {
            LockContentionWorkload queue = new LockContentionWorkload(servers);
            queue.growTo(FEW_WAITERS);
            queue.pass(warmUp);
            MarkdownTable table = new MarkdownTable(
                    List.of(format("waiters for one lock, on %d connections", LockContentionWorkload.CONNECTIONS)),
                    List.of("handovers a second", "processor time of each in ms"));
            queue.growTo(MANY_WAITERS);
            MedianAndRange many = addHandovers(queue, MANY_WAITERS, table);
            queue.shrinkTo(FEW_WAITERS);
            MedianAndRange few = addHandovers(queue, FEW_WAITERS, table);
            table.add(List.of("ratio"), List.of("", format("%.2f", many.median() / few.median())));
            return table;
        }
    }

    /**
     * Measures how fast a lock passes between holders while {@code waiters} clients wait for it. Adds the result to the
     * table as a row, and returns the CPU time per handover.
     */
    private MedianAndRange addHandovers(LockContentionWorkload queue, int waiters, MarkdownTable table)
            throws InterruptedException, BenchmarkFailedException {
        queue.pass(turn);
        double[] rates = new double[turns];
        double[] times = new double[turns];
        for (int i = 0; i < turns; i++) {
            LockContentionWorkload.Turn measured = queue.pass(turn);
            rates[i] = measured.perSecond();
            times[i] = measured.processorMillis();
        }
        table.add(
                List.of(format("%,d", waiters)),
                List.of(text("%,.0f", MedianAndRange.of(rates)), text("%.2f", MedianAndRange.of(times))));
        return MedianAndRange.of(times);
    }

    MarkdownTable scale() throws IOException, InterruptedException, ExecutionException, BenchmarkFailedException {
        List<String> heads = new ArrayList<>(
                OPERATIONS.stream().map(name -> name + ", p50 in ms").toList());
        heads.add("heap in MiB");
        MarkdownTable table = new MarkdownTable(List.of("one request at a time"), heads);
        List<MedianAndRange> small = addTimes(FEW_KEYS, table);
        List<MedianAndRange> large = addTimes(BenchmarkDataSet.MOST_KEYS, table);
        List<String> ratios = new ArrayList<>();
        for (int i = 0; i < small.size(); i++) {
            ratios.add(format("%.2f", large.get(i).median() / small.get(i).median()));
        }
        table.add(List.of("ratio"), ratios);
        return table;
    }

    /**
     * Measures put, get and lock operations on a store with {@code keys} keys. Adds the results to the table as a row,
     * and returns the time that each kind of operation takes. The configured warm-up and measurement times are divided
     * among the three kinds.
     */
    private List<MedianAndRange> addTimes(int keys, MarkdownTable table)
            throws IOException, InterruptedException, ExecutionException, BenchmarkFailedException {
        try (BenchmarkServerCluster servers = new BenchmarkServerCluster(trials, ServiceUnderTest.CORACLE)) {
            Store resident = servers.store();
            BenchmarkDataSet population = new BenchmarkDataSet(servers.store(), keys);
            population.settle(resident);
            List<Supplier<CompletableFuture<?>>> operations =
                    List.of(population::put, population::get, population::acquireAndRelease);
            for (Supplier<CompletableFuture<?>> operation : operations) {
                new MeasuringLoadGenerator(operation)
                        .measure(MANY, warmUp.dividedBy(operations.size()).toMillis());
            }
            List<MedianAndRange> times = new ArrayList<>();
            for (Supplier<CompletableFuture<?>> operation : operations) {
                double[] medians = new double[turns];
                for (int i = 0; i < turns; i++) {
                    medians[i] = measure(operation, ONE, turn.dividedBy(operations.size()))
                            .p50Millis();
                }
                times.add(MedianAndRange.of(medians));
            }
            population.requireIntact(resident);
            List<String> figures = new ArrayList<>(
                    times.stream().map(time -> text("%.2f", time)).toList());
            figures.add(String.valueOf(servers.heapBytes() >> 20));
            String size = format(
                    "%,d keys, %,d held locks, %,d watches",
                    keys, keys / BenchmarkDataSet.KEYS_PER_LOCK, keys / BenchmarkDataSet.KEYS_PER_WATCH);
            table.add(List.of(size), figures);
            return times;
        }
    }

    private static BenchmarkSample measure(Supplier<CompletableFuture<?>> request, LoadProfile load, Duration time)
            throws InterruptedException, BenchmarkFailedException {
        BenchmarkSample sample = new MeasuringLoadGenerator(request).measure(load, time.toMillis());
        if (sample.failed() > 0) {
            throw new BenchmarkFailedException(sample.failed() + " requests failed with " + load.text());
        }
        return sample;
    }
}
