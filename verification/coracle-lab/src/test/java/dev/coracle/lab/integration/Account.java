package dev.coracle.lab.integration;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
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

/**
 * The entity type whose data the releases have stored, so the names, components and rules of its records must not change. It also runs on
 * the jars of a release.
 */
record Account(long cents, long bookings) {
    record Booking(String account, long number, long cents) {}

    /** A key that is never opened, so a transfer to it is refunded. */
    static final String NOBODY = "nobody";

    static final Topic<Booking> BOOKED = Topic.of("booked", Codec.records(Booking.class));
    private static final Table<Long, Booking> BOOKINGS = Table.of("bookings", Long.class, Booking.class);
    private static final Table<String, String> NOTES = Table.of("notes", String.class, String.class);
    static final EntityType<Account> TYPE = type("accounts");
    static final EntityType<Account> SAVINGS = type("savings");

    /** Whether the fix for {@link Fragile} is deployed in this JVM. */
    static volatile boolean fixed;

    private static EntityType<Account> type(String name) {
        return EntityType.of(name, Account.class, Request.class)
                .keepKeys(Duration.ofDays(365))
                .tables(BOOKINGS, NOTES);
    }

    private static Account book(Entity<Account> entity, long amount) {
        Account before = entity.state();
        if (before.cents + amount < 0) {
            throw new Refusal("not-covered", "there are only " + before.cents + " cents");
        }
        Booking booking = new Booking(entity.key(), before.bookings + 1, amount);
        entity.table(BOOKINGS).put(booking.number, booking);
        entity.emit(BOOKED, booking);
        entity.set(new Account(before.cents + amount, booking.number));
        return entity.state();
    }

    private static Command<Account, Account> credit(long amount, boolean fragile) {
        return fragile ? new Fragile(amount) : new Book(amount);
    }

    sealed interface Request {}

    record Open() implements Request, Command<Account, Account> {
        @Override
        public Account run(Entity<Account> entity) {
            entity.create(new Account(0, 0));
            return entity.state();
        }
    }

    record Book(long cents) implements Request, Command<Account, Account> {
        @Override
        public Account run(Entity<Account> entity) {
            return book(entity, cents);
        }
    }

    /** A booking that throws until {@link #fixed} is set. */
    record Fragile(long cents) implements Request, Command<Account, Account> {
        @Override
        public Account run(Entity<Account> entity) {
            if (fixed) {
                return book(entity, cents);
            }
            throw new IllegalStateException("the fix is not deployed");
        }
    }

    /** A fragile transfer is parked at its recipient. If the recipient is {@link #NOBODY}, its refund is parked instead. */
    record Transfer(String to, long cents, boolean fragile) implements Request, Command<Account, Account> {
        @Override
        public Account run(Entity<Account> entity) {
            entity.send(TYPE, to, credit(cents, fragile && !to.equals(NOBODY)), credit(cents, fragile));
            return book(entity, -cents);
        }
    }

    /** Opens a savings account and pays into it, with two messages that must arrive in order. */
    record Save(String to, long cents) implements Request, Command<Account, Account> {
        @Override
        public Account run(Entity<Account> entity) {
            entity.send(SAVINGS, to, new Open());
            entity.send(SAVINGS, to, new Book(cents));
            return book(entity, -cents);
        }
    }

    /** Schedules a booking under each name, or cancels those timers if the time is null. One name starts a task instead. */
    record Schedule(List<String> names, Instant time, long cents, boolean fragile)
            implements Request, Command<Account, Void> {
        @Override
        public Void run(Entity<Account> entity) {
            if (names.contains(DepositTask.NAME)) {
                DepositTask.start(entity, cents);
            } else {
                names.forEach(
                        time == null ? entity::cancel : name -> entity.schedule(name, time, credit(cents, fragile)));
            }
            return null;
        }
    }

    /** Stores a note, or removes it if the text is null. */
    record Note(String key, String text) implements Request, Command<Account, Void> {
        @Override
        public Void run(Entity<Account> entity) {
            Table.Rows<String, String> notes = entity.table(NOTES);
            if (text != null) {
                notes.put(key, text);
            } else {
                notes.remove(key);
            }
            return null;
        }
    }

    record Close() implements Request, Command<Account, Void> {
        @Override
        public Void run(Entity<Account> entity) {
            entity.delete();
            return null;
        }
    }

    /** Prints the amounts of the bookings, newest first, and then the notes. */
    record Rows() implements Request, Query<Account, String> {
        @Override
        public String run(EntityView<Account> entity) {
            var amounts = entity.table(BOOKINGS).last(1000).values().stream().map(Booking::cents);
            var notes = entity.table(NOTES).first(1000).entries().stream().map(row -> row.key() + ":" + row.value());
            return amounts.toList() + " " + notes.toList();
        }
    }
}
