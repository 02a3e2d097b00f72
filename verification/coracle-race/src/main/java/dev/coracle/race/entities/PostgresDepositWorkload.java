package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.ConcurrentJobRunner;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;

/**
 * The PostgreSQL side of the deposit benchmark. One prepared statement does the same work as the entity command
 * {@link Account.Book} with an idempotency key. Each caller has its own thread and connection.
 */
final class PostgresDepositWorkload implements MeasuredWorkload, AutoCloseable {
    /**
     * The SQL that creates the tables. PostgreSQL does less work here than Coracle's entities do: there is no index for
     * expiring idempotency keys, and nothing ever drains the outbox table.
     */
    private static final String TABLES = """
    CREATE TABLE accounts (id text PRIMARY KEY, cents bigint, bookings bigint) WITH (fillfactor = 80);
    CREATE TABLE requests (key uuid PRIMARY KEY, result bigint, time timestamptz);
    CREATE TABLE bookings (account text, number bigint, cents bigint, time timestamptz, PRIMARY KEY (account, number));
    CREATE TABLE outbox (id bigserial PRIMARY KEY, account text, cents bigint, time timestamptz);
    """;

    private static final String BOOK = """
    WITH kept AS (SELECT result FROM requests WHERE key = ?),
    changed AS (UPDATE accounts SET cents = cents + 1, bookings = bookings + 1
        WHERE id = ? AND NOT EXISTS (SELECT FROM kept) RETURNING *),
    request AS (INSERT INTO requests SELECT ?, cents, now() FROM changed),
    booking AS (INSERT INTO bookings SELECT id, bookings, 1, now() FROM changed),
    event AS (INSERT INTO outbox (account, cents, time) SELECT id, 1, now() FROM changed)
    SELECT cents FROM changed UNION ALL SELECT result FROM kept
    """;

    private final PostgresServers servers;
    private final int accounts;
    private final DepositResultChecker balances;
    private final List<PreparedStatement> callers = new ArrayList<>();
    private final LongAdder booked = new LongAdder();

    PostgresDepositWorkload(PostgresServers servers, int accounts, int callerCount) throws SQLException {
        this.servers = servers;
        this.accounts = accounts;
        balances = new DepositResultChecker(accounts);
        try (Connection connection = servers.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(TABLES);
            statement.execute("INSERT INTO accounts SELECT 'account-' || n, 0, 0 FROM generate_series(0, "
                    + (accounts - 1) + ") n");
            statement.execute("VACUUM ANALYZE accounts");
        }
        while (callers.size() < callerCount) {
            callers.add(servers.connect().prepareStatement(BOOK));
        }
    }

    @Override
    public double rate(Duration time) throws InterruptedException, BenchmarkFailedException {
        long before = booked.sum();
        long beginNanos = System.nanoTime();
        try {
            ConcurrentJobRunner.run(callers.size(), callers.size(), caller -> {
                while (System.nanoTime() - beginNanos < time.toNanos()) {
                    book(callers.get(caller));
                }
            });
        } catch (ExecutionException e) {
            throw new BenchmarkFailedException("a deposit to PostgreSQL has failed: " + e.getCause());
        }
        balances.check();
        return (booked.sum() - before) * 1e9 / (System.nanoTime() - beginNanos);
    }

    private void book(PreparedStatement statement) throws SQLException {
        UUID key = DepositResultChecker.newRequestKey();
        statement.setObject(1, key);
        statement.setString(2, balances.choose(accounts));
        statement.setObject(3, key);
        try (ResultSet row = statement.executeQuery()) {
            row.next();
            balances.onAnswer(row.getLong(1));
        }
        booked.increment();
    }

    /**
     * Checks that the {@code requests}, {@code bookings} and {@code outbox} tables each have exactly one row per
     * deposit.
     */
    void check() throws SQLException, BenchmarkFailedException {
        for (String table : List.of("requests", "bookings", "outbox")) {
            long rows = Long.parseLong(servers.select("count(*) FROM " + table));
            if (rows != booked.sum()) {
                throw new BenchmarkFailedException(
                        "PostgreSQL has " + rows + " rows in " + table + " after " + booked + " deposits");
            }
        }
    }

    @Override
    public void close() throws SQLException {
        for (PreparedStatement caller : callers) {
            caller.getConnection().close();
        }
    }
}
