package dev.coracle.lab.integration;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Table;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** A later version of {@link Account}, whose state, rows, results and bookings have their fields in other positions. */
record ReorderedAccount(long bookings, long cents) {
    record Booking(long cents, long number, String account) {}

    private static final Table<Long, Booking> BOOKINGS = Table.of("bookings", Long.class, Booking.class);
    private static final Table<String, String> NOTES = Table.of("notes", String.class, String.class);

    static final EntityType<ReorderedAccount> TYPE = EntityType.of("accounts", ReorderedAccount.class, Request.class)
            .keepKeys(Duration.ofDays(365))
            .tables(BOOKINGS, NOTES);

    sealed interface Request {}

    /** A command that the test does not run on this version. */
    interface Unused<R> extends Command<ReorderedAccount, R> {
        @Override
        default R run(Entity<ReorderedAccount> entity) {
            throw new UnsupportedOperationException();
        }
    }

    record Book(long fee, long cents) implements Request, Command<ReorderedAccount, ReorderedAccount> {
        @Override
        public ReorderedAccount run(Entity<ReorderedAccount> entity) {
            ReorderedAccount before = entity.state();
            if (fee != 0 || before.cents + cents < 0) {
                throw new Refusal("not-covered", "a refusal by the later version");
            }
            entity.table(BOOKINGS).put(before.bookings + 1, new Booking(cents, before.bookings + 1, entity.key()));
            entity.set(new ReorderedAccount(before.bookings + 1, before.cents + cents));
            return entity.state();
        }
    }

    record Fragile(long fee, long cents) implements Request, Command<ReorderedAccount, ReorderedAccount> {
        @Override
        public ReorderedAccount run(Entity<ReorderedAccount> entity) {
            return new Book(fee, cents).run(entity);
        }
    }

    record Open() implements Request, Unused<ReorderedAccount> {}

    record Transfer(String to, long cents, boolean fragile) implements Request, Unused<ReorderedAccount> {}

    record Save(String to, long cents) implements Request, Unused<ReorderedAccount> {}

    record Schedule(List<String> names, Instant time, long cents, boolean fragile) implements Request, Unused<Void> {}

    record Note(String key, String text) implements Request, Unused<Void> {}

    record Close() implements Request, Unused<Void> {}

    /** Prints the amounts of the bookings, newest first. */
    record Rows() implements Request, Query<ReorderedAccount, String> {
        @Override
        public String run(EntityView<ReorderedAccount> entity) {
            return entity.table(BOOKINGS).last(1000).values().stream()
                    .map(Booking::cents)
                    .toList()
                    .toString();
        }
    }
}
