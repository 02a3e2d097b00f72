package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Event;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three processes that add numbers, and publish each sum into a database. */
@Tag("long")
@Timeout(240)
class EffectsInProcessesTest {
    /** Version 1, which has no effects and runs on a release too. Takes its directory, its address, and those of all. */
    public static final class Plain {
        public static void main(String[] arguments) throws Exception {
            run(
                    Raft.builder(
                                    new ValueStateMachine<Long, Long, Long>(
                                            0L,
                                            Codec.int64(),
                                            (sum, number) -> new ValueStateMachine.Next<>(sum + number, sum + number)),
                                    Codec.int64(),
                                    Codec.int64())
                            .applicationVersion(1),
                    arguments);
        }

        static void run(RaftBuilder<?, ?, ?> builder, String[] arguments) throws Exception {
            Raft<?, ?, ?> raft = builder.dataDirectory(Path.of(arguments[0]))
                    .raftAddress(arguments[1])
                    .founders(Arrays.copyOfRange(arguments, 2, arguments.length))
                    .segmentBytes(1 << 20)
                    .snapshotEntries(40)
                    .start();
            try (raft) {
                System.in.transferTo(OutputStream.nullOutputStream());
            }
        }
    }

    /** Version 2. Adding 2 needs it. */
    public static final class Publishing {
        private static final Topic<Long> SUMS = Topic.of("sums", Codec.int64());

        public static void main(String[] arguments) throws Exception {
            var machine = new ActiveValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (sum, number, effects) -> {
                effects.emit(SUMS, sum + number);
                return new ValueStateMachine.Next<>(sum + number, sum + number);
            });
            Path folder = Path.of(arguments[0]).getParent();
            Plain.run(
                    Raft.builder(machine, Codec.int64(), Codec.int64())
                            .applicationVersion(2)
                            .effectsSince(2)
                            .commandVersion(number -> number == 2 ? 2 : 0)
                            .publisher(SUMS, Publisher.blocking(events -> store(events, folder))),
                    arguments);
        }

        /** Fails after every third commit, as a connection does that breaks at that moment. */
        private static void store(List<Event<Long>> events, Path folder) throws SQLException {
            try (Connection database = connect(folder);
                    PreparedStatement know = database.prepareStatement("INSERT OR IGNORE INTO sources VALUES (?, '')");
                    PreparedStatement advance = database.prepareStatement(
                            "UPDATE sources SET last_id = ?1 WHERE source = ?2 AND last_id < ?1");
                    PreparedStatement insert = database.prepareStatement("INSERT INTO sums VALUES (?)")) {
                database.setAutoCommit(false);
                know.setString(1, events.get(0).source());
                know.executeUpdate();
                for (Event<Long> event : events) {
                    advance.setString(1, event.id().toString());
                    advance.setString(2, event.source());
                    if (advance.executeUpdate() == 1) {
                        insert.setLong(1, event.value());
                        insert.executeUpdate();
                    }
                }
                database.commit();
            }
            if (BATCHES.incrementAndGet() % 3 == 0) {
                throw new SQLException("the connection has broken");
            }
        }

        private static final AtomicInteger BATCHES = new AtomicInteger();
    }

    @TempDir
    Path folder;

    private List<String> addresses;
    private final Map<String, Process> processes = new HashMap<>();
    private RaftClient<Long, Long> client;

    private static Connection connect(Path folder) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + folder.resolve("database") + "?busy_timeout=30000");
    }

    @BeforeEach
    void createTables() throws SQLException {
        try (Connection database = connect(folder);
                Statement statement = database.createStatement()) {
            statement.execute("CREATE TABLE sources (source TEXT PRIMARY KEY, last_id TEXT)");
            statement.execute("CREATE TABLE sums (value INTEGER)");
        }
    }

    @BeforeEach
    void openClient() throws IOException {
        addresses = Ports.addresses(3);
        client = RaftClient.builder(Codec.int64(), Codec.int64())
                .addresses(addresses)
                .requestTimeout(Duration.ofSeconds(60))
                .open();
    }

    @AfterEach
    void end() {
        client.close();
        processes.keySet().forEach(this::kill);
    }

    private List<Long> stored() throws SQLException {
        List<Long> values = new ArrayList<>();
        try (Connection database = connect(folder);
                Statement statement = database.createStatement();
                ResultSet rows = statement.executeQuery("SELECT value FROM sums ORDER BY rowid")) {
            while (rows.next()) {
                values.add(rows.getLong(1));
            }
        }
        return values;
    }

    private String[] argumentsOf(String address) {
        return Stream.concat(
                        Stream.of(
                                folder.resolve("member" + addresses.indexOf(address))
                                        .toString(),
                                address),
                        addresses.stream())
                .toArray(String[]::new);
    }

    private void startPublishing(String address) throws IOException {
        List<String> command = Jvm.small().command(Publishing.class);
        command.add(1, "-Djava.io.tmpdir=" + folder);
        command.addAll(List.of(argumentsOf(address)));
        processes.put(
                address,
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start());
    }

    private void kill(String address) {
        processes.get(address).destroyForcibly().onExit().join();
    }

    /** Returns the leader's address. */
    private String awaitAll() throws Exception {
        try (ClusterClient console = ClusterClient.open(addresses)) {
            AtomicReference<String> leader = new AtomicReference<>();
            Await.until("all members are ready", () -> {
                List<MemberReport> reports =
                        console.status().exceptionally(failure -> List.of()).join();
                reports.stream()
                        .filter(report -> report.leader() == report.member().id())
                        .forEach(report -> leader.set(report.member().address()));
                return reports.size() == 3
                        && leader.get() != null
                        && reports.stream()
                                .allMatch(report -> report.leader() != 0
                                        && report.unreadyReason().isEmpty());
            });
            return leader.get();
        }
    }

    @Test
    void theDatabaseHasEachEventOnceWhileLeadersAreKilled() throws Exception {
        for (String address : addresses) {
            startPublishing(address);
        }
        var unused = awaitAll();
        client.propose(2L, Once.key("first")).join();
        for (int round = 0; round < 3; round++) {
            String leader = awaitAll();
            List<CompletableFuture<Long>> sums = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                sums.add(client.propose(1L, Once.key(round + "-" + i)));
                if (i < 50) {
                    sums.get(i).join();
                }
            }
            kill(leader);
            sums.forEach(CompletableFuture::join);
            startPublishing(leader);
        }

        Await.until("the last event", () -> stored().contains(302L));
        assertThat(stored()).isEqualTo(LongStream.rangeClosed(2, 302).boxed().toList());
    }
}
