package dev.coracle.lab.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftHost;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.server.EntitiesCommand;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs the guide's {@code psql} command against the server that {@code .ci/postgres.sh} starts, and imports its output. */
@Tag("long")
@Timeout(180)
@EnabledIfEnvironmentVariable(named = JdbcOnPostgresTest.URL, matches = ".+")
class PostgresImportTest {
    record Customer(String name, BigDecimal balance, List<String> tags, Instant since) {}

    sealed interface Request extends Command<Customer, Customer> {}

    record Get() implements Request {
        @Override
        public Customer run(Entity<Customer> customer) {
            return customer.state();
        }
    }

    private static final EntityType<Customer> TYPE = EntityType.of("customers", Customer.class, Request.class);
    private static final String NAME = "C:\\new \"Zoë\"\n\t|😀";

    @TempDir
    Path folder;

    @Test
    void aTableIsImportedWithItsExactValues() throws Exception {
        String url = System.getenv(JdbcOnPostgresTest.URL);
        try (Connection database = DriverManager.getConnection(url);
                Statement statement = database.createStatement()) {
            statement.execute("""
                    DROP TABLE IF EXISTS customers;
                    CREATE TABLE customers (id bigint, name text, balance numeric, tags text[], since timestamptz);
                    INSERT INTO customers VALUES (1, '%s', 12345678901234567.80, '{a,b}', '2030-01-01 12:00:00.5+02'),
                                                 (2, NULL, 0, NULL, NULL)
                    """.formatted(NAME));
        }
        runCommandOfGuide(url.substring("jdbc:".length()));

        try (RaftHost host = TYPE.addTo(RaftHost.builder(), 2)
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve("host"))
                .requestTimeout(TillParticipant.PATIENCE)
                .segmentBytes(64 << 10)
                .start()) {
            host.awaitLeaders(TillParticipant.PATIENCE).join();
            String file = folder.resolve("customers.jsonl").toString();
            assertThat(new CommandLine(new EntitiesCommand())
                            .execute("import", "customers", file, "--at", host.raftAddress()))
                    .isZero();
            assertThat(Entities.of(host, TYPE).list("", 9).join().values())
                    .containsExactly(
                            new Customer(
                                    NAME,
                                    new BigDecimal("12345678901234567.80"),
                                    List.of("a", "b"),
                                    Instant.parse("2030-01-01T10:00:00.5Z")),
                            new Customer(null, BigDecimal.ZERO, List.of(), null));
        }
    }

    private void runCommandOfGuide(String databaseUrl) throws Exception {
        String guide = Files.readString(Path.of("../../docs/guide/entities-export.md"));
        int start = guide.indexOf("    PGCLIENTENCODING=");
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", guide.substring(start, guide.indexOf("\n\n", start)))
                .directory(folder.toFile())
                .redirectErrorStream(true);
        shell.environment().put("DATABASE_URL", databaseUrl);
        Process psql = shell.start();
        String output = new String(psql.getInputStream().readAllBytes(), UTF_8);
        assertThat(psql.waitFor()).as(output).isZero();
    }
}
