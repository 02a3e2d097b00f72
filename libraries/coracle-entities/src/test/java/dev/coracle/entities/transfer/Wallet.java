package dev.coracle.entities.transfer;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import java.time.Duration;

/** An application with two entity types that pay each other. Each booking adds a row and emits an event. */
record Wallet(long cents, long bookings) {
    static final Table<Long, Long> BOOKINGS = Table.of("bookings", Long.class, Long.class);
    static final Topic<String> BOOKED = Topic.of("booked", Codec.utf8());
    static final Task<Wallet, Long> CHARGE = Task.of("charge", Long.class);
    static final EntityType<Wallet> WALLETS = type("wallets");
    static final EntityType<Wallet> SHOPS = type("shops");

    /** Whether {@link Book} throws for the amount 13, which parks timers and messages. */
    static volatile boolean hasBug;

    private static EntityType<Wallet> type(String name) {
        return EntityType.of(name, Wallet.class, Request.class).tables(BOOKINGS).task(CHARGE);
    }

    sealed interface Request extends Command<Wallet, Long> {}

    record Open(long cents) implements Request {
        @Override
        public Long run(Entity<Wallet> wallet) {
            wallet.create(new Wallet(cents, 0));
            return cents;
        }
    }

    record Book(long cents) implements Request {
        @Override
        public Long run(Entity<Wallet> wallet) {
            Wallet next = new Wallet(wallet.state().cents + cents, wallet.state().bookings + 1);
            if (hasBug && cents == 13) {
                throw new IllegalStateException("bug");
            } else if (next.cents < 0) {
                throw new Refusal("not-covered", "too few cents");
            }
            wallet.set(next);
            wallet.table(BOOKINGS).put(next.bookings, cents);
            wallet.emit(BOOKED, wallet.key() + " " + next.bookings);
            return next.cents;
        }
    }

    /** Takes an amount, and gives it back by a message, or by a timer or task if there is no recipient. */
    record Pay(String to, long cents) implements Request {
        @Override
        public Long run(Entity<Wallet> wallet) {
            long left = new Book(-cents).run(wallet);
            String name = "b" + wallet.state().bookings;
            switch (to) {
                case "timer" ->
                    wallet.schedule(name, wallet.now().plus(Duration.ofMillis(200 * (cents % 13))), new Book(cents));
                case "task" -> wallet.start(name, CHARGE, cents);
                default -> wallet.send(to.startsWith("s") ? SHOPS : WALLETS, to, new Book(cents), new Book(cents));
            }
            return left;
        }
    }
}
