package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcess;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.FreePortFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A PostgreSQL primary and two standbys on this machine. A commit waits until the primary and either standby have it on
 * disk.
 */
final class PostgresServers implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int POLL_MILLIS = 100;

    /**
     * The PostgreSQL configuration. Sequential scans are disabled, because the statements are prepared while the tables
     * are still empty. The planner could then choose a sequential scan, and keep that plan after the tables have grown.
     */
    private static final String SETTINGS = """
    listen_addresses = '127.0.0.1'
    unix_socket_directories = ''
    dynamic_shared_memory_type = mmap
    shared_buffers = 512MB
    max_wal_size = 4GB
    enable_seqscan = off
    jit = off
    synchronous_commit = on
    synchronous_standby_names = 'ANY 1 (*)'
    """;

    private final BenchmarkProcessManager trials;
    private final Path programs;
    private final Path folder;
    private final List<Integer> ports = FreePortFinder.find(BenchmarkNode.COUNT);
    private final String password = UUID.randomUUID().toString();
    private final List<BenchmarkProcess> servers = new ArrayList<>();

    /** Whether the servers run as the user "nobody", because PostgreSQL refuses to run as root. */
    private final boolean runsAsNobody;

    PostgresServers(BenchmarkProcessManager trials, Path programs) throws IOException {
        this.trials = trials;
        this.programs = programs.toAbsolutePath();
        folder = trials.newDirectory();
        runsAsNobody = Files.getAttribute(folder, "unix:uid").equals(0);
    }

    /** Starts the servers, and waits until both standbys are replicating. */
    void start() throws IOException, InterruptedException, BenchmarkFailedException {
        Path passwordFile = Files.writeString(folder.resolve("password"), password);
        if (runsAsNobody) {
            trials.start(List.of("chown", "-R", "nobody", folder.toString())).awaitSuccess("chown");
        }
        launch(
                        program("initdb"),
                        "-D",
                        data(0),
                        "--username=race",
                        "--auth=scram-sha-256",
                        "--pwfile=" + passwordFile,
                        "--encoding=UTF8",
                        "--locale=C",
                        "--no-sync")
                .awaitSuccess(
                        runsAsNobody
                                ? "initdb, whose user nobody must be able to reach --dir and --postgres,"
                                : "initdb");
        Files.writeString(
                Path.of(data(0), "postgresql.auto.conf"),
                SETTINGS + "primary_conninfo = 'host=" + BenchmarkClusterConfig.HOST + " port=" + ports.get(0)
                        + " user=race password=" + password + "'\n");
        for (int standby = 1; standby < BenchmarkNode.COUNT; standby++) {
            launch("cp", "-Rp", data(0), data(standby)).awaitSuccess("cp");
            launch("touch", data(standby) + "/standby.signal").awaitSuccess("touch");
        }
        for (int server = 0; server < BenchmarkNode.COUNT; server++) {
            servers.add(launch(
                    program("postgres"),
                    "-D",
                    data(server),
                    "-p",
                    String.valueOf(ports.get(server)),
                    "--wal_retrieve_retry_interval=200ms"));
        }
        awaitQuorum();
    }

    /** Waits until both standbys are streaming from the primary and are part of its quorum for synchronous commits. */
    void awaitQuorum() throws InterruptedException, BenchmarkFailedException {
        String problem = "";
        for (long beginNanos = System.nanoTime();
                System.nanoTime() - beginNanos < PATIENCE.toNanos();
                Thread.sleep(POLL_MILLIS)) {
            for (BenchmarkProcess server : servers) {
                if (!server.process().isAlive()) {
                    throw new BenchmarkFailedException("PostgreSQL " + server.failure());
                }
            }
            try {
                String standbys =
                        select("count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'");
                if (standbys.equals("2")) {
                    return;
                }
                problem = standbys + " of 2 standbys follow";
            } catch (SQLException e) {
                problem = e.toString();
            }
        }
        throw new BenchmarkFailedException("PostgreSQL is not ready after " + PATIENCE.toSeconds() + " s: " + problem);
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url() + "&socketTimeout=" + PATIENCE.toSeconds());
    }

    /** Returns the primary's JDBC URL, including the credentials. */
    String url() {
        return "jdbc:postgresql://" + BenchmarkClusterConfig.HOST + ":" + ports.get(0)
                + "/postgres?sslmode=disable&user=race&password=" + password;
    }

    /** Runs {@code "SELECT " + query} on the primary, and returns the first column of the first row. */
    String select(String query) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT " + query)) {
            row.next();
            return row.getString(1);
        }
    }

    /** Runs a statement in {@code psql}, with sequential scans enabled, and discards its result. */
    void psql(String statement) throws IOException, InterruptedException, BenchmarkFailedException {
        runClient("psql", "-AtX", "-o", "/dev/null", "-c", "SET enable_seqscan = on", "-c", statement);
    }

    /** Runs one of PostgreSQL's client programs on the primary. */
    void runClient(String name, String... arguments)
            throws IOException, InterruptedException, BenchmarkFailedException {
        List<String> command = new ArrayList<>(List.of(program(name), "-d", url().substring("jdbc:".length())));
        command.addAll(List.of(arguments));
        trials.start(command).awaitSuccess(name);
    }

    private String data(int server) {
        return folder.resolve("server-" + server).toString();
    }

    private String program(String name) {
        return programs.resolve(name).toString();
    }

    private BenchmarkProcess launch(String... words) throws IOException, BenchmarkFailedException {
        List<String> command = new ArrayList<>(
                runsAsNobody ? List.of("setpriv", "--reuid=nobody", "--regid=65534", "--clear-groups") : List.of());
        command.addAll(List.of(words));
        return trials.start(command);
    }

    /** Stops the servers with pg_ctl, because a killed server would leave its shared memory behind. */
    @Override
    public void close() throws IOException, BenchmarkFailedException {
        for (int server = 0; server < servers.size(); server++) {
            launch(program("pg_ctl"), "stop", "-D", data(server), "--mode=immediate")
                    .process()
                    .onExit()
                    .join();
        }
    }
}
