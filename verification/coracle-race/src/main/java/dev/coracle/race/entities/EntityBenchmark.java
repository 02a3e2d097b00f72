package dev.coracle.race.entities;

import dev.coracle.effects.Once;
import dev.coracle.entities.Page;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkReportPrinter;
import dev.coracle.race.CommonBenchmarkOptions;
import dev.coracle.race.MedianAndRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The measurements of {@code race entities}. Each starts its own servers, and prints one line per comparison. */
final class EntityBenchmark {
    private static final int FEW_IN_FLIGHT = 64;
    private static final int MANY_IN_FLIGHT = 1024;

    /**
     * How long each load runs before the benchmark switches to the next. It is short because a machine's speed varies
     * within seconds.
     */
    private static final Duration SLICE = Duration.ofMillis(500);

    private final BenchmarkProcessManager trials;
    private final CommonBenchmarkOptions options;
    private final int accounts;
    private final boolean apart;
    private final PrintWriter out;

    EntityBenchmark(
            BenchmarkProcessManager trials,
            CommonBenchmarkOptions options,
            int accounts,
            boolean apart,
            PrintWriter out) {
        this.trials = trials;
        this.options = options;
        this.accounts = accounts;
        this.apart = apart;
        this.out = out;
    }

    /**
     * Compares deposits to entities with a hand-written state machine and with PostgreSQL.
     *
     * @param postgres the directory of PostgreSQL's executables, or null to skip PostgreSQL
     */
    void deposits(@Nullable Path postgres)
            throws IOException, InterruptedException, SQLException, BenchmarkFailedException {
        try (EntityBenchmarkCluster hosts = new EntityBenchmarkCluster(trials, apart)) {
            DepositWorkload entities = new DepositWorkload(accounts, call(hosts, new Account.Open(false)));
            DepositWorkload plain = new DepositWorkload(accounts, propose(hosts, 0));
            IntFunction<List<MeasuredWorkload>> sides = inFlight -> List.of(
                    plain.deposits(accounts, inFlight, propose(hosts, 1)),
                    entities.deposits(accounts, inFlight, call(hosts, new Account.Deposit(1))),
                    entities.deposits(1, inFlight, call(hosts, new Account.Deposit(1))));
            warmUp(Stream.concat(sides.apply(MANY_IN_FLIGHT).stream(), sides.apply(FEW_IN_FLIGHT).stream())
                    .toList());
            for (int inFlight : List.of(MANY_IN_FLIGHT, FEW_IN_FLIGHT)) {
                double[][] rates = measure(sides.apply(inFlight));
                String load = BenchmarkReportPrinter.format("deposits a second, %,d in flight", inFlight);
                print(load, "hand-written", rates[0], "entities", rates[1]);
                print(load, name(accounts), rates[1], "one account", rates[2]);
            }
            if (postgres != null) {
                besidePostgres(hosts, entities, postgres);
            }
        }
    }

    void scale() throws IOException, InterruptedException, BenchmarkFailedException {
        int few = 2 * accounts;
        int many = 10 * few;
        try (EntityBenchmarkCluster small = new EntityBenchmarkCluster(trials, apart);
                EntityBenchmarkCluster large = new EntityBenchmarkCluster(trials, apart)) {
            DepositWorkload ofFew = new DepositWorkload(few, callOnce(small, new Account.Open(true)));
            DepositWorkload ofMany = new DepositWorkload(many, callOnce(large, new Account.Open(true)));
            List<MeasuredWorkload> sides = List.of(
                    small.pausedBetween(ofFew.deposits(few, MANY_IN_FLIGHT, call(small, new Account.Deposit(1)))),
                    large.pausedBetween(ofMany.deposits(many, MANY_IN_FLIGHT, call(large, new Account.Deposit(1)))));
            // List the cluster with few accounts three times, to give it three quarters of the warm-up time. The other
            // cluster has already warmed up while creating its many accounts.
            warmUp(List.of(sides.get(0), sides.get(0), sides.get(0), sides.get(1)));
            double[][] rates = measure(sides);
            print("deposits a second", name(few), rates[0], name(many), rates[1]);
            print("live heap of all hosts in KiB", name(few), heap(small), name(many), heap(large));
            // This load leaves idempotency keys in both clusters, which would distort other measurements. So run it
            // last, and without a warm-up.
            rates = measure(List.of(
                    small.pausedBetween(
                            ofFew.deposits(few, MANY_IN_FLIGHT, callOnce(small, new Account.DepositAndPostpone(1)))),
                    large.pausedBetween(ofMany.deposits(
                            many, MANY_IN_FLIGHT, callOnce(large, new Account.DepositAndPostpone(1))))));
            print("deposits a second that add a key and move a timer", name(few), rates[0], name(many), rates[1]);
        }
    }

