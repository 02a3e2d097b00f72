package dev.coracle.examples.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.Consistency;
import dev.coracle.RaftClient;
import dev.coracle.StoppedMember;
import dev.coracle.effects.Once;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the example in three processes, with its default settings. */
@Timeout(600)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Process.destroy runs no shutdown hooks")
class SqliteInProcessesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final List<String> addresses = Ports.addresses(3);
    private final Process[] members = new Process[3];
    private long sum;

    @TempDir
    Path root;

    @AfterEach
    void endMembers() throws InterruptedException {
        for (Process member : members) {
            if (member != null) {
                member.destroyForcibly().waitFor();
            }
        }
    }

    /**
     * The dump is the output of the sqlite3 shell. It gets a byte order mark, as from an editor on Windows, and a table
     * that is too large for one command.
     */
    @Test
    @Tag("slow")
    void aDumpEqualsItsOriginalOnEveryMember() throws Exception {
        for (int i = 0; i < 3; i++) {
            start(i, directory(i), addresses);
        }
        String dump;
        try (InputStream in = getClass().getResourceAsStream("/sqlite/shop.sql")) {
            dump = "\uFEFF" + new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    + "CREATE TABLE ballast(data);"
                    + ("INSERT INTO ballast VALUES (x'" + "ab".repeat(5_000) + "');").repeat(120);
        }
        try (var client = client(addresses);
                var original = DriverManager.getConnection("jdbc:sqlite::memory:");
                var statement = original.createStatement()) {
            statement.executeUpdate(dump);
            Sql.migrationInParts(dump).forEach(part -> propose(client, part, "part " + part.number()));
            List<String> expected = TestDatabase.content(TestDatabase.reader(original));
            for (String address : addresses) {
                try (var member = client(List.of(address))) {
                    var local = member.withConsistency(Consistency.STALE);
                    TestDatabase.Reader reader = query ->
                            TestDatabase.column(local.query(Sql.of(query)).join());
                    Await.until(
                            address,
                            () -> !reader.column("SELECT name FROM sqlite_schema WHERE name = 'ballast'")
                                    .isEmpty());
                    assertThat(TestDatabase.content(reader)).isEqualTo(expected);
                }
            }

            execute(client, "INSERT INTO orders(customer) VALUES (1)");
            String newest = "SELECT id FROM orders JOIN log ON id = \"order\" AND placed = at WHERE id > 2";
            assertThat(TestDatabase.column(client.query(Sql.of(newest)).join())).containsExactly("4");
            awaitEqualStates();
        }
    }

    /** Kills a member during a start, a close and a snapshot transfer. */
    @Test
    @Tag("long")
    void theSumStaysExact() throws Exception {
        for (int i = 0; i < 3; i++) {
            start(i, directory(i), addresses);
        }
        Path backup = root.resolve("backup");
        try (var client = client(addresses);
                var operator = ClusterClient.open(addresses)) {
            execute(client, "CREATE TABLE total AS SELECT 0 AS amount");
            execute(client, "CREATE TABLE ballast(data)");
            addAndCheck(client);

            stop(2);
            assertThat(names(2, "state/clean-stop")).hasSize(1);
            Path database = directory(2).resolve("state/work/database.sqlite");
            Path link = Files.createLink(root.resolve("link"), database);
            start(2, directory(2), addresses);
            addAndCheck(client);
            assertThat(Files.isSameFile(database, link)).as("the file is kept").isTrue();

            stop(2);
            start(2, directory(2), addresses);
            killWhen(2, () -> names(2, "state/clean-stop").isEmpty());
            addAndCheck(client);

            members[2].destroy();
            killWhen(2, () -> !names(2, "state/work").contains("database.sqlite-wal"));
            addAndCheck(client);

            // The log must outgrow the snapshot, or the leader sends the log.
            stop(2);
            execute(client, "INSERT INTO ballast VALUES (zeroblob(12000000))");
            for (int i = 0; i < 5_200; i += 400) {
                Sql.Request padded = Sql.transaction(Sql.of("DELETE FROM total WHERE ? = ''", "x".repeat(4_000)));
                Stream.generate(() -> client.propose(padded))
                        .limit(400)
                        .toList()
                        .forEach(write -> write.exceptionally(failure -> null).join());
            }
            for (var member : operator.members().join()) {
                if (!member.address().equals(addresses.get(2))) {
                    operator.snapshot(member).join();
                }
            }
            List<String> snapshots = names(2, "snap");
            start(2, directory(2), addresses);
            killWhen(2, () -> !names(2, "snap").equals(snapshots));
            addAndCheck(client);

            try (OutputStream out = Files.newOutputStream(backup)) {
                operator.backup(out);
            }
        }
        endMembers();

        try (InputStream in = Files.newInputStream(backup)) {
            StoppedMember.restore(in, root.resolve("restored"));
        }
        start(0, root.resolve("restored"), List.of());
        checkSum();
    }

    private Path directory(int member) {
        return root.resolve("member-" + member);
    }

    private List<String> names(int member, String subdirectory) {
        return List.of(Objects.requireNonNullElse(
                directory(member).resolve(subdirectory).toFile().list(), new String[0]));
    }

    private void start(int member, Path directory, List<String> founders) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(directory.toString(), addresses.get(member)));
        arguments.addAll(founders);
        members[member] = new ProcessBuilder(Jvm.small().command(SqliteServer.class, arguments.toArray(String[]::new)))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        root.resolve(member + ".log").toFile()))
                .start();
    }

    private void stop(int member) throws InterruptedException {
        members[member].destroy();
        members[member].waitFor();
    }

    /** Kills a member as soon as the condition holds, and starts it again. */
    private void killWhen(int member, Callable<Boolean> condition) throws Exception {
        while (!condition.call()
                && members[member].isAlive()
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(200_000);
        }
        members[member].destroyForcibly().waitFor();
        assertThat(condition.call())
                .as(Files.readString(root.resolve(member + ".log")))
                .isTrue();
        start(member, directory(member), addresses);
    }

    private static RaftClient<Sql.Request, Sql.Result> client(List<String> addresses) {
        return RaftClient.builder(Sql.REQUESTS, Sql.RESULTS)
                .addresses(addresses)
                .requestTimeout(PATIENCE)
                .open();
    }

    private void execute(RaftClient<Sql.Request, Sql.Result> client, String text) {
        propose(client, Sql.transaction(Sql.of(text)), sum + text);
    }

    private static void propose(RaftClient<Sql.Request, Sql.Result> client, Sql.Request command, String key) {
        Await.until(
                key,
                () -> client.propose(command, Once.key(key))
                        .handle((result, failure) -> failure == null)
                        .join());
    }

    private void addAndCheck(RaftClient<Sql.Request, Sql.Result> client) {
        for (int i = 0; i < 20; i++) {
            execute(client, "UPDATE total SET amount = amount + 1");
            sum++;
        }
        checkSum();
    }

    private void awaitEqualStates() {
        try (var operator = ClusterClient.open(addresses)) {
            Await.until(
                    "equal states",
                    () -> operator.verify(Duration.ofSeconds(20))
                            .handle((found, failure) -> failure == null
                                    && found.problems().isEmpty()
                                    && found.differing().isEmpty())
                            .join());
        }
    }

    private void checkSum() {
        awaitEqualStates();
        try (var client = client(addresses)) {
            assertThat(client.query(Sql.of("SELECT amount FROM total"))
                            .join()
                            .rows()
                            .get(0)
                            .get(0))
                    .contains(Long.toString(sum));
        }
    }
}
