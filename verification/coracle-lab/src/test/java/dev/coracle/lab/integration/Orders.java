package dev.coracle.lab.integration;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The three versions of the entity type that a release has stored, so they must not change. V3 reads the values of all three. An order starts with 1,000 cents. Its
 * pending work adds 22 cents if V1 created it, and 1,522 cents otherwise.
 */
final class Orders {
    static final Instant FAR = Instant.parse("2099-01-01T00:00:00Z");
    static final Duration YEAR = Duration.ofDays(365);

    /** Until this is set, each Fee throws. It is then parked, and blocks the next message. */
    static volatile boolean fixed;

    private Orders() {}

    static void requireFixed() {
        if (!fixed) {
            throw new IllegalStateException("not fixed");
        }
    }

    /** Also runs on 9e2ff4b3. */
    interface V1 {
        enum Status {
            OPEN,
            PAYED
        }

        record Order(int cents, String customer, String fax, Status status) {}

        record Line(String item, int count) {}

        record Receipt(String customer, String shop) {}

        Table<Long, Line> LINES = Table.of("lines", Long.class, Line.class);
        Table<String, String> DRAFTS = Table.of("drafts", String.class, String.class);
        EntityType<Order> TYPE = EntityType.of("orders", Order.class, Request.class)
                .tables(LINES, DRAFTS)
                .keepKeys(YEAR);

        sealed interface Request {}

        record Place(String customer, String shop) implements Request, Command<Order, Receipt> {
            @Override
            public Receipt run(Entity<Order> order) {
                order.create(new Order(1000, customer, "none", Status.PAYED));
                order.table(LINES).put(1L, new Line("rope", 2));
                order.table(DRAFTS).put("draft", "dropped");
                order.schedule("far", FAR, new Move(30, 10));
                order.send(TYPE, order.key(), new Fee(1));
                order.send(TYPE, order.key(), new Move(5, 2));
                return new Receipt(customer, shop);
            }
        }

        record Move(long plus, long minus) implements Request, Pending<Order> {}

        record Fee(int cents) implements Request, Pending<Order> {}
    }

    /** Renames, reorders, widens and drops, and adds tasks. */
    interface V2 {
        enum Status {
            PAID,
            OPEN
        }

        record OrderV2(Status status, String buyer, long cents) {}

        record Line(long count, String item) {}

        record Receipt(String shop, String customer) {}

        record Job(String card, int cents) {}

        Table<Long, Line> ITEMS = Table.of("items", Long.class, Line.class);
        Task<OrderV2, Job> CHARGE = Task.of("charge", Job.class);
        Task<OrderV2, Job> MAIL = Task.<OrderV2, Job>of("mail", Job.class).giveUpAfter(1);
        Task<OrderV2, Job> SHIP = Task.of("ship", Job.class);
        EntityType<OrderV2> TYPE = declared(
                        EntityType.of("orders", OrderV2.class, Request.class).tables(ITEMS), ITEMS, Adjust.class)
                .task(CHARGE)
                .task(MAIL)
                .task(SHIP);

        static <S> EntityType<S> declared(EntityType<S> type, Table<?, ?> items, Class<?> adjust) {
            return type.keepKeys(YEAR)
                    .renamedField(OrderV2.class, "customer", "buyer")
                    .droppedField(OrderV2.class, "fax")
                    .renamedConstant(Status.PAID, "PAYED")
                    .renamedTable(items, "lines")
                    .droppedTable("drafts")
                    .renamedClass(adjust, "Move");
        }

        sealed interface Request {}

        record Place(String shop, String customer) implements Request, Command<OrderV2, Receipt> {
            @Override
            public Receipt run(Entity<OrderV2> order) {
                order.create(new OrderV2(Status.PAID, customer, 1000));
                order.table(ITEMS).put(1L, new Line(2, "rope"));
                order.schedule("far", FAR, new Adjust(10, 30));
                order.schedule("paused", order.now(), new Bonus(100));
                order.send(TYPE, order.key(), new Fee(1));
                order.send(TYPE, order.key(), new Adjust(2, 5), new Adjust(7, 0));
                order.start("retried", CHARGE, new Job("card", 200));
                order.start("given up", MAIL, new Job("card", 400));
                order.start("paused", SHIP, new Job("card", 800));
                return new Receipt(shop, customer);
            }
        }

        record Adjust(long minus, long plus) implements Request, Pending<OrderV2> {}

        record Fee(long cents) implements Request, Pending<OrderV2> {}

        record Bonus(long cents) implements Request, Pending<OrderV2> {}
    }

    /** Converts the state with a function, inserts a field, and changes the tasks. */
    interface V3 {
        record Order(BigDecimal euros, String buyer, V2.Status status) {}

        record Line(List<String> tags, long count, String item) {}

        record Job(long cents, String card) {}

        Table<Long, Line> ITEMS = Table.of("items", Long.class, Line.class);
        Task<Order, Job> PAY = Task.of("pay", Job.class);
        Task<Order, Job> MAIL = Task.<Order, Job>of("mail", Job.class).giveUpAfter(1);
        Task<Order, Job> SHIP = Task.of("ship", Job.class);
        EntityType<Order> TYPE = V2.declared(
                        EntityType.of("orders", Order.class, Request.class).tables(ITEMS), ITEMS, Adjust.class)
                .task(PAY)
                .task(MAIL)
                .task(SHIP)
                .renamedTask(PAY, "charge")
                .migrate(
                        V2.OrderV2.class,
                        old -> new Order(BigDecimal.valueOf(old.cents(), 2), old.buyer(), old.status()));

        sealed interface Request {}

        record Place(String shop, String customer) implements Request, Command<Order, V2.Receipt> {
            @Override
            public V2.Receipt run(Entity<Order> order) {
                order.create(new Order(new BigDecimal("10.00"), customer, V2.Status.PAID));
                order.table(ITEMS).put(1L, new Line(List.of("new"), 2, "rope"));
                order.schedule("far", FAR, new Adjust(10, 30));
                order.schedule("paused", order.now(), new Bonus(100));
                order.send(TYPE, order.key(), new Fee(1));
                order.send(TYPE, order.key(), new Adjust(2, 5), new Adjust(7, 0));
                order.start("retried", PAY, new Job(200, "card"));
                order.start("given up", MAIL, new Job(400, "card"));
                order.start("paused", SHIP, new Job(800, "card"));
                return new V2.Receipt(shop, customer);
            }
        }

        record Adjust(long minus, long plus) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                Order old = order.state();
                order.set(new Order(old.euros.add(BigDecimal.valueOf(plus - minus, 2)), old.buyer, old.status));
                return null;
            }
        }

        record Fee(long cents) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                requireFixed();
                return new Adjust(cents, 0).run(order);
            }
        }

        record Bonus(long cents) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return new Adjust(0, cents).run(order);
            }
        }

        record Items() implements Request, Query<Order, List<Line>> {
            @Override
            public List<Line> run(EntityView<Order> order) {
                return order.table(ITEMS).first(100).values();
            }
        }
    }

    /** A command that an earlier version stores, and that only V3 completes. */
    interface Pending<S> extends Command<S, Void> {
        @Override
        default Void run(Entity<S> order) {
            throw new IllegalStateException("not fixed");
        }
    }
}
