package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class JdbcOnSqliteTest extends JdbcPublisherContract {
    @TempDir
    private Path folder;

    @Override
    Connection connect() throws SQLException {
        return DriverManager.getConnection(
                "jdbc:sqlite:" + folder.resolve("database") + "?busy_timeout=60000&synchronous=OFF");
    }

    @Test
    void theGuidesExampleSurvivesAFailedInsert() throws Exception {
        Path till = Files.writeString(folder.resolve("Till.java"), exampleOfGuide("java", "class Till"));
        Path example = Files.writeString(folder.resolve("Example.java"), """
                import dev.coracle.effects.*;
                public class Example {
                    public static void store(java.sql.Connection database, java.util.List<Event<Long>> batch) throws Exception {
                        var events = batch.stream()
                                .map(e -> new Event<>(e.source(), e.group(), e.id(), e.time(), new Till.Paid(e.value(), 0)))
                                .toList();
                        %s
                    }
                }
                """.formatted(
                        exampleOfGuide("java", "INSERT INTO payments ").replaceAll("(?m)^import .*", "")));
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                System.getProperty("java.class.path"),
                                till.toString(),
                                example.toString()))
                .isZero();
        try (var loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            Method store = loader.loadClass("Example").getMethod("store", Connection.class, List.class);
            execute(
                    "CREATE TRIGGER busy BEFORE INSERT ON payments WHEN NEW.cents = 3 BEGIN SELECT RAISE(ABORT, 'busy'); END");
            assertThatThrownBy(() -> store.invoke(null, database, events(1, 5))).hasCauseInstanceOf(SQLException.class);
            execute("DROP TRIGGER busy");
            store.invoke(null, database, events(1, 5));
            store.invoke(null, database, events(4, 6));
        }
        assertStored(6);
    }
}
