package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.JdbcPublisher;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

/** Drops and creates tables in the server that {@code .ci/postgres.sh} starts. */
@Tag("long")
@EnabledIfEnvironmentVariable(named = JdbcOnPostgresTest.URL, matches = ".+")
class JdbcOnPostgresTest extends JdbcPublisherContract {
    static final String URL = "CORACLE_POSTGRES_URL";

    @Override
    Connection connect() throws SQLException {
        return DriverManager.getConnection(System.getenv(URL));
    }

    @Test
    void noEventIsDroppedUnderADanishCollation() throws Exception {
        execute("ALTER TABLE payment_sources ALTER last_id TYPE VARCHAR(100) COLLATE \"da-x-icu\"");
        store(database, events(1, 0xaa));
        store(database, events(0xab, 0xab));
        assertStored(0xab);
    }

    @Test
    void duplicatesAreDetectedWithPaddedCharColumns() throws Exception {
        execute("ALTER TABLE payment_sources ALTER last_id TYPE CHAR(100), ALTER source TYPE CHAR(16)");
        store(database, events(1, 1));
        store(database, events(1, 2));
        assertStored(2);
    }

    @Test
    void anSqlErrorThatTheWriterSwallowsStillFailsTheBatch() {
        assertThatThrownBy(() -> JdbcPublisher.store(database, PAYMENTS, TABLE, events(1, 1), (connection, fresh) -> {
                    try (var statement = connection.createStatement()) {
                        assertThatThrownBy(() -> statement.execute("SELECT 1 / 0"))
                                .isInstanceOf(SQLException.class);
                    }
                }))
                .hasMessageContaining("transaction is aborted");
    }

    @Test
    void anOldLeaderThatHasMissedTheLockOfANewRowStoresNothing() throws Exception {
        Connection overtaken = hooked(database, call -> {
            if (call.contains("SELECT")) {
                store(other, events(1, 1));
            } else if (call.contains("INSERT INTO payments ")) {
                store(other, events(2, 3));
            }
        });
        assertThatThrownBy(() -> store(overtaken, events(1, 2))).hasMessageContaining("another transaction");
        assertStored(3);
    }
}
