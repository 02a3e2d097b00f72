package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.Codec;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Event;
import dev.coracle.effects.JdbcPublisher;
import dev.coracle.effects.Topic;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a {@link JdbcPublisher} does on every database, with the tables of the guide. */
@Timeout(120)
abstract class JdbcPublisherContract {
    static final Topic<Long> PAYMENTS = Topic.of("payments", Codec.int64());
    static final String TABLE = "payment_sources";
    static final String SOURCE = "00000000000000aa";

    /** Runs before each call of a connection, with the method's name and its arguments as one text. */
    interface Hook {
        void before(String call) throws SQLException;
    }

    Connection database;

    /** Sees only what is committed. */
    Connection other;

    abstract Connection connect() throws SQLException;

    @BeforeEach
    void createTables() throws Exception {
        database = connect();
        other = connect();
        execute("DROP TABLE IF EXISTS payments; DROP TABLE IF EXISTS payment_sources");
        execute(exampleOfGuide("sql", "CREATE TABLE"));
    }

    @AfterEach
    void disconnect() throws SQLException {
        database.close();
        other.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPublisherDropsDuplicatesAndCommitsAndClosesEachConnection(boolean autoCommit) throws Exception {
        List<Connection> taken = new ArrayList<>();
        DataSource pool = proxy(DataSource.class, (proxy, method, arguments) -> {
            taken.add(0, connect());
            taken.get(0).setAutoCommit(autoCommit);
            return taken.get(0);
        });
        var publisher = JdbcPublisher.of(pool, PAYMENTS, TABLE, JdbcPublisherContract::insert);

        for (var batch : List.of(events(1, 2), events(1, 3), events(1, 1), events(3, 4))) {
            assertThat(publisher.publish(batch)).isCompleted();
            assertThat(taken.get(0).isClosed()).isTrue();
        }
        assertStored(4);
    }

    @Test
    void eventsAreStoredOnlyWhenTheCallersTransactionCommits() throws Exception {
        database.setAutoCommit(false);
        store(database, events(1, 2));
        assertStored(0);
        database.rollback();
        store(database, events(1, 2));
        database.commit();
        assertStored(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedInsertNeitherLosesNorDuplicatesEvents(boolean autoCommit) throws Exception {
        execute("CREATE UNIQUE INDEX once ON payments (cents); INSERT INTO payments VALUES (3)");
        database.setAutoCommit(autoCommit);
        assertThatThrownBy(() -> store(database, events(1, 5))).isInstanceOf(SQLException.class);
        execute("DROP INDEX once; DELETE FROM payments WHERE cents = 3");

        store(database, events(1, 5));

        assertThat(database.getAutoCommit()).isEqualTo(autoCommit);
        database.setAutoCommit(true);
        assertStored(5);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eventsAreStoredOnceWhicheverConnectionCallFails(boolean rollbackFails) throws Exception {
        for (int failing = 1; ; failing++) {
            execute("DELETE FROM payments; DELETE FROM payment_sources");
            AtomicInteger left = new AtomicInteger(failing);
            SQLException broken = new SQLException("broken");
            try (Connection real = connect()) {
                Connection flaky = hooked(real, call -> {
                    if (left.decrementAndGet() == 0 || (rollbackFails && call.startsWith("rollback"))) {
                        throw broken;
                    }
                });
                Throwable thrown = catchThrowable(() -> store(flaky, events(1, 3)));
                assertThat(thrown).isSameAs(left.get() > 0 ? null : broken);
                store(real.isClosed() ? database : real, events(1, 4));
            }
            assertStored(4);
            if (left.get() > 0) {
                return;
            }
        }
    }

    @Test
    void anErrorInTheWriterRollsBackTheBatch() throws Exception {
        assertThatThrownBy(() -> JdbcPublisher.store(database, PAYMENTS, TABLE, events(1, 2), (connection, fresh) -> {
                    insert(connection, fresh);
                    throw new StackOverflowError();
                }))
                .isInstanceOf(StackOverflowError.class);
        store(database, events(1, 2));
        assertStored(2);
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void eventsThatTwoLeadersPublishConcurrentlyAreStoredOnce(int isolation) throws Exception {
        CyclicBarrier together = new CyclicBarrier(2);
        Callable<Boolean> leader = () -> {
            try (Connection own = connect()) {
                own.setTransactionIsolation(isolation);
                for (int last = 1; last <= 10; last++) {
                    together.await(60, TimeUnit.SECONDS);
                    try {
                        store(own, events(1, last));
                    } catch (SQLException conflict) {
                        assertThat(conflict.getSQLState()).isIn("23505", "40001");
                    }
                }
            }
            return true;
        };
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try {
            for (Future<Boolean> ended : threads.invokeAll(Collections.nCopies(2, leader))) {
                ended.get();
            }
        } finally {
            threads.shutdownNow();
        }
        assertStored(10);
    }

    @Test
    void eventIdsAreTrackedPerSource() throws Exception {
        List<Event<Long>> batch = new ArrayList<>(events(1, 2));
        batch.add(new Event<>("00000000000000bb", "", new EffectId(1, 1, 0), Instant.EPOCH, 3L));
        batch.addAll(events(2, 2));
        store(database, batch);
        store(database, List.of());
        assertStored(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NULL", "''", "'  '"})
    void aSourceWithABlankLastIdAcceptsAllEvents(String none) throws Exception {
        execute("INSERT INTO payment_sources VALUES ('" + SOURCE + "', " + none + ")");
        store(database, events(1, 1));
        store(database, events(1, 2));
        assertStored(2);
    }

    @Test
    void existingSourceRowsStillSuppressDuplicates() throws Exception {
        execute("INSERT INTO payment_sources VALUES ('topic', 'payments'), ('" + SOURCE
                + "', '0000000000000001-0000000000000001-00000000'); INSERT INTO payments VALUES (1)");
        store(database, events(1, 2));
        assertStored(2);
    }

    @Test
    void aWrongTableIsRefused() throws Exception {
        store(database, events(1, 1));
        Topic<Long> refunds = Topic.of("refunds", Codec.int64());
        assertThatThrownBy(() ->
                        JdbcPublisher.store(database, refunds, TABLE, events(1, 1), JdbcPublisherContract::insert))
                .hasMessageEndingWith("give each topic its own table");
        assertThatThrownBy(() ->
                        JdbcPublisher.store(database, refunds, "my table", events(1, 1), JdbcPublisherContract::insert))
                .hasMessageStartingWith("table: \"my table\" must be");
        execute("DROP TABLE payment_sources; CREATE TABLE payment_sources (source TEXT, last_id TEXT)");
        execute(("INSERT INTO payment_sources VALUES ('" + SOURCE + "', '');").repeat(2));
        assertThatThrownBy(() -> store(database, events(1, 1))).hasMessageEndingWith("make source the primary key");
    }

    static String exampleOfGuide(String language, String text) throws IOException {
        String page = Files.readString(Path.of(System.getProperty("coracle.root"), "docs/guide/events.md"));
        return Arrays.stream(page.split("```"))
                .filter(block -> block.startsWith(language) && block.contains(text))
                .findFirst()
                .orElseThrow()
                .substring(language.length())
                .strip();
    }

    /** Each has its index as its value. */
    static List<Event<Long>> events(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(index -> new Event<>(SOURCE, "", new EffectId(1, index, 0), Instant.EPOCH, index))
                .toList();
    }

    static void store(Connection connection, List<Event<Long>> events) throws SQLException {
        JdbcPublisher.store(connection, PAYMENTS, TABLE, events, JdbcPublisherContract::insert);
    }

    static void insert(Connection connection, List<Event<Long>> events) throws SQLException {
        assertThat(events).isNotEmpty();
        for (Event<Long> event : events) {
            try (var insert = connection.prepareStatement("INSERT INTO payments VALUES (?)")) {
                insert.setLong(1, event.value());
                insert.executeUpdate();
            }
        }
    }

    static Connection hooked(Connection real, Hook hook) {
        return proxy(Connection.class, (proxy, method, arguments) -> {
            hook.before(method.getName() + Arrays.toString(arguments));
            try {
                return method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    void execute(String sql) throws SQLException {
        try (var statement = other.createStatement()) {
            statement.executeUpdate(sql);
        }
    }

    void assertStored(long last) throws SQLException {
        List<Long> stored = new ArrayList<>();
        try (var statement = other.createStatement();
                var rows = statement.executeQuery("SELECT cents FROM payments ORDER BY cents")) {
            while (rows.next()) {
                stored.add(rows.getLong(1));
            }
        }
        assertThat(stored).isEqualTo(LongStream.rangeClosed(1, last).boxed().toList());
    }
}
