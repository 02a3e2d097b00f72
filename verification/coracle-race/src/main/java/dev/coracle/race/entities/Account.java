package dev.coracle.race.entities;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import java.time.Duration;
import java.time.Instant;

/** The entity that the benchmark uses: a bank account whose deposit commands return the new balance. */
record Account(long cents, long bookings) {
    static final Table<Long, Booking> BOOKINGS = Table.of("bookings", Long.class, Booking.class);
    static final Topic<Booking> BOOKED = Topic.of("booked", Codec.records(Booking.class));
    static final Task<Account, Long> NOTIFY = Task.of("notify", Long.class);
    static final EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Operation.class)
            .tables(BOOKINGS)
            .task(NOTIFY);

    record Booking(String account, long cents, Instant time) {}

    sealed interface Operation extends Command<Account, Long> {}

    record Open(boolean withTimer) implements Operation {
        @Override
        public Long run(Entity<Account> account) {
            account.create(new Account(0, 0));
            if (withTimer) {
                scheduleFee(account);
            }
            return 0L;
        }
    }

    record Deposit(long cents) implements Operation {
        @Override
        public Long run(Entity<Account> account) {
            Account before = account.state();
            account.set(new Account(before.cents + cents, before.bookings));
            return before.cents + cents;
        }
    }

    record DepositAndPostpone(long cents) implements Operation {
        @Override
        public Long run(Entity<Account> account) {
            scheduleFee(account);
            return new Deposit(cents).run(account);
        }
    }

    record Book(long cents) implements Operation {
        @Override
        public Long run(Entity<Account> account) {
            Account before = account.state();
            Booking booking = new Booking(account.key(), cents, account.now());
            account.set(new Account(before.cents + cents, before.bookings + 1));
            account.table(BOOKINGS).put(before.bookings, booking);
            account.emit(BOOKED, booking);
            return before.cents + cents;
        }
    }

    record DepositAndNotify(long cents) implements Operation {
        @Override
        public Long run(Entity<Account> account) {
            long balance = new Deposit(cents).run(account);
            account.start("notify-" + balance, NOTIFY, balance);
            return balance;
        }
    }

    /**
     * The command that runs when a {@link #NOTIFY} task has finished. It increments the account's number of bookings.
     */
    record Notified() implements Operation {
        @Override
        public Long run(Entity<Account> account) {
            Account before = account.state();
            account.set(new Account(before.cents, before.bookings + 1));
            return before.cents;
        }
    }

    private static void scheduleFee(Entity<Account> account) {
        account.schedule("fee", account.now().plus(Duration.ofDays(30)), new Deposit(-1));
    }
}
