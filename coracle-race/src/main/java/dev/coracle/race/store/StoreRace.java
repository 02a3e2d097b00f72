package dev.coracle.race.store;

import static dev.coracle.race.Report.format;
import static dev.coracle.race.Report.text;

import dev.coracle.race.Contestant;
import dev.coracle.race.Load;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.Meter;
import dev.coracle.race.Program;
import dev.coracle.race.Sample;
import dev.coracle.race.Spread;
import dev.coracle.race.TrialException;
import dev.coracle.race.Trials;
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
final class StoreRace {
    private static final int FEW_KEYS = Population.MOST_KEYS / 10;
    private static final int FEW_WAITERS = 10;
    private static final int MANY_WAITERS = 10_000;
    private static final Load MANY = Load.inFlight(64);
    private static final Load ONE = Load.inFlight(1);
    private static final List<String> OPERATIONS = List.of("put", "get", "acquire and release");

    private final Trials trials;
    private final Duration warmUp;
    private final Duration turn;
    private final int turns;

    StoreRace(Trials trials, Duration warmUp, Duration turn, int turns) {
        this.trials = trials;
        this.warmUp = warmUp;
        this.turn = turn;
        this.turns = turns;
    }

    MarkdownTable puts() throws IOException, InterruptedException, TrialException {
        try (Servers servers = new Servers(trials, Service.CORACLE)) {
            Population population = new Population(servers.store(), FEW_KEYS);
            new Meter(population::put).measure(MANY, warmUp.toMillis());
            double[] rates = new double[turns];
            double[] p99s = new double[turns];
            for (int i = 0; i < turns; i++) {
                Sample sample = measure(population::put, MANY, turn);
                rates[i] = sample.perSecond();
                p99s[i] = sample.p99Millis();
            }
            MarkdownTable table = new MarkdownTable(
                    List.of(format("puts of %d bytes to %,d keys", Population.VALUE_BYTES, FEW_KEYS)),
                    List.of("a second", "p99 in ms"));
            table.add(List.of(MANY.text()), List.of(text("%,.0f", Spread.of(rates)), text("%.1f", Spread.of(p99s))));
            return table;
        }
    }

    /**
     * Compares lock handovers in Coracle and ZooKeeper. Both clusters stay up and are measured alternately, so that
     * changes in the machine's speed affect both.
     */
    MarkdownTable handovers() throws IOException, InterruptedException, ExecutionException, TrialException {
        try (Servers members = new Servers(trials, Service.CORACLE);
                Servers zooKeepers = new Servers(trials, Service.CURATOR)) {
            Handovers coracle = Handovers.ofCoracle(members);
            Handovers curator = Handovers.ofCurator(zooKeepers);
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
            Program program = Program.of(Contestant.CORACLE);
            String peer = format(
                    "Curator %s on ZooKeeper %s", program.version("curator-recipes"), program.version("zookeeper"));
            MarkdownTable table =
                    new MarkdownTable(List.of("one lock among " + Handovers.CONTENDERS), List.of("handovers a second"));
            table.add(List.of("Coracle"), List.of(text("%,.0f", Spread.of(own))));
            table.add(List.of(peer), List.of(text("%,.0f", Spread.of(other))));
            table.add(List.of("ratio"), List.of(text("%.2f", Spread.of(ratios))));
            return table;
        }
    }

    /** Compares Coracle's etcd API with etcd itself. The same client library calls both clusters alternately. */
    MarkdownTable etcd(String program) throws IOException, InterruptedException, TrialException {
        String version = versionOfEtcd(program);
        try (Servers members = new Servers(trials, Service.CORACLE_AS_ETCD);
                Servers etcds = new Servers(trials, (site, node) -> EtcdApi.command(program, site, node))) {
            EtcdApi coracle = members.etcdApi();
            EtcdApi etcd = etcds.etcdApi();
            MarkdownTable table = new MarkdownTable(
                    List.of(format("requests a second, for %,d keys", EtcdApi.KEYS)),
                    List.of("Coracle", version, "ratio"));
            // Warm up Coracle's JIT compiler. etcd needs no warm-up, so its short run only creates the keys.
            new Meter(coracle::put).measure(MANY, warmUp.toMillis() * 2 / 3);
            new Meter(coracle::get).measure(MANY, warmUp.toMillis() / 3);
            new Meter(etcd::put).measure(MANY, turn.toMillis());
            for (Load load : List.of(MANY, Load.inFlight(1_024))) {
                table.add(List.of("puts, " + load.text()), compare(coracle::put, etcd::put, load));
                table.add(List.of("gets, " + load.text()), compare(coracle::get, etcd::get, load));
            }
            return table;
        }
    }

    private static String versionOfEtcd(String program) throws TrialException {
        try (BufferedReader lines = new ProcessBuilder(program, "--version")
                .redirectErrorStream(true)
                .start()
                .inputReader(StandardCharsets.UTF_8)) {
            return String.valueOf(lines.readLine()).replace(" Version:", "");
        } catch (IOException e) {
            throw new TrialException(
                    "--etcd: " + program + " must be etcd's server; install it or name its file: " + e.getMessage());
        }
    }

