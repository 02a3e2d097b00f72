package dev.coracle.lab.integration;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;

/**
 * The entity types that a release has stored, so they must not change. The three versions store weights in different units but with the
 * same field, so only a value's revision shows its unit. V3 reads the values of all three. A parcel starts with 2 kg. Its timer adds 1 kg,
 * and its label adds 2 kg.
 */
final class Parcels {
    static final Instant FAR = Instant.parse("2099-01-01T00:00:00Z");
    static final Duration YEAR = Duration.ofDays(365);

    /** An empty type that is first deployed with V2. */
    static final EntityType<Depot> DEPOTS = EntityType.of("depots", Depot.class, Depot.Request.class);

    enum Status {
        OPEN,
        SENT
    }

    record Customer(String id, String name) {}

    @SchemaRevision(1)
    record Kilograms(long amount) {}

    @SchemaRevision(2)
    record Grams(long amount) {}

    @SchemaRevision(3)
    record Milligrams(long amount) {}

    record Depot(String city) {
        sealed interface Request {}

        record Open(String city) implements Request, Command<Depot, Void> {
            @Override
            public Void run(Entity<Depot> depot) {
                depot.create(new Depot(city));
                return null;
            }
        }
    }

    private Parcels() {}

    interface V1 {
        record Parcel(Kilograms weight, Status status, Customer customer) {}

        record Weighed(String key, Kilograms weight) {}

        record Label(Kilograms weight) {}

        Table<String, Long> FEES = Table.of("fees", String.class, Long.class);
        Topic<Weighed> WEIGHED = Topic.of("weighed", Codec.records(Weighed.class));
        Task<Parcel, Label> PRINT = Task.of("print", Label.class);
        EntityType<Parcel> TYPE = EntityType.of("parcels", Parcel.class, Request.class)
                .tables(FEES)
                .task(PRINT)
                .keepKeys(YEAR);

        sealed interface Request {}

        record Accept(Customer customer, Status status) implements Request, Command<Parcel, Kilograms> {
            @Override
            public Kilograms run(Entity<Parcel> parcel) {
                Kilograms weight = new Kilograms(2);
                parcel.create(new Parcel(weight, status, customer));
                parcel.table(FEES).put("postage", 450L);
                parcel.schedule("far", FAR, new Add(new Kilograms(1)));
                parcel.start("label", PRINT, new Label(weight));
                parcel.emit(WEIGHED, new Weighed(parcel.key(), weight));
                return weight;
            }
        }

        record Add(Kilograms weight) implements Request, Pending<Parcel> {}
    }

    /** Converts the weights and the table, and adds two indexes. */
    interface V2 {
        record Parcel(Grams weight, Status status, Customer customer) {}

        record Weighed(String key, Grams weight) {}

        record Label(Grams weight) {}

        Table<String, BigDecimal> FEES = Table.of("fees", String.class, BigDecimal.class);
        Topic<Weighed> WEIGHED = Topic.of("weighed", Codec.records(Weighed.class));
        Task<Parcel, Label> PRINT = Task.of("print", Label.class);
        EntityType<Parcel> TYPE = declared(EntityType.of("parcels", Parcel.class, Request.class))
                .task(PRINT)
                .index("customer.name");

        static <S> EntityType<S> declared(EntityType<S> type) {
            return type.tables(FEES)
                    .keepKeys(YEAR)
                    .index("status")
                    .migrate(Kilograms.class, Grams.class, old -> new Grams(old.amount * 1000))
                    .migrateTable(FEES, Long.class, BigDecimal.class, cents -> BigDecimal.valueOf(cents, 2));
        }

        sealed interface Request {}

        record Accept(Customer customer, Status status) implements Request, Command<Parcel, Grams> {
            @Override
            public Grams run(Entity<Parcel> parcel) {
                Grams weight = new Grams(2000);
                parcel.create(new Parcel(weight, status, customer));
                parcel.table(FEES).put("postage", new BigDecimal("4.50"));
                parcel.schedule("far", FAR, new Add(new Grams(1000)));
                parcel.start("label", PRINT, new Label(weight));
                parcel.emit(WEIGHED, new Weighed(parcel.key(), weight));
                return weight;
            }
        }

        record Add(Grams weight) implements Request, Pending<Parcel> {}
    }

    /** Converts the weights again, replaces an index, renames a task type, and adds another. */
    interface V3 {
        record Parcel(Milligrams weight, Status status, Customer customer) {}

        record Weighed(String key, Milligrams weight) {}

        record Label(Milligrams weight) {}

        Topic<Weighed> WEIGHED = Topic.of("weighed", Codec.records(Weighed.class));
        Task<Parcel, Label> LABEL = Task.of("label", Label.class);
        Task<Parcel, Label> SCAN = Task.<Parcel, Label>of("scan", Label.class).timeout(Duration.ofMinutes(5));
        EntityType<Parcel> TYPE = V2.declared(EntityType.of("parcels", Parcel.class, Request.class))
                .task(LABEL)
                .task(SCAN)
                .renamedTask(LABEL, "print")
                .index("customer.id")
                .migrate(Grams.class, Milligrams.class, old -> new Milligrams(old.amount * 1000));

        sealed interface Request {}

        record Accept(Customer customer, Status status) implements Request, Command<Parcel, Milligrams> {
            @Override
            public Milligrams run(Entity<Parcel> parcel) {
                Milligrams weight = new Milligrams(2_000_000);
                parcel.create(new Parcel(weight, status, customer));
                parcel.table(V2.FEES).put("postage", new BigDecimal("4.50"));
                parcel.schedule("far", FAR, new Add(new Milligrams(1_000_000)));
                parcel.start("label", LABEL, new Label(weight));
                parcel.emit(WEIGHED, new Weighed(parcel.key(), weight));
                return weight;
            }
        }

        record Add(Milligrams weight) implements Request, Command<Parcel, Void> {
            @Override
            public Void run(Entity<Parcel> parcel) {
                Parcel old = parcel.state();
                parcel.set(new Parcel(new Milligrams(old.weight.amount + weight.amount), Status.SENT, old.customer));
                return null;
            }
        }

        /** Starts a task that adds 7 mg. */
        record Scan() implements Request, Command<Parcel, Void> {
            @Override
            public Void run(Entity<Parcel> parcel) {
                parcel.start("scan", SCAN, new Label(new Milligrams(7)));
                return null;
            }
        }

        record Postage() implements Request, Query<Parcel, BigDecimal> {
            @Override
            public BigDecimal run(EntityView<Parcel> parcel) {
                return parcel.table(V2.FEES).first(1).values().get(0);
            }
        }
    }

    /** A command that an earlier version stores, and that only V3 runs. */
    interface Pending<S> extends Command<S, Void> {
        @Override
        default Void run(Entity<S> parcel) {
            throw new IllegalStateException("only V3 runs this command");
        }
    }
}
