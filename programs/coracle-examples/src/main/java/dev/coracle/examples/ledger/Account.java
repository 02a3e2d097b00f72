package dev.coracle.examples.ledger;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import java.time.Duration;

/** The account entity, with all of the bank's business logic. An account must be opened before it can receive money. */
record Account(long cents, long bookings) {
    static final EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class);
    static final Topic<Booking> BOOKED = Topic.of("booked", Codec.records(Booking.class));
    static final String FEES = "fees";
    /**
     * The fee for a transfer. It comes from a system property, so hosts can have different fees during a rolling
     * deployment.
     */
    static final long FEE_CENTS = Long.getLong(LedgerHost.FEE_PROPERTY, 1);

    record Booking(String account, long number, long cents) {}

    sealed interface Request extends Command<Account, Booking> {}

    record Open(long cents) implements Request {
        @Override
        public Booking run(Entity<Account> account) {
            account.create(new Account(0, 0));
            return new Book(cents).run(account);
        }
    }

    record Book(long cents) implements Request {
        @Override
        public Booking run(Entity<Account> account) {
            Account before = account.state();
            if (before.cents + cents < 0) {
                throw new Refusal("not-covered", "there are only " + before.cents + " cents");
            }
            Booking booking = new Booking(account.key(), before.bookings + 1, cents);
            account.set(new Account(before.cents + cents, booking.number));
            account.emit(BOOKED, booking);
            return booking;
        }
    }

    record Transfer(String to, long cents) implements Request {
        @Override
        public Booking run(Entity<Account> account) {
            account.send(TYPE, to, new Book(cents), /* refund= */ new Book(cents));
            account.send(TYPE, FEES, new Book(FEE_CENTS), /* refund= */ new Book(FEE_CENTS));
            return new Book(-Math.addExact(positive(cents), FEE_CENTS)).run(account);
        }
    }

    record Hold(long cents, Duration duration) implements Request {
        @Override
        public Booking run(Entity<Account> account) {
            Booking booking = new Book(-positive(cents)).run(account);
            account.schedule("hold " + booking.number, account.now().plus(duration), new Book(cents));
            return booking;
        }
    }

    private static long positive(long cents) {
        if (cents < 1) {
            throw new Refusal("bad-amount", "cents: " + cents + " must be at least 1");
        }
        return cents;
    }
}