    /**
     * Compares plain deposits with deposits that each start a background task. The measured time includes completing
     * all tasks.
     */
    void tasks() throws IOException, InterruptedException, BenchmarkFailedException {
        try (EntityBenchmarkCluster hosts = new EntityBenchmarkCluster(trials, apart)) {
            DepositWorkload ledger = new DepositWorkload(accounts, call(hosts, new Account.Open(false)));
            LongAdder started = new LongAdder();
            MeasuredWorkload starts = ledger.deposits(accounts, MANY_IN_FLIGHT, key -> {
                started.increment();
                return hosts.entities.of(key).call(new Account.DepositAndNotify(1));
            });
            MeasuredWorkload tasks = time -> {
                long before = started.sum();
                long beginNanos = System.nanoTime();
                starts.rate(time);
                hosts.awaitTasks();
                return (started.sum() - before) * 1e9 / (System.nanoTime() - beginNanos);
            };
            List<MeasuredWorkload> sides =
                    List.of(ledger.deposits(accounts, MANY_IN_FLIGHT, call(hosts, new Account.Deposit(1))), tasks);
            warmUp(sides);
            double[][] rates = measure(sides);
            long completed = countBookings(hosts);
            if (completed != started.sum()) {
                throw new BenchmarkFailedException(
                        started.sum() + " tasks were started, but " + completed + " took effect");
            }
            print(
                    BenchmarkReportPrinter.format("operations a second, %,d calls in flight", MANY_IN_FLIGHT),
                    "deposits",
                    rates[0],
                    "completed tasks",
                    rates[1]);
        }
    }

    private static long countBookings(EntityBenchmarkCluster hosts) {
        long bookings = 0;
        for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
            Page<String, Account> page =
                    hosts.entities.list(after.get(), 10_000).join();
            bookings += page.values().stream().mapToLong(Account::bookings).sum();
            after = page.next();
        }
        return bookings;
    }

    private void besidePostgres(EntityBenchmarkCluster hosts, DepositWorkload ledger, Path programs)
            throws IOException, InterruptedException, SQLException, BenchmarkFailedException {
        try (PostgresServers servers = new PostgresServers(trials, programs)) {
            servers.start();
            try (PostgresDepositWorkload postgres = new PostgresDepositWorkload(servers, accounts, FEW_IN_FLIGHT)) {
                LongAdder booked = new LongAdder();
                Function<String, CompletableFuture<Long>> book = callOnce(hosts, new Account.Book(1));
                MeasuredWorkload entities = hosts.pausedBetween(ledger.deposits(accounts, FEW_IN_FLIGHT, key -> {
                    booked.increment();
                    return book.apply(key);
                }));
                // List Coracle's workload three times, to give it three quarters of the warm-up time. For PostgreSQL,
                // only the JDBC driver needs to warm up.
                warmUp(List.of(entities, entities, entities, postgres));
                double[][] rates = measure(List.of(postgres, entities));
                hosts.awaitEvents(booked.sum());
                postgres.check();
                servers.awaitQuorum();
                print(
                        "deposits a second with a key, a booking and an event",
                        "PostgreSQL " + servers.select("split_part(version(), ' ', 2)"),
                        rates[0],
                        "entities",
                        rates[1]);
            }
        }
    }

    private static Function<String, CompletableFuture<Long>> propose(EntityBenchmarkCluster hosts, long cents) {
        return key -> hosts.plain.of(key).propose(HandWrittenAccountStateMachine.deposit(key, cents));
    }

    private static Function<String, CompletableFuture<Long>> call(
            EntityBenchmarkCluster hosts, Account.Operation command) {
        return key -> hosts.entities.of(key).call(command);
    }

    private static Function<String, CompletableFuture<Long>> callOnce(
            EntityBenchmarkCluster hosts, Account.Operation command) {
        return key -> hosts.entities
                .of(key)
                .call(command, Once.key(DepositResultChecker.newRequestKey().toString()));
    }

    private static double[] heap(EntityBenchmarkCluster hosts)
            throws IOException, InterruptedException, BenchmarkFailedException {
        return new double[] {hosts.ask(EntityBenchmarkHostMain.Figure.HEAP) / 1024.0};
    }

    private void warmUp(List<MeasuredWorkload> sides)
            throws IOException, InterruptedException, BenchmarkFailedException {
        for (int slice = 0; slice < options.warmUp().dividedBy(SLICE); slice++) {
            sides.get(slice % sides.size()).rate(SLICE);
        }
    }

    /**
     * Runs the given loads alternately, and returns their measured rates. The first array index is the load, and the
     * second is the round of measurement.
     */
    private double[][] measure(List<MeasuredWorkload> sides)
            throws IOException, InterruptedException, BenchmarkFailedException {
        double[][] rates = new double[sides.size()][options.turns()];
        int slices = (int) options.turn().dividedBy(SLICE);
        for (int slice = 0; slice < slices * options.turns(); slice++) {
            for (int side = 0; side < sides.size(); side++) {
                rates[side][slice / slices] += sides.get(side).rate(SLICE) / slices;
            }
        }
        return rates;
    }

    private static String name(int accounts) {
        return BenchmarkReportPrinter.format("%,d accounts", accounts);
    }

    private void print(String figure, String baseName, double[] base, String otherName, double[] other) {
        MedianAndRange ratio = MedianAndRange.of(IntStream.range(0, base.length)
                .mapToDouble(turn -> other[turn] / base[turn])
                .toArray());
        out.println(BenchmarkReportPrinter.format(
                "%s; %s: %,.0f; %s: %,.0f; ratio %s",
                figure,
                baseName,
                MedianAndRange.of(base).median(),
                otherName,
                MedianAndRange.of(other).median(),
                BenchmarkReportPrinter.text("%.2f", ratio)));
        out.flush();
    }
}
