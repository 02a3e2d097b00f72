package dev.coracle.entities;

import static dev.coracle.entities.Account.BOOKED;
import static dev.coracle.entities.Account.BOOKINGS;
import static dev.coracle.entities.Account.NOTES;
import static dev.coracle.entities.Account.TYPE;
import static dev.coracle.entities.Account.broken;
import static dev.coracle.entities.Account.outcome;
import static dev.coracle.entities.Account.rule;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.effects.Once;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Account.Book;
import dev.coracle.entities.Account.Bookings;
import dev.coracle.entities.Account.Open;
import dev.coracle.entities.Account.Pay;
import dev.coracle.entities.Account.Run;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EntitiesTest {
    private final TestEntities bank = TestEntities.of(TYPE);
    private final EntityRef<Account> ann = bank.entities(TYPE).of("ann");
    private final EntityAdmin admin = bank.admin(TYPE);

    @BeforeEach
    void open() {
        bank.call(TYPE, "ann", new Open(100));
        bank.call(TYPE, "bob", new Open(0));
    }

    private void run(Consumer<Entity<Account>> code) {
        ann.call(rule(code)).join();
    }

    private List<Long> bookings(String key) {
        return bank.query(TYPE, key, new Bookings());
    }

    private List<ParkedWork> parked() {
        return admin.parked("", 10).join().values();
    }

    @Test
    void aCommandThatThrowsChangesNothing() {
        assertThat(outcome(ann.call(new Open(1)))).isEqualTo("exists");
        assertThatThrownBy(() -> bookings("eve"))
                .hasToString("refused as not-found: \"eve\" does not exist in accounts");
        assertThat(outcome(ann.call(new Pay("bob", 101)))).isEqualTo("not-covered");
        assertThat(outcome(ann.call(broken())))
                .startsWith("APPLICATION NOT_DONE the rule threw java.lang.StackOverflowError");
        assertThat(bank.entities(TYPE).list("", 5).join().values()).containsExactly(new Account(100), new Account(0));
        assertThat(bank.events(BOOKED)).isEmpty();
    }

    @Test
    void aRequestKeyKeepsResultsAndRefusalsForADayButNoBug() {
        assertThat(outcome(ann.call(broken(), Once.key("a")))).startsWith("APPLICATION");
        ann.call(new Book(1), Once.key("a"));
        ann.call(new Book(-500), Once.key("b"));
        run(account -> {
            account.delete();
            account.create(new Account(900));
        });
        bank.advance(Duration.ofDays(1));
        assertThat(outcome(ann.call(new Book(1), Once.key("a")))).isEqualTo("101");
        assertThat(outcome(ann.call(new Book(-500), Once.key("b")))).isEqualTo("not-covered");
        assertThat(outcome(ann.call(new Book(2), Once.key("a")))).isEqualTo("key-reused");
        bank.advance(Duration.ofSeconds(1));
        assertThat(outcome(ann.call(new Book(2), Once.key("a")))).isEqualTo("902");
    }

    @Test
    void rangesAgreeWithASortedMap() {
        Random random = new Random(1);
        TreeMap<Long, Long> model = new TreeMap<>();
        for (int command = 0; command < 100; command++) {
            run(account -> {
                var table = account.table(BOOKINGS);
                for (long i = 0; i < 5; i++) {
                    long key = random.nextInt(20) - 10;
                    if (random.nextBoolean()) {
                        table.put(key, i);
                        model.put(key, i);
                    } else {
                        table.remove(key);
                        model.remove(key);
                    }
                    long low = random.nextInt(20) - 12;
                    var up = model.subMap(low, true, low + 8, false);
                    assertThat(table.from(low).before(low + 8).first(3))
                            .isEqualTo(new Page<>(
                                    up.entrySet().stream()
                                            .limit(3)
                                            .map(row -> new Page.Entry<>(row.getKey(), row.getValue()))
                                            .toList(),
                                    up.size() > 3));
                    assertThat(table.after(low).upTo(low + 8).last(3).keys())
                            .isEqualTo(model.subMap(low, false, low + 8, true).descendingKeySet().stream()
                                    .limit(3)
                                    .toList());
                    assertThat(table.from(0L).get(low).orElse(null))
                            .isEqualTo(model.tailMap(0L).get(low));
                    assertThat(table.after(low).before(low).first(1).entries()).isEmpty();
                }
            });
        }
    }

    @Test
    void timersRunOnceAtTheirTimesUnlessCancelledOrReplaced() {
        Instant start = bank.now();
        run(account -> {
            account.schedule("past", Instant.MIN, new Book(1));
            account.schedule("never", Instant.MAX, new Book(9));
            account.schedule("first", start.plusSeconds(5), rule(self -> self.cancel("second")));
            account.schedule("second", start.plusSeconds(5), new Book(9));
            account.schedule("refused", start.plusSeconds(6), new Book(-999));
            account.schedule("late", start.plusSeconds(7), new Book(9));
            account.schedule(
                    "late",
                    start.plus(Duration.ofDays(400)),
                    rule(self -> self.schedule("late", self.now().plusNanos(1), new Book(2))));
        });
        bank.advance(Duration.ofDays(400));
        assertThat(bookings("ann")).containsExactly(1L);
        assertThat(admin.inspect("ann").join().timers().keys()).containsExactly("late", "never");
        bank.advance(Duration.ofMillis(1));
        assertThat(bookings("ann")).containsExactly(1L, 2L);
        assertThat(parked()).isEmpty();
    }

    @Test
    void aParkedTimerIsRepeatedWithGrowingPausesUntilItIsCancelled() {
        run(account -> account.schedule("fee", account.now(), broken()));
        bank.advance(Duration.ofSeconds(15));
        assertThat(parked())
                .extracting(work -> work.kind() + " " + work.source() + " " + work.attempts())
                .containsExactly("TIMER fee 5");
        run(account -> account.cancel("fee"));
        bank.advance(Duration.ofDays(1));
        assertThat(parked()).isEmpty();
    }

    @Test
    void aParkedMessageHoldsOnlyItsEntitysMessages() {
        Run bad = broken();
        run(account -> {
            account.send(TYPE, "bob", bad);
            LongStream.rangeClosed(1, 1001).forEach(i -> account.send(TYPE, "bob", new Book(i), new Book(i)));
            account.send(TYPE, "bob", new Book(1002));
            account.send(TYPE, "ann", new Book(7));
        });
        assertThat(bookings("ann")).containsExactly(7L);
        assertThat(bookings("bob")).isEmpty();
        assertThat(parked()).extracting(ParkedWork::waiting).containsExactly(1002L);
        bad.deploy(new Book(0)::run);
        bank.advance(Duration.ofSeconds(1));
        assertThat(bookings("bob"))
                .isEqualTo(LongStream.rangeClosed(0, 1002).boxed().toList());
        assertThat(parked()).isEmpty();
    }

    @Test
    void discardedAndUndeliverableMessagesAreRefunded() {
        Run refund = rule(account -> {
            assertThat(account.refundReason().orElseThrow().code()).isEqualTo("undelivered");
            new Book(5).run(account);
        });
        run(account -> {
            account.send(EntityType.of("none", Account.class, Account.Op.class), "x", new Book(1), refund);
            account.send(TYPE, "bob", broken(), refund);
            account.send(TYPE, "bob", broken(), refund);
            account.send(TYPE, "bob", new Book(3));
        });
        for (int i = 0; i < 2; i++) {
            assertThat(bookings("bob")).isEmpty();
            String id = parked().get(0).id();
            assertThat(admin.discard(id).join()).isTrue();
            assertThat(admin.discard(id).join()).isFalse();
        }
        assertThat(bookings("ann")).containsExactly(5L, 5L, 5L);
        assertThat(bookings("bob")).containsExactly(3L);
    }

    @Test
    void aRefusedRefundIsParkedAndBlocksNothing() {
        bank.holdMessages();
        ann.call(new Pay("eve", 30));
        run(Entity::delete);
        bank.releaseMessages();
        assertThat(parked())
                .extracting(work -> work.kind() + " " + work.source() + " " + work.command())
                .containsExactly("REFUND accounts/eve Book[cents=30]");
        run(account -> account.send(TYPE, "ann", new Open(1)));
        admin.repeat(parked().get(0).id());
        assertThat(bank.find(TYPE, "ann")).contains(new Account(31));
    }

    @Test
    void mistakesGetClearErrors() {
        Command<Account, Void> unlisted = account -> null;
        assertThatThrownBy(() -> ann.call(unlisted)).hasMessageContaining("is not listed");
        assertThatThrownBy(() -> bank.find(TYPE, "k".repeat(257)))
                .isInstanceOf(Entities.InvalidKeyException.class)
                .hasMessageContaining("257 bytes, must have 1 to 256");
        assertThatThrownBy(() -> EntityType.of("x", String.class, Account.Op.class))
                .hasMessageContaining("must implement either Command<String");
        List<Entity<Account>> kept = new ArrayList<>();
        run(kept::add);
        Map.<Consumer<Entity<Account>>, String>of(
                        account -> account.send(TYPE, "bob", unlisted), "is not listed",
                        account -> account.schedule("t", account.now(), unlisted), "is not listed",
                        account -> account.table(Table.of("other", Long.class, Long.class)),
                                "add it with EntityType.tables",
                        account -> ann.find(), "must not make a request",
                        account -> kept.get(0).delete(), "only during run",
                        account -> account.send(TYPE, "bob", new Book(1), new Run(0, "x".repeat(64_000))),
                                "TOO_LARGE NOT_DONE message and refund",
                        account -> assertThatThrownBy(() -> account.table(NOTES).put("", "x".repeat(1 << 20))),
                                "TOO_LARGE NOT_DONE the command's rows")
                .forEach((code, text) ->
                        assertThat(outcome(ann.call(rule(code)))).contains(text));
    }

    @Test
    void eachMethodOfAClientThrowsForAnInvalidKey() {
        String bad = "k".repeat(257);
        Entities<Account> accounts = bank.entities(TYPE);
        List.<Runnable>of(
                        () -> accounts.of(bad),
                        () -> accounts.list(bad, 1),
                        () -> accounts.where("cents", 1L).list(bad, 1),
                        () -> admin.inspect(bad),
                        () -> admin.inspectAsJson(bad),
                        () -> admin.keys(bad, 1))
                .forEach(call -> assertThatThrownBy(call::run).isInstanceOf(Entities.InvalidKeyException.class));
    }

    @Test
    void anInvalidKeyInARuleIsTheCallersMistakeButParksATimer() {
        for (Run bad : List.of(
                rule(account -> account.send(TYPE, "", new Book(1))),
                rule(account -> account.table(NOTES).get("k".repeat(257))),
                rule(account -> account.cancelTask("k".repeat(201))),
                rule(account -> account.cancel("\ud800")))) {
            assertThatThrownBy(ann.call(bad)::join).hasRootCauseInstanceOf(Entities.InvalidKeyException.class);
            run(account -> account.schedule(bad.toString(), account.now(), bad));
        }
        assertThat(parked()).hasSize(4);
    }

    record Cart(List<String> items) {
        static final Table<Long, Cart> SAVED = Table.of("saved", Long.class, Cart.class);
        static final EntityType<Cart> CARTS =
                EntityType.of("carts", Cart.class, Request.class).tables(SAVED);

        Cart {
            if (items.size() > 1) {
                throw new Refusal("full", "too many items");
            }
        }

        sealed interface Request {}

        record Overfill(String where, Cart cart) implements Request, Command<Cart, Void> {
            @Override
            public Void run(Entity<Cart> entity) {
                entity.set(cart);
                cart.items.add("more");
                switch (where) {
                    case "state" -> entity.set(cart);
                    case "row" -> entity.table(SAVED).put(1L, cart);
                    case "timer" -> entity.schedule("t", entity.now(), this);
                    case "message" -> entity.send(CARTS, "b", this);
                    default -> entity.emit(Topic.of("carts", Codec.records(Cart.class)), cart);
                }
                return null;
            }
        }
    }

    @Test
    void aValueThatCouldNotBeReadAgainIsNotStored() {
        var carts = TestEntities.of(Cart.CARTS).entities(Cart.CARTS);
        for (String where : List.of("state", "row", "timer", "message", "event")) {
            assertThat(outcome(carts.of("a").call(new Cart.Overfill(where, new Cart(List.of("rope"))))))
                    .contains("APPLICATION NOT_DONE", "could not be read again", "too many items");
        }
        assertThat(carts.list("", 1).join().keys()).isEmpty();
    }

    @Test
    void anEventKeepsTheBytesThatItHadWhenItWasEmitted() {
        Topic<byte[]> raw = Topic.of("raw", Codec.of(bytes -> bytes, bytes -> bytes));
        run(account -> {
            byte[] buffer = {1};
            account.emit(raw, buffer);
            buffer[0] = 2;
        });
        assertThat(bank.events(raw)).containsExactly(new byte[] {1});
    }
}
