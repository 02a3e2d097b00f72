package dev.coracle.race.entities;

import static dev.coracle.race.BenchmarkReportPrinter.format;
import static dev.coracle.race.BenchmarkReportPrinter.text;

import dev.coracle.RaftHost;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.race.AeronIdleStrategy;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkJar;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.ClusterTimeoutSettings;
import dev.coracle.race.MedianAndRange;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Times whole jobs, such as an import, on three hosts in this process, and the same jobs on PostgreSQL. */
record BulkJobBenchmark(BenchmarkProcessManager trials, int count) {
    private static final int CITIES = 100;
    private static final int PAGE = 1000;

    record Customer(long cents, String city, String owner) {
        Customer plus(long amount) {
            return new Customer(cents + amount, city, owner);
        }
    }

    sealed interface Request permits EffectJob.Begin, EffectJob.Finish {}

    static final EntityType<Customer> TYPE = EntityType.of("customers", Customer.class, Request.class)
            .index("city")
            .task(EffectJob.CHECK);

    private enum Job {
        IMPORT,
        EXPORT,
        LIST,
        INDEXED_SEARCH,
        SCAN,
        BACKUP
    }

    /** The reads run twice, and only the second run counts. */
    private static final List<Job> SEQUENCE = List.of(
            Job.IMPORT,
            Job.EXPORT,
            Job.LIST,
            Job.INDEXED_SEARCH,
            Job.SCAN,
            Job.LIST,
            Job.INDEXED_SEARCH,
            Job.SCAN,
            Job.BACKUP);

    private interface JobRunner {
        void run(Job job) throws IOException, InterruptedException, BenchmarkFailedException;
    }

    /**
     * Prints the median duration of each job. Each turn starts new servers.
     *
     * @param postgres the directory of PostgreSQL's executables, or null to skip PostgreSQL
     */
    void run(int turns, @Nullable Path postgres, PrintWriter out)
            throws IOException, InterruptedException, BenchmarkFailedException {
        out.println(
                format("Jobs on %,d entities. Each turn starts new hosts in this process, without a warm-up.", count));
        out.flush();
        double[][] entities = new double[Job.values().length][turns];
        double[][] peer = new double[Job.values().length][turns];
        double[][] effects = new double[EffectJob.values().length][turns];
        for (int turn = 0; turn < turns; turn++) {
            if (postgres != null) {
                timePostgres(postgres, peer, turn);
            }
            timeEntities(entities, effects, turn);
        }
        for (Job job : Job.values()) {
            MedianAndRange own = MedianAndRange.of(entities[job.ordinal()]);
            double other = MedianAndRange.of(peer[job.ordinal()]).median();
            out.println(format("seconds for the %s; entities: %s", nameOf(job), text("%.2f", own))
                    + (postgres == null ? "" : format("; PostgreSQL: %.3f; ratio %.1f", other, own.median() / other)));
        }
        double plain = MedianAndRange.of(effects[EffectJob.NO_EFFECT.ordinal()]).median();
        for (EffectJob job : EffectJob.values()) {
            MedianAndRange own = MedianAndRange.of(effects[job.ordinal()]);
            out.println(format(
                    "seconds for %,d commands with %s: %s; ratio %.1f",
                    EffectJob.commands(count), nameOf(job), text("%.2f", own), own.median() / plain));
        }
        out.flush();
    }

