package dev.coracle.entities.transfer;

import static dev.coracle.entities.transfer.Wallet.SHOPS;
import static dev.coracle.entities.transfer.Wallet.WALLETS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.transfer.Wallet.Book;
import dev.coracle.entities.transfer.Wallet.Open;
import dev.coracle.entities.transfer.Wallet.Pay;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Follows the manual's procedure for changing the number of shards, under load and with crashes. */
@Tag("slow")
class ReshardingTest {
    private static final int KEYS = 6;
    private static final long CENTS = 100_000;

    private record Order(String key, Pay pay, Once once, CompletableFuture<Long> first) {}

    /** A receiver that drops duplicates as {@code JdbcPublisher} does. */
    private final Map<String, EffectId> lastIds = new HashMap<>();

    private final List<String> events = new ArrayList<>();
    private final Set<String> charges = new HashSet<>();
    private boolean isReceiverDown;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("coracle.resharding.seeds", 1));
    }

    private TransferCluster start(long seed, int shards) {
        return new TransferCluster(
                seed,
                3,
                shards,
                builder -> {
                    builder.publisher(Wallet.BOOKED, Publisher.blocking(batch -> {
                        if (isReceiverDown) {
                            throw new IOException("the receiver is down");
                        }
                        batch.stream()
                                .filter(event ->
                                        event.id().isAfter(lastIds.getOrDefault(event.source(), EffectId.NONE)))
                                .forEach(event -> {
                                    lastIds.put(event.source(), event.id());
                                    events.add(event.value());
                                });
                    }));
                    EntityHost.of(builder).handler(Wallet.CHARGE, (cents, attempt) -> {
                        charges.add(attempt.idempotencyKey());
                        if (Wallet.hasBug) {
                            throw new IOException("the provider is down");
                        }
                        return new Book(cents);
                    });
                },
                WALLETS,
                SHOPS);
    }

    private static EntityType<Wallet> typeOf(String key) {
        return key.startsWith("s") ? SHOPS : WALLETS;
    }

    private static String outcome(CompletableFuture<?> call) {
        try {
            return String.valueOf(call.join());
        } catch (CompletionException e) {
            return Refusal.in(e)
                    .map(Refusal::code)
                    .orElse("failed: " + RaftException.of(e).getMessage());
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void nothingIsLostOrRepeated(long seed) throws IOException {
        System.out.println("ReshardingTest: seed " + seed);
        Random random = new Random(seed);
        List<Order> orders = new ArrayList<>();
        Map<String, String> files = new HashMap<>();
        String unfrozen;
        Wallet.hasBug = true;
        try (TransferCluster old = start(seed, 2)) {
            for (int i = 0; i < KEYS; i++) {
                old.entities(WALLETS).of("w" + i).call(new Open(CENTS)).join();
                old.entities(SHOPS).of("s" + i).call(new Open(CENTS)).join();
            }
            unfrozen = old.export("wallets");
            for (int i = 0; i < 150; i++) {
                String key = (random.nextBoolean() ? "w" : "s") + random.nextInt(KEYS);
                String to = List.of("timer", "task", "w", "w", "s", "s").get(random.nextInt(6));
                Pay pay = new Pay(
                        to.length() > 1 ? to : to + random.nextInt(KEYS + 1),
                        i % 7 == 0 ? 13 : i % 11 == 0 ? 99 * CENTS : 1 + random.nextInt(12));
                Once once = Once.key("order " + i);
                orders.add(new Order(
                        key, pay, once, old.entities(typeOf(key)).of(key).call(pay, once)));
                old.hosts.run(Duration.ofMillis(random.nextInt(3)));
                if (i == 100) {
                    isReceiverDown = true;
                    old.restartLeaderOf("wallets/0");
                }
            }
            orders.get(120).first.handle((result, failure) -> true).join();
            assertThat(old.transfer.freeze()).anyMatch(text -> text.contains("unpublished events of booked"));
            assertThatThrownBy(() -> old.export("wallets")).hasMessageContaining("the freeze is incomplete");
            isReceiverDown = false;
            old.restartLeaderOf("shops/1");
            old.freeze();
            orders.forEach(order -> outcome(order.first));
            assertThat(outcome(old.entities(WALLETS).of("w0").call(new Book(1))))
                    .contains("frozen");
            assertThat(old.entities(WALLETS).of("w0").find().join()).isPresent();
            files.put("wallets", old.export("wallets"));
            files.put("shops", old.export("shops"));
            assertThatThrownBy(() -> old.transfer.unfreeze(false))
                    .hasMessageContaining("was exported during this freeze");
            old.hosts.run(Duration.ofSeconds(3));
            assertThat(old.export("wallets")).isEqualTo(files.get("wallets"));
        }
        assertThat(files.toString())
                .contains("\"row\"", "\"timer\"", "\"task\"", "\"message\"", "\"parked\"", "\"refund\"", "\"refusal\"");

        Wallet.hasBug = false;
        int published = events.size();
        try (TransferCluster next = start(-seed, 3)) {
            assertThatThrownBy(() -> next.transfer.importFrom(
                            "wallets", new ByteArrayInputStream(unfrozen.getBytes(UTF_8)), false, items -> {}))
                    .hasMessageContaining("exported without a freeze");
            assertThatThrownBy(() -> next.load("shops", files.get("wallets")))
                    .hasMessageContaining("export of wallets");
            importWithCrashes(next, files.get("wallets"));
            assertThatThrownBy(() -> next.transfer.unfreeze(false))
                    .hasMessageContaining("frozen together with [shops]");
            next.load("shops", files.get("shops"));
            next.hosts.run(Duration.ofSeconds(3));
            assertThat(next.export("wallets")).isEqualTo(files.get("wallets"));
            assertThat(next.export("shops")).isEqualTo(files.get("shops"));
            assertThat(events).hasSize(published);

            next.transfer.unfreeze(false);
            next.load("shops", files.get("shops"));
            assertThatThrownBy(() -> next.load("wallets", unfrozen)).hasMessageContaining("is not empty");
            check(next, orders);
        }
    }

    /** Kills one import halfway, and crashes leaders during the next. */
    private static void importWithCrashes(TransferCluster cluster, String file) throws IOException {
        String padding = LongStream.range(0, 4000)
                .mapToObj(i -> "{\"key\":\"" + "x".repeat(250) + i + "\",\"state\":{}}\n")
                .collect(Collectors.joining());
        byte[] longer = (file.substring(0, file.lastIndexOf('{')) + padding).getBytes(UTF_8);
        assertThatThrownBy(() ->
                        cluster.transfer.importFrom("wallets", new ByteArrayInputStream(longer), false, items -> {
                            if (items == 2000) {
                                cluster.restartLeaderOf("wallets/1");
                            } else if (items == 4000) {
                                throw new CancellationException();
                            }
                        }))
                .isInstanceOf(CancellationException.class);
        cluster.hosts.run(Duration.ofSeconds(3));
        assertThat(cluster.client.effects("wallets/0").status().join().keys()
                        + cluster.client.effects("wallets/1").status().join().keys())
                .isPositive();
        assertThat(outcome(cluster.entities(WALLETS).of("w0").find())).contains("import of the entities is unfinished");
        assertThatThrownBy(() -> cluster.export("wallets")).hasMessageContaining("unfinished");
        cluster.transfer.importFrom("wallets", new ByteArrayInputStream(file.getBytes(UTF_8)), false, items -> {
            if (items == 10) {
                cluster.restartLeaderOf("wallets/2");
            }
        });
    }

    private void check(TransferCluster cluster, List<Order> orders) {
        long tasks = 0;
        long bookings = 0;
        for (Order order : orders) {
            var entity = cluster.entities(typeOf(order.key)).of(order.key);
            String retry = outcome(entity.call(order.pay, order.once));
            if (!outcome(order.first).startsWith("failed")) {
                assertThat(retry).isEqualTo(outcome(order.first));
            }
            assertThat(outcome(entity.call(new Book(1), order.once))).isEqualTo(Refusal.KEY_REUSED);
            bookings += retry.equals("not-covered") ? 0 : 2;
            tasks += retry.equals("not-covered") || !order.pay.to().equals("task") ? 0 : 1;
        }
        cluster.hosts.run(Duration.ofSeconds(20));
        long total = 0;
        for (EntityType<Wallet> type : List.of(WALLETS, SHOPS)) {
            assertThat(EntityAdmin.of(cluster.client, type.name())
                            .parked("", 9)
                            .join()
                            .entries())
                    .isEmpty();
            for (Page.Entry<String, Wallet> wallet :
                    cluster.entities(type).list("", 99).join().entries()) {
                total += wallet.value().cents();
                assertThat(events.stream().filter(event -> event.startsWith(wallet.key() + " ")))
                        .containsExactlyElementsOf(
                                LongStream.rangeClosed(1, wallet.value().bookings())
                                        .mapToObj(number -> wallet.key() + " " + number)
                                        .toList());
            }
        }
        assertThat(total).isEqualTo(2 * KEYS * CENTS);
        assertThat(events).hasSize((int) bookings);
        assertThat(charges).hasSize((int) tasks);
    }
}
