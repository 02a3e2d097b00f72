package dev.coracle.entities;

import dev.coracle.Codec;
import dev.coracle.RaftException;
import dev.coracle.effects.Topic;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The tests' application. {@link Run} stands for any rule, which a test may replace as a deployment would. */
record Account(long cents) {
    static final Table<Long, Long> BOOKINGS = Table.of("bookings", Long.class, Long.class);
    static final Table<String, String> NOTES = Table.of("notes", String.class, String.class);
    static final Topic<Long> BOOKED = Topic.of("booked", Codec.int64());
    static final EntityType<Account> TYPE =
            EntityType.of("accounts", Account.class, Op.class).tables(BOOKINGS, NOTES);
    private static final Map<Integer, Consumer<Entity<Account>>> RULES = new ConcurrentHashMap<>();

    sealed interface Op {}

    sealed interface Update<R> extends Op, Command<Account, R> {}

    record Open(long cents) implements Update<Void> {
        @Override
        public Void run(Entity<Account> account) {
            account.create(new Account(cents));
            return null;
        }
    }

    record Book(long cents) implements Update<Long> {
        @Override
        public Long run(Entity<Account> account) {
            long after = account.state().cents + cents;
            if (after < 0) {
                throw new Refusal("not-covered", "too few cents");
            }
            account.set(new Account(after));
            var bookings = account.table(BOOKINGS);
            bookings.put(bookings.last(1).keys().stream().findFirst().orElse(0L) + 1, cents);
            account.emit(BOOKED, cents);
            return after;
        }
    }

    record Pay(String to, long cents) implements Update<Long> {
        @Override
        public Long run(Entity<Account> account) {
            account.send(TYPE, to, new Book(cents), new Book(cents));
            return new Book(-cents).run(account);
        }
    }

    record Bookings() implements Op, Query<Account, List<Long>> {
        @Override
        public List<Long> run(EntityView<Account> account) {
            return account.table(BOOKINGS).first(Page.MAX_LIMIT).values();
        }
    }

    record Run(int rule, String padding) implements Update<Void> {
        @Override
        public Void run(Entity<Account> account) {
            RULES.get(rule).accept(account);
            return null;
        }

        void deploy(Consumer<Entity<Account>> code) {
            RULES.put(rule, code);
        }
    }

    static synchronized Run rule(Consumer<Entity<Account>> code) {
        Run run = new Run(RULES.size(), null);
        run.deploy(code);
        return run;
    }

    static Run broken() {
        return rule(account -> {
            new Book(1000).run(account);
            throw new StackOverflowError("bug \ud800");
        });
    }

    /** The result, the code of the refusal, or the kind, certainty and text of the failure. */
    static String outcome(CompletableFuture<?> future) {
        try {
            return String.valueOf(future.join());
        } catch (CompletionException e) {
            RaftException failure = RaftException.of(e);
            return Refusal.in(e)
                    .map(Refusal::code)
                    .orElse(failure.kind() + " " + failure.certainty() + " " + failure.getMessage());
        }
    }
}
