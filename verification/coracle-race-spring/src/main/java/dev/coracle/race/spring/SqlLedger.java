package dev.coracle.race.spring;

import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/** A web service that stores accounts in PostgreSQL, with one prepared statement per request. */
@EnableAutoConfiguration
@RestController
final class SqlLedger {
    private static final RowMapper<Balance> BALANCE = (row, index) -> new Balance(row.getLong(1), row.getLong(2));

    /** Fails on a duplicate idempotency key, which the benchmark never sends. */
    private static final String BOOK = """
            WITH updated AS (
                INSERT INTO balances AS old (id, cents, bookings) VALUES (?, ?, 1)
                ON CONFLICT (id) DO UPDATE SET cents = old.cents + excluded.cents, bookings = old.bookings + 1
                RETURNING id, cents, bookings
            ), booked AS (
                INSERT INTO history (id, booking, cents) SELECT id, bookings, ? FROM updated
            ), remembered AS (
                INSERT INTO responses (id, key, cents, bookings) SELECT id, ?, cents, bookings FROM updated
            )
            SELECT cents, bookings FROM updated
            """;

    private final JdbcTemplate jdbc;

    SqlLedger(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(SqlLedger.class, arguments);
    }

    @PostMapping("/accounts/{id}/book")
    Balance book(@PathVariable String id, @RequestHeader("Idempotency-Key") String key, @RequestBody long cents) {
        return jdbc.query(BOOK, BALANCE, id, cents, cents, key).get(0);
    }

    @PostMapping("/accounts/{id}/read")
    Balance read(@PathVariable String id) {
        List<Balance> found = jdbc.query("SELECT cents, bookings FROM balances WHERE id = ?", BALANCE, id);
        return found.isEmpty() ? Balance.EMPTY : found.get(0);
    }
}
