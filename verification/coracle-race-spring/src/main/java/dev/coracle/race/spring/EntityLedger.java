package dev.coracle.race.spring;

import dev.coracle.Consistency;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/** A web service that stores accounts as entities. */
@EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
@RestController
final class EntityLedger {
    private static final Table<Long, Long> HISTORY = Table.of("history", Long.class, Long.class);

    sealed interface Request {}

    record Booking(long cents) implements Request, Command<Balance, Balance> {
        @Override
        public Balance run(Entity<Balance> account) {
            Balance old = account.exists() ? account.state() : Balance.EMPTY;
            Balance updated = new Balance(old.cents() + cents, old.bookings() + 1);
            account.set(updated);
            account.table(HISTORY).put(updated.bookings(), cents);
            return updated;
        }
    }

    private final Entities<Balance> accounts;

    EntityLedger(Entities<Balance> accounts) {
        this.accounts = accounts;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(EntityLedger.class, arguments);
    }

    @Bean
    static EntityType<Balance> accountType() {
        return EntityType.of("accounts", Balance.class, Request.class).tables(HISTORY);
    }

    @PostMapping("/accounts/{id}/book")
    Balance book(@PathVariable String id, @RequestHeader("Idempotency-Key") String key, @RequestBody long cents) {
        return bookAsync(id, key, cents).join();
    }

    @PostMapping("/accounts/{id}/book-async")
    CompletableFuture<Balance> bookAsync(
            @PathVariable String id, @RequestHeader("Idempotency-Key") String key, @RequestBody long cents) {
        return accounts.of(id).call(new Booking(cents), Once.key(key));
    }

    @PostMapping("/accounts/{id}/read")
    Balance read(@PathVariable String id) {
        return find(accounts, id);
    }

    @PostMapping("/accounts/{id}/read-lease")
    Balance readWithLease(@PathVariable String id) {
        return find(accounts.withConsistency(Consistency.LEASE), id);
    }

    @PostMapping("/accounts/{id}/read-stale")
    Balance readStale(@PathVariable String id) {
        return find(accounts.withConsistency(Consistency.STALE), id);
    }

    private static Balance find(Entities<Balance> source, String id) {
        return source.of(id).find().join().orElse(Balance.EMPTY);
    }
}
