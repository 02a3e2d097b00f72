package dev.coracle.spring;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.coracle.Codec;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.entities.Task;
import dev.coracle.entities.TestEntities;
import dev.coracle.testsupport.Await;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.autoconfigure.availability.AvailabilityProbesAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.health.HealthEndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.metrics.MetricsAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.metrics.export.simple.SimpleMetricsExportAutoConfiguration;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

/** The service of {@link ServiceYearLongTest}: accounts behind a small web server. */
@ImportAutoConfiguration({
    RaftHostAutoConfiguration.class,
    EntitiesAutoConfiguration.class,
    HostActuatorAutoConfiguration.class,
    ApplicationAvailabilityAutoConfiguration.class,
    AvailabilityProbesAutoConfiguration.class,
    HealthEndpointAutoConfiguration.class,
    MetricsAutoConfiguration.class,
    SimpleMetricsExportAutoConfiguration.class
})
class DrillApplication {
    static final int ACCOUNTS_PER_BRANCH = 20;

    private static final Topic<String> BOOKED = Topic.of("booked", Codec.utf8());
    private static final Task<DrillAccount, String> CHARGE = Task.of("charge", String.class);
    private static final EntityType<DrillAccount> TYPE =
            DrillAccount.declareChanges(EntityType.of("accounts", DrillAccount.class, Request.class)
                    .index("branch")
                    .task(CHARGE));

    sealed interface Request {}

    record Open(int branch) implements Request, Command<DrillAccount, Void> {
        @Override
        public Void run(Entity<DrillAccount> account) {
            account.create(new DrillAccount(branch, 0, 0));
            return null;
        }
    }

    /** Adds to an account, and returns the number of its completed payments. */
    record Book(String id, long cents, long payments) implements Request, Command<DrillAccount, Long> {
        @Override
        public Long run(Entity<DrillAccount> account) {
            DrillAccount old = account.state();
            account.set(new DrillAccount(old.branch(), old.cents() + cents, old.payments() + payments));
            account.emit(BOOKED, id);
            return account.state().payments();
        }
    }

    /** Starts a payment, and returns a number of payments that the account will reach. */
    record Pay(String id) implements Request, Command<DrillAccount, Long> {
        @Override
        public Long run(Entity<DrillAccount> account) {
            account.start(id, CHARGE, id);
            return account.state().payments() + 1;
        }
    }

    record Coupon(long cents) {
        sealed interface CouponRequest {}

        record Redeem() implements CouponRequest, Command<Coupon, Void> {
            @Override
            public Void run(Entity<Coupon> coupon) {
                coupon.delete();
                return null;
            }
        }
    }

    @Bean
    EntityType<DrillAccount> accounts() {
        return TYPE;
    }

    @Bean
    @ConditionalOnProperty("coracle.host.entity-shards.coupons")
    EntityType<Coupon> coupons() {
        return EntityType.of("coupons", Coupon.class, Coupon.CouponRequest.class);
    }

    @Bean
    PublisherBean<String> bookings() {
        return PublisherBean.of(
                BOOKED,
                Publisher.blocking(events -> Files.write(
                        Path.of("events"),
                        events.stream().map(event -> event.value()).toList(),
                        StandardOpenOption.APPEND)));
    }

    @Bean
    TaskHandlerBean<DrillAccount, String> charges() {
        return TaskHandlerBean.of(CHARGE, (id, attempt) -> {
            DrillLoad.pause(Duration.ofMillis(200));
            return new Book(id, 0, 1);
        });
    }

    @Bean
    ApplicationRunner waitForLeaders(RaftHost host) {
        return arguments -> host.awaitLeaders(Duration.ofMinutes(2)).join();
    }

    /** Starts and stops in the phase of Spring's web server, and likewise finishes its requests first. */
    @Bean
    SmartLifecycle server(
            @Value("${server.port}") int port,
            RaftHost host,
            Entities<DrillAccount> accounts,
            HealthEndpoint health,
            MeterRegistry meters)
            throws IOException {
        ExecutorService threads = Executors.newCachedThreadPool();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.setExecutor(threads);
        server.createContext("/", new Controller(host, accounts, health, meters)::handle);
        return new CallbackLifecycle(SmartLifecycle.DEFAULT_PHASE - 1024, server::start, () -> {
            threads.shutdown();
            Await.until(threads::isTerminated);
            server.stop(0);
        });
    }

    private record Controller(
            RaftHost host, Entities<DrillAccount> accounts, HealthEndpoint health, MeterRegistry meters) {
        void handle(HttpExchange exchange) throws IOException {
            String body;
            try {
                body = String.valueOf(
                        respond(exchange.getRequestURI().getPath().substring(1).split("/", -1)));
            } catch (CompletionException | RaftException e) {
                RaftException failure = RaftException.of(e);
                body = DrillMachine.FAILED + failure.kind() + " " + failure.certainty() + " " + failure.getMessage();
            }
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            }
        }

        private Object respond(String[] path) {
            return switch (path[0]) {
                case "id" -> host.id();
                case "health" -> health.healthForPath(path[1]).getStatus();
                case "scans" ->
                    meters.find("coracle.entities.scan.steps").functionCounters().stream()
                            .mapToLong(steps -> (long) steps.count())
                            .sum();
                case "open" ->
                    CompletableFuture.allOf(IntStream.range(Integer.parseInt(path[1]), Integer.parseInt(path[2]))
                                    .mapToObj(number -> accounts.of("" + number)
                                            .call(new Open(number / ACCOUNTS_PER_BRANCH), Once.key("open")))
                                    .toArray(CompletableFuture[]::new))
                            .thenApply(done -> "opened")
                            .join();
                case "deposit" ->
                    accounts.of(path[1])
                            .call(new Book(path[2], Long.parseLong(path[3]), 0), Once.key(path[2]))
                            .join();
                case "pay" ->
                    accounts.of(path[1])
                            .call(new Pay(path[2]), Once.key(path[2]))
                            .join();
                case "await" ->
                    accounts.of(path[1])
                            .await(account -> account.payments() >= Long.parseLong(path[2]), Duration.ofSeconds(20))
                            .join();
                case "search" ->
                    accounts.where("branch", Integer.valueOf(path[1]))
                            .list("", 100)
                            .join()
                            .keys();
                case "list" -> list();
                default -> throw new IllegalArgumentException(path[0]);
            };
        }

        private String list() {
            StringJoiner lines = new StringJoiner("\n");
            for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
                Page<String, DrillAccount> page =
                        accounts.list(after.get(), 1_000).join();
                page.entries()
                        .forEach(entry -> lines.add(entry.key() + " "
                                + entry.value().cents() + " " + entry.value().payments()));
                after = page.next();
            }
            return lines.toString();
        }
    }

    /** Runs the service or, given the path of a schema file, its unit test. */
    public static void main(String[] arguments) {
        if (arguments[0].endsWith(".schema")) {
            TestEntities.checkSchema(TYPE, Path.of(arguments[0]));
        } else {
            SpringApplication.run(DrillApplication.class, arguments);
        }
    }
}
