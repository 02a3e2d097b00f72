package dev.coracle.spring;

import dev.coracle.Codec;
import dev.coracle.RaftHost;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Task;
import dev.coracle.testsupport.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

/** The shop of {@link RollingRestartLongTest}. Each instance places orders once it is ready, and prints what happens. */
@ImportAutoConfiguration({RaftHostAutoConfiguration.class, EntitiesAutoConfiguration.class})
class RollingRestartApplication {
    /** The file whose creation ends the load. */
    static final String STOP_FILE = "stop-load";

    private static final Topic<String> NEWS = Topic.of("news", Codec.utf8());
    private static final Task<Long, String> CHARGE =
            Task.<Long, String>of("charge", String.class).concurrency(128);

    sealed interface Request {}

    record Order() implements Request, Command<Long, Long> {
        @Override
        public Long run(Entity<Long> order) {
            order.set(order.service(ConnectionPool.class)
                    .select(order.service(PriceList.class).cents.get()));
            order.emit(NEWS, "received " + order.key());
            order.start("payment", CHARGE, order.key());
            return order.state();
        }
    }

    record Paid() implements Request, Command<Long, Void> {
        @Override
        public Void run(Entity<Long> order) {
            order.emit(NEWS, "paid " + order.key());
            return null;
        }
    }

    record PriceList(AtomicLong cents) {}

    static final class ConnectionPool implements AutoCloseable {
        private final BlockingQueue<Connection> idle = new LinkedBlockingQueue<>();

        ConnectionPool() throws SQLException {
            for (int i = 0; i < 2; i++) {
                idle.add(DriverManager.getConnection("jdbc:sqlite::memory:"));
            }
        }

        long select(long value) {
            try {
                Connection connection = idle.take();
                try (var statement = connection.createStatement();
                        var row = statement.executeQuery("select " + value)) {
                    return row.getLong(1);
                } finally {
                    idle.add(connection);
                }
            } catch (SQLException | InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void close() throws SQLException {
            for (Connection connection : idle) {
                connection.close();
            }
            work(1_000);
        }
    }

    private final AtomicBoolean subscribed = new AtomicBoolean();
    private final CompletableFuture<Boolean> loadEnded = new CompletableFuture<>();
    private volatile boolean serving;

    @Bean
    EntityType<Long> orders() {
        return EntityType.of("orders", Long.class, Request.class).task(CHARGE);
    }

    /** Finishes its requests before it stops, like a web server. Its parameter makes Spring create the host first. */
    @Bean
    SmartLifecycle server(Entities<Long> orders) {
        return new CallbackLifecycle(SmartLifecycle.DEFAULT_PHASE - 1024, () -> serving = true, () -> {
            serving = false;
            loadEnded.join();
        });
    }

    @Bean
    ConnectionPool pool() throws SQLException {
        return new ConnectionPool();
    }

    @Bean
    PriceList prices() {
        return new PriceList(new AtomicLong());
    }

    @Bean
    SmartLifecycle slowSubscriber(PriceList prices) {
        return new CallbackLifecycle(
                0,
                () -> {
                    // Outlast the two election timeouts after which a running host takes back its shards.
                    work(7_000);
                    prices.cents.set(500);
                    subscribed.set(true);
                },
                () -> {
                    prices.cents.set(0);
                    subscribed.set(false);
                });
    }

    @Bean
    PublisherBean<String> eventBus() {
        return PublisherBean.of(NEWS, Publisher.blocking(events -> {
            if (subscribed.get()) {
                events.forEach(event -> print(event.value()));
            }
        }));
    }

    @Bean
    TaskHandlerBean<Long, String> payments(ConnectionPool pool) {
        return TaskHandlerBean.of(CHARGE, (key, attempt) -> {
            print("charging " + key);
            work(3_000);
            pool.select(1);
            return new Paid();
        });
    }

    /** Prints a line with a single write, because all instances append to one file. */
    private static void print(String line) {
        System.out.print(line + "\n");
    }

    /** Simulates slow application code. */
    private static void work(long millis) {
        new CompletableFuture<Boolean>()
                .completeOnTimeout(true, millis, TimeUnit.MILLISECONDS)
                .join();
    }

    @SuppressWarnings("unchecked") // There is only one entity type.
    public static void main(String[] arguments) {
        var context = SpringApplication.run(RollingRestartApplication.class, arguments);
        Await.until(() -> MemberHealth.of(context.getBean(RaftHost.class)).isUp());
        context.getBean(RollingRestartApplication.class).placeOrders(context.getBean(Entities.class));
    }

    private void placeOrders(Entities<Long> orders) {
        print("ready " + ProcessHandle.current().pid());
        while (serving && !Files.exists(Path.of(STOP_FILE))) {
            String key = UUID.randomUUID().toString();
            print(orders.of(key)
                    .call(new Order(), Once.key(key))
                    .handle((cents, failure) ->
                            failure == null && cents == 500 ? "ordered " + key : "failed " + cents + " " + failure)
                    .join());
            work(200);
        }
        print("idle " + ProcessHandle.current().pid());
        loadEnded.complete(true);
    }
}