    private static String nameOf(Enum<?> job) {
        return job.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    private void timeEntities(double[][] seconds, double[][] effects, int turn)
            throws IOException, InterruptedException, BenchmarkFailedException {
        BenchmarkClusterConfig site = trials.newSite(ClusterTimeoutSettings.USUAL, AeronIdleStrategy.YIELD);
        Path folder = site.folder();
        Path input = write(
                folder, "{\"key\":\"a%1$s\",\"state\":{\"cents\":%1$s,\"city\":\"city%2$s\",\"owner\":\"owner%1$s\"}}");
        List<RaftHost> hosts = EntityBenchmarkHostMain.start(
                List.of(0, 1, 2),
                site,
                () -> EffectJob.addHandlers(TYPE.addTo(RaftHost.builder(), EntityBenchmarkHostMain.SHARDS)));
        try {
            Entities<Customer> customers = Entities.of(hosts.get(0), TYPE);
            time(SEQUENCE, seconds, turn, job -> {
                switch (job) {
                    case IMPORT -> coracle(site, input, "entities", "import", TYPE.name());
                    case EXPORT -> coracle(site, folder.resolve("export"), "entities", "export", TYPE.name());
                    case LIST -> read(customers::list, count);
                    case INDEXED_SEARCH -> read(customers.where("city", "city0")::list, (count + CITIES - 1) / CITIES);
                    case SCAN -> read(customers.where("owner", "owner0")::list, 1);
                    case BACKUP -> coracle(site, folder.resolve("backup"), "cluster", "backup");
                }
            });
            // As for the reads, only the second run counts.
            for (int run = 0; run < 2; run++) {
                for (EffectJob job : EffectJob.values()) {
                    effects[job.ordinal()][turn] = job.time(customers, count);
                }
            }
        } finally {
            hosts.forEach(RaftHost::close);
            trials.discard(List.of(), site);
        }
    }

    private void coracle(BenchmarkClusterConfig site, Path file, String... words)
            throws IOException, InterruptedException, BenchmarkFailedException {
        List<String> command = new ArrayList<>(List.of(words));
        command.add(0, BenchmarkJar.launcher().toString());
        command.addAll(List.of(file.toString(), "--at", site.address(0)));
        trials.start(command).awaitSuccess(words[1]);
    }

    private static void read(BiFunction<String, Integer, CompletableFuture<Page<String, Customer>>> pages, int expected)
            throws BenchmarkFailedException {
        int found = 0;
        for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
            Page<String, Customer> page = pages.apply(after.get(), PAGE).join();
            found += page.entries().size();
            after = page.next();
        }
        if (found != expected) {
            throw new BenchmarkFailedException("the pages have " + found + " entities instead of " + expected);
        }
    }

    private void timePostgres(Path programs, double[][] seconds, int turn)
            throws IOException, InterruptedException, BenchmarkFailedException {
        Path folder = trials.newDirectory();
        Path input = write(folder, "a%1$s,%1$s,city%2$s,owner%1$s");
        try (PostgresServers servers = new PostgresServers(trials, programs)) {
            servers.start();
            servers.psql("CREATE TABLE customers (key text PRIMARY KEY, cents bigint, city text, owner text);"
                    + " CREATE INDEX ON customers (city)");
            JobRunner runner = job -> {
                switch (job) {
                    case IMPORT -> servers.psql("\\copy customers FROM '" + input + "' CSV");
                    case EXPORT ->
                        servers.psql(
                                "\\copy (SELECT row_to_json(customers) FROM customers) TO '" + folder + "/export'");
                    case LIST -> servers.psql("SELECT * FROM customers ORDER BY key");
                    case INDEXED_SEARCH -> servers.psql("SELECT * FROM customers WHERE city = 'city0' ORDER BY key");
                    case SCAN -> servers.psql("SELECT * FROM customers WHERE owner = 'owner0'");
                    case BACKUP -> servers.runClient("pg_basebackup", "-c", "fast", "-Ft", "-D", folder + "/backup");
                }
            };
            time(SEQUENCE.subList(0, 1), seconds, turn, runner);
            servers.psql("VACUUM ANALYZE");
            time(SEQUENCE.subList(1, SEQUENCE.size()), seconds, turn, runner);
        }
    }

    /** Writes one line per customer, from a pattern whose arguments are the numbers of the customer and the city. */
    private Path write(Path folder, String pattern) throws IOException {
        Stream<String> lines = IntStream.range(0, count).mapToObj(i -> format(pattern, i, i % CITIES));
        return Files.write(folder.resolve("input"), (Iterable<String>) lines::iterator);
    }

    private static void time(List<Job> jobs, double[][] seconds, int turn, JobRunner runner)
            throws IOException, InterruptedException, BenchmarkFailedException {
        for (Job job : jobs) {
            long beginNanos = System.nanoTime();
            runner.run(job);
            seconds[job.ordinal()][turn] = (System.nanoTime() - beginNanos) / 1e9;
        }
    }
}
