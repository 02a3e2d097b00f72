package dev.coracle.entities.healthy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.ValueStateMachine.Next;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * One process's build of a correct application, with state machines that have effects and with entities. All builds give the same outcomes.
 *
 * @param version the application version. Version 2 also cancels a timer that never exists
 * @param rotation determines the order of cancellations, which differs between processes as the order of {@code Set.of} does
 */
record Shop(int version, int rotation) {
    static final int SHARDS = 2;
    static final String ORDERS = "orders";
    static final String SHIPMENTS = "shipments";
    static final EntityType<Wallet> WALLETS = EntityType.of("wallets", Wallet.class, Request.class);
    private static final Topic<String> PAID = Topic.of("paid", Codec.utf8());
    private static final List<String> DEADLINES = List.of("remind", "warn", "expire");

    record Wallet(long credits, long refunds) {
        static Wallet of(Entity<Wallet> entity) {
            return entity.exists() ? entity.state() : new Wallet(0, 0);
        }
    }

    sealed interface Request {}

    /** Adds one credit, after keeping its thread busy for the given time. */
    record Credit(long busyNanos) implements Request, Command<Wallet, Void> {
        @Override
        public Void run(Entity<Wallet> entity) {
            LockSupport.parkNanos(busyNanos);
            Wallet wallet = Wallet.of(entity);
            entity.set(new Wallet(wallet.credits + 1, wallet.refunds));
            return null;
        }
    }

    record Refund() implements Request, Command<Wallet, Void> {
        @Override
        public Void run(Entity<Wallet> entity) {
            Wallet wallet = Wallet.of(entity);
            entity.set(new Wallet(wallet.credits, wallet.refunds + 1));
            return null;
        }
    }

    record CreditByMessage(String to) implements Request, Command<Wallet, Void> {
        @Override
        public Void run(Entity<Wallet> entity) {
            entity.send(WALLETS, to, new Credit(0), new Refund());
            entity.emit(PAID, to);
            return null;
        }
    }

    record CreditByTimer(String name, Instant time, Credit credit) implements Request, Command<Wallet, Void> {
        @Override
        public Void run(Entity<Wallet> entity) {
            entity.set(Wallet.of(entity));
            entity.schedule(name, time, credit);
            return null;
        }
    }

    /** Returns a builder with this application's groups, in which the wallets have the given group type. */
    RaftHostBuilder builder(GroupType<?, ?, ?> wallets) {
        return RaftHost.builder()
                .applicationVersion(version)
                .shards(WALLETS.name(), wallets, SHARDS)
                .group(ORDERS, orders())
                .group(SHIPMENTS, orders())
                .publisher(PAID, Publisher.blocking(events -> {}));
    }

    /** The type of the state machines. A paid order is shipped by a timer, whose message increments the count of {@link #SHIPMENTS}. */
    GroupType<String, Long, ActiveValueStateMachine<String, Long, Long>> orders() {
        return GroupType.<String, Long, ActiveValueStateMachine<String, Long, Long>>of(
                        ORDERS,
                        group -> new ActiveValueStateMachine<>(0L, Codec.int64(), this::apply),
                        Codec.utf8(),
                        Codec.int64())
                .replicas(3);
    }

    private Next<Long, Long> apply(long count, String command, Effects<String> effects) {
        String[] words = command.split(" ", -1);
        switch (words[0]) {
            case "place" ->
                DEADLINES.forEach(
                        name -> effects.schedule(name + words[1], effects.now().plus(Duration.ofDays(1)), "read"));
            case "pay" -> {
                List<String> names = new ArrayList<>(DEADLINES);
                if (version > 1) {
                    names.add("unused");
                }
                Collections.rotate(names, rotation);
                names.forEach(name -> effects.cancel(name + words[1]));
                effects.schedule("ship" + words[1], effects.now().plusMillis(100), "ship");
                effects.emit(PAID, words[1]);
            }
            case "ship" -> effects.send(orders().recipient(SHIPMENTS), "increment");
            case "increment" -> {
                return new Next<>(count + 1, count + 1);
            }
            case "read" -> {}
            default -> throw new IllegalArgumentException(command);
        }
        return new Next<>(count, count);
    }
}
