package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkJar;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcess;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.FreePortFinder;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Three processes that run one of the services of the module {@code coracle-race-spring}. */
final class SpringService {
    private static final String HOST = BenchmarkClusterConfig.HOST;
    private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(3);
    private static final int PROBE_TIMEOUT_MILLIS = 10_000;
    private static final int POLL_MILLIS = 200;
    private static final String TABLES = """
            CREATE TABLE balances (id text PRIMARY KEY, cents bigint, bookings bigint);
            CREATE TABLE history (id text, booking bigint, cents bigint, PRIMARY KEY (id, booking));
            CREATE TABLE responses (
                id text, key text, cents bigint, bookings bigint, created timestamptz DEFAULT now(), PRIMARY KEY (id, key));
            CREATE INDEX responses_by_age ON responses (created)
            """;

    private final BenchmarkProcessManager processes;
    private final List<String> jvmOptions;
    private final List<BenchmarkProcess> instances = new ArrayList<>();

    /** The HTTP ports, followed by the Raft ports. */
    private final List<Integer> ports = FreePortFinder.find(2 * BenchmarkNode.COUNT);

    SpringService(BenchmarkProcessManager processes, List<String> jvmOptions) throws IOException {
        this.processes = processes;
        this.jvmOptions = jvmOptions;
    }

    /** Starts the service on entities. If {@code jars} is not null, Coracle is loaded from that directory. */
    void startOnEntities(@Nullable Path jars) throws IOException, InterruptedException, BenchmarkFailedException {
        List<Path> libraries = BenchmarkJar.ofSpringServices().libraries().stream()
                .map(jar -> jars != null && isCoracle(jar) ? jars.resolve(jar.getFileName()) : jar)
                .toList();
        List<String> founders = ports.stream()
                .skip(BenchmarkNode.COUNT)
                .map(port -> HOST + ":" + port)
                .toList();
        for (String address : founders) {
            launch(
                    "EntityLedger",
                    libraries,
                    "coracle.host.enabled=true",
                    "coracle.host.entity-shards.accounts=16",
                    "coracle.founders=" + String.join(",", founders),
                    "coracle.raft-address=" + address,
                    "coracle.data-directory=" + processes.newDirectory());
        }
        awaitReady();
    }

    void startOnPostgres(PostgresServers database)
            throws IOException, InterruptedException, BenchmarkFailedException, SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(TABLES);
        }
        List<Path> libraries = BenchmarkJar.ofSpringServices().libraries().stream()
                .filter(jar -> !isCoracle(jar))
                .toList();
        for (int i = 0; i < BenchmarkNode.COUNT; i++) {
            launch(
                    "SqlLedger",
                    libraries,
                    "spring.datasource.url=" + database.url(),
                    "spring.datasource.hikari.maximum-pool-size=" + WebLoad.BOOKINGS.connections / BenchmarkNode.COUNT);
        }
        awaitReady();
    }

    private static boolean isCoracle(Path jar) {
        return jar.getFileName().toString().startsWith("coracle-");
    }

    private void launch(String main, List<Path> libraries, String... properties)
            throws IOException, BenchmarkFailedException {
        // The service's jar would add all libraries of its manifest, so use its class files.
        StringBuilder classPath = new StringBuilder(
                BenchmarkJar.ofSpringServices().jar().resolveSibling("classes").toString());
        for (Path library : libraries) {
            if (!Files.exists(library)) {
                throw new BenchmarkFailedException("the service needs " + library + ", which does not exist");
            }
            classPath.append(File.pathSeparator).append(library);
        }
        Path directory = processes.newDirectory();
        // Other users could read the database's password on a command line.
        Path settings = Files.write(directory.resolve("service.properties"), List.of(properties));
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx512m"));
        command.addAll(jvmOptions);
        command.addAll(List.of(
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                classPath.toString(),
                "dev.coracle.race.spring." + main,
                "--spring.config.location=file:" + settings,
                "--server.address=" + HOST,
                "--server.port=" + ports.get(instances.size()),
                "--server.tomcat.max-keep-alive-requests=-1"));
        instances.add(processes.start(command));
    }

    private void awaitReady() throws InterruptedException, BenchmarkFailedException {
        long deadlineNanos = System.nanoTime() + STARTUP_TIMEOUT.toNanos();
        for (String url : urls()) {
            for (String problem = probe(url); problem != null; problem = probe(url)) {
                requireAlive();
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new BenchmarkFailedException(
                            url + " is not ready after " + STARTUP_TIMEOUT.toSeconds() + " s: " + problem);
                }
                Thread.sleep(POLL_MILLIS);
            }
        }
    }

    /** Reads an account, and returns the reason if that fails. */
    private static @Nullable String probe(String url) {
        try {
            var request = (HttpURLConnection)
                    URI.create(url + "/accounts/probe/read").toURL().openConnection(Proxy.NO_PROXY);
            request.setRequestMethod("POST");
            request.setReadTimeout(PROBE_TIMEOUT_MILLIS);
            request.getInputStream().close();
            return null;
        } catch (IOException e) {
            return e.toString();
        }
    }

    void requireAlive() throws InterruptedException, BenchmarkFailedException {
        for (BenchmarkProcess instance : instances) {
            if (!instance.process().isAlive()) {
                throw new BenchmarkFailedException("a Spring Boot process " + instance.failure());
            }
        }
    }

    List<String> urls() {
        return ports.stream()
                .limit(BenchmarkNode.COUNT)
                .map(port -> "http://" + HOST + ":" + port)
                .toList();
    }

    List<Long> pids() {
        return instances.stream().map(instance -> instance.process().pid()).toList();
    }
}
