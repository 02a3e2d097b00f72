package dev.coracle.entities.schemas;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.SchemaRevision;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;

/** Versions of an entity type that differ in their state. {@code BARE} is a version without its declarations. */
interface AccountVersions {
    static <S> Topic<S> topic(Class<S> state) {
        return Topic.of("single", Codec.records(state));
    }

    static <S> Topic<List<S>> listTopic(Class<S> state) {
        return Topic.of("list", Codec.list(Codec.records(state)));
    }

    /** Stores its value, and emits it to both topics. */
    interface Store<S> extends Command<S, Void> {
        S value();

        @Override
        @SuppressWarnings("unchecked")
        default Void run(Entity<S> entity) {
            entity.set(value());
            entity.emit(topic((Class<S>) value().getClass()), value());
            entity.emit(listTopic((Class<S>) value().getClass()), List.of(value()));
            return null;
        }
    }

    interface Fetch<S> extends Query<S, S> {
        @Override
        default S run(EntityView<S> entity) {
            return entity.state();
        }
    }

    interface Named {
        record Account(String name, long cents) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Held {
        record Account(String holder, long cents) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
        EntityType<Account> TYPE = BARE.renamedField(Account.class, "name", "holder");
    }

    interface Reordered {
        record Account(long cents, String holder) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface NamedResult {
        sealed interface Request {}

        record Open() implements Request, Command<Cents.Account, Named.Account> {
            @Override
            public Named.Account run(Entity<Cents.Account> entity) {
                return new Named.Account("Ann", 5);
            }
        }

        EntityType<Cents.Account> BARE = EntityType.of("accounts", Cents.Account.class, Request.class);
    }

    interface ReorderedResult {
        sealed interface Request {}

        record Open() implements Request, Command<Cents.Account, Reordered.Account> {
            @Override
            public Reordered.Account run(Entity<Cents.Account> entity) {
                return new Reordered.Account(5, "Ann");
            }
        }

        EntityType<Cents.Account> BARE = EntityType.of("accounts", Cents.Account.class, Request.class);
    }

    interface Available {
        record AccountV2(String holder, long cents) {}

        record Account(String holder, long cents, long available) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
        EntityType<Account> TYPE = BARE.migrate(AccountV2.class, old -> new Account(old.holder, old.cents, old.cents));
    }

    interface Small {
        @SchemaRevision(1)
        record Account(int amount) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Wide {
        @SchemaRevision(1)
        record Account(long amount) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
        EntityType<Account> TYPE = BARE.migrate(Small.Account.class, old -> new Account(old.amount * 100L));
    }

    interface Limited {
        @SchemaRevision(1)
        record Account(long amount, int limit) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
        EntityType<Account> TYPE = BARE.migrate(Wide.Account.class, old -> new Account(old.amount, 1000));
    }

    interface Boxed {
        record Account(long amount, Integer limit) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Decimal {
        record Account(BigDecimal amount) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Euros {
        @SchemaRevision(1)
        record Account(long euros) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Cents {
        record Account(long cents) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
        EntityType<Account> TYPE = BARE.migrate(Euros.Account.class, old -> new Account(old.euros * 100));
    }

    interface EuroCheque {
        sealed interface Payment {}

        record Cheque(long euros) implements Payment {}

        record Account(Payment payment) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface CentCheque {
        sealed interface Payment {}

        record Cheque(long cents) implements Payment {}

        record Account(Payment payment) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface NoCheque {
        sealed interface Payment {}

        record Cash(long cents) implements Payment {}

        record Account(Payment payment) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .migrate(CentCheque.Cheque.class, Payment.class, old -> new Cash(old.cents));
    }

    interface Pair {
        record Account(Wide.Account first, Small.Account second) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface LimitedPair {
        record Account(Limited.Account first, Boxed.Account second) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Uniform {
        record Account(long opened, long visits, Cents.Account cash, Cents.Account credit) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .migrate(Euros.Account.class, Cents.Account.class, old -> new Cents.Account(old.euros * 100));
    }

    interface Mixed {
        record Account(String opened, Long visits, Cents.Account cash, Limited.Account credit) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .migrate(Euros.Account.class, Cents.Account.class, old -> new Cents.Account(old.euros * 100))
                .migrate(Long.class, String.class, day -> "day " + day)
                .migrate(Cents.Account.class, Limited.Account.class, old -> new Limited.Account(old.cents, 1000));
    }

    interface ThreePots {
        enum Pot {
            CASH,
            BONUS,
            GIFT
        }

        record Account(Map<Pot, Long> cents) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface TwoPots {
        enum Pot {
            CASH,
            BONUS
        }

        record Account(Map<Pot, Long> cents) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
        EntityType<Account> TYPE =
                BARE.migrate(ThreePots.Pot.class, Pot.class, old -> old == ThreePots.Pot.CASH ? Pot.CASH : Pot.BONUS);
    }
}