    private List<String> compare(Supplier<CompletableFuture<?>> ours, Supplier<CompletableFuture<?>> theirs, Load load)
            throws InterruptedException, TrialException {
        double[] own = new double[turns];
        double[] other = new double[turns];
        double[] ratios = new double[turns];
        for (int i = 0; i < turns; i++) {
            own[i] = measure(ours, load, turn).perSecond();
            other[i] = measure(theirs, load, turn).perSecond();
            ratios[i] = own[i] / other[i];
        }
        return List.of(text("%,.0f", Spread.of(own)), text("%,.0f", Spread.of(other)), text("%.2f", Spread.of(ratios)));
    }

    /**
     * Measures how fast a lock passes from one holder to the next, first with many waiters and then with few. In this
     * order, any JIT compilation during the run can only make the case with many waiters look worse.
     */
    MarkdownTable queue() throws IOException, InterruptedException, TrialException {
        try (Servers servers = new Servers(trials, Service.CORACLE)) {
            LockQueue queue = new LockQueue(servers);
            queue.growTo(FEW_WAITERS);
            queue.pass(warmUp);
            MarkdownTable table = new MarkdownTable(
                    List.of(format("waiters for one lock, on %d connections", LockQueue.CONNECTIONS)),
                    List.of("handovers a second", "processor time of each in ms"));
            queue.growTo(MANY_WAITERS);
            Spread many = addHandovers(queue, MANY_WAITERS, table);
            queue.shrinkTo(FEW_WAITERS);
            Spread few = addHandovers(queue, FEW_WAITERS, table);
            table.add(List.of("ratio"), List.of("", format("%.2f", many.median() / few.median())));
            return table;
        }
    }

    /**
     * Measures how fast a lock passes between holders while {@code waiters} clients wait for it. Adds the result to the
     * table as a row, and returns the CPU time per handover.
     */
    private Spread addHandovers(LockQueue queue, int waiters, MarkdownTable table)
            throws InterruptedException, TrialException {
        queue.pass(turn);
        double[] rates = new double[turns];
        double[] times = new double[turns];
        for (int i = 0; i < turns; i++) {
            LockQueue.Turn measured = queue.pass(turn);
            rates[i] = measured.perSecond();
            times[i] = measured.processorMillis();
        }
        table.add(
                List.of(format("%,d", waiters)),
                List.of(text("%,.0f", Spread.of(rates)), text("%.2f", Spread.of(times))));
        return Spread.of(times);
    }

    MarkdownTable scale() throws IOException, InterruptedException, ExecutionException, TrialException {
        List<String> heads = new ArrayList<>(
                OPERATIONS.stream().map(name -> name + ", p50 in ms").toList());
        heads.add("heap in MiB");
        MarkdownTable table = new MarkdownTable(List.of("one request at a time"), heads);
        List<Spread> small = addTimes(FEW_KEYS, table);
        List<Spread> large = addTimes(Population.MOST_KEYS, table);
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
    private List<Spread> addTimes(int keys, MarkdownTable table)
            throws IOException, InterruptedException, ExecutionException, TrialException {
        try (Servers servers = new Servers(trials, Service.CORACLE)) {
            Store resident = servers.store();
            Population population = new Population(servers.store(), keys);
            population.settle(resident);
            List<Supplier<CompletableFuture<?>>> operations =
                    List.of(population::put, population::get, population::acquireAndRelease);
            for (Supplier<CompletableFuture<?>> operation : operations) {
                new Meter(operation)
                        .measure(MANY, warmUp.dividedBy(operations.size()).toMillis());
            }
            List<Spread> times = new ArrayList<>();
            for (Supplier<CompletableFuture<?>> operation : operations) {
                double[] medians = new double[turns];
                for (int i = 0; i < turns; i++) {
                    medians[i] = measure(operation, ONE, turn.dividedBy(operations.size()))
                            .p50Millis();
                }
                times.add(Spread.of(medians));
            }
            population.requireIntact(resident);
            List<String> figures = new ArrayList<>(
                    times.stream().map(time -> text("%.2f", time)).toList());
            figures.add(String.valueOf(servers.heapBytes() >> 20));
            String size = format(
                    "%,d keys, %,d held locks, %,d watches",
                    keys, keys / Population.KEYS_PER_LOCK, keys / Population.KEYS_PER_WATCH);
            table.add(List.of(size), figures);
            return times;
        }
    }

    private static Sample measure(Supplier<CompletableFuture<?>> request, Load load, Duration time)
            throws InterruptedException, TrialException {
        Sample sample = new Meter(request).measure(load, time.toMillis());
        if (sample.failed() > 0) {
            throw new TrialException(sample.failed() + " requests failed with " + load.text());
        }
        return sample;
    }
}
