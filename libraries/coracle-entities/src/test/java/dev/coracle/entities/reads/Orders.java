package dev.coracle.entities.reads;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import java.util.List;
import java.util.Optional;

/** Three releases of an entity type. The second adds a field, and the third converts the amount from euros to cents. */
public final class Orders {
    static final String NAME = "orders";

    public enum Status {
        PAYING,
        COOKING,
        DELIVERED
    }

    public record Customer(String id) {}

    /** The content of an order in any release. Each write has a new {@code stamp}. */
    public record Data(Status status, Optional<Customer> customer, int euros, long stamp) {
        public static Data of(Status status, int euros) {
            return new Data(status, Optional.empty(), euros, 0);
        }
    }

    public interface Stored {
        Data data();
    }

    public interface V1 {
        record Order(Status status, Optional<Customer> customer, int amount, long stamp) implements Stored {
            @Override
            public Data data() {
                return new Data(status, customer, amount, stamp);
            }
        }

        sealed interface Request {}

        record Put(Data data) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return put(order, data == null ? null : new Order(data.status, data.customer, data.euros, data.stamp));
            }
        }

        EntityType<Order> TYPE = EntityType.of(NAME, Order.class, Request.class);
    }

    public interface V2 {
        record Order(String note, Status status, Optional<Customer> customer, int amount, long stamp)
                implements Stored {
            @Override
            public Data data() {
                return new Data(status, customer, amount, stamp);
            }
        }

        sealed interface Request {}

        record Put(Data data) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return put(
                        order,
                        data == null ? null : new Order(null, data.status, data.customer, data.euros, data.stamp));
            }
        }

        EntityType<Order> TYPE = EntityType.of(NAME, Order.class, Request.class);
    }

    public interface V3 {
        record Order(Status status, Optional<Customer> customer, long amount, long stamp, String unit)
                implements Stored {
            @Override
            public Data data() {
                return new Data(status, customer, (int) (amount / 100), stamp);
            }
        }

        sealed interface Request {}

        record Put(Data data) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return put(
                        order,
                        data == null
                                ? null
                                : new Order(data.status, data.customer, 100L * data.euros, data.stamp, "cents"));
            }
        }

        EntityType<Order> TYPE = EntityType.of(NAME, Order.class, Request.class)
                .migrate(
                        V2.Order.class,
                        old -> new Order(old.status, old.customer, 100L * old.amount, old.stamp, "cents"));
    }

    private Orders() {}

    private static <S> Void put(Entity<S> entity, S state) {
        if (state != null) {
            entity.set(state);
        } else if (entity.exists()) {
            entity.delete();
        }
        return null;
    }

    @SuppressWarnings("unchecked") // Each release's state is a Stored.
    public static EntityType<Stored> type(int release) {
        return (EntityType<Stored>)
                (EntityType<?>) List.of(V1.TYPE, V2.TYPE, V3.TYPE).get(release - 1);
    }

    /** Returns the command that stores an order, or deletes the order if {@code data} is null. */
    @SuppressWarnings("unchecked") // Each release's state is a Stored.
    public static Command<Stored, Void> put(int release, Data data) {
        return (Command<Stored, Void>) (Command<?, Void>)
                List.of(new V1.Put(data), new V2.Put(data), new V3.Put(data)).get(release - 1);
    }
}
