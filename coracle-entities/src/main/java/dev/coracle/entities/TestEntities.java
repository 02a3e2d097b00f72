package dev.coracle.entities;

import dev.coracle.RaftException;
import dev.coracle.effects.Topic;
import dev.coracle.entities.internal.client.AdminClient;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.local.LocalShards;
import dev.coracle.entities.internal.schema.Schema;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs entities in a unit test, without a cluster, files or threads. Codecs, limits, request keys and parking are the real ones. Each request
 * returns when its messages and due timers have run too. Not thread-safe.
 *
 * <pre>{@code
 * TestEntities bank = TestEntities.of(Account.TYPE);
 * bank.call(Account.TYPE, "alice", new Open());
 * bank.advance(Duration.ofDays(30));
 * assertEquals(1, bank.events(Account.BOOKED).size());
 * }</pre>
 */
public final class TestEntities {
    private final LocalShards shards;

    private TestEntities(LocalShards shards) {
        this.shards = shards;
    }

    /** Begins without entities, at the start of 2030 in UTC. Messages to other types come back as {@link Refusal#UNDELIVERED}. */
    public static TestEntities of(EntityType<?>... types) {
        return at(Instant.parse("2030-01-01T00:00:00Z"), types);
    }

    /** The same at another time. */
    public static TestEntities at(Instant now, EntityType<?>... types) {
        return new TestEntities(new LocalShards(now, List.of(types)));
    }

    /** Runs a command. Throws its {@link Refusal}, or a {@link RaftException} for any other failure. */
    public <S, R extends @Nullable Object> R call(EntityType<S> type, String key, Command<S, R> command) {
        return resultOf(entities(type).of(key).call(command));
    }

    /** Runs a query, and throws like {@link #call}. */
    public <S, R extends @Nullable Object> R query(EntityType<S> type, String key, Query<S, R> query) {
        return resultOf(entities(type).of(key).query(query));
    }

    /** An entity's state; empty if it does not exist. */
    public <S> Optional<S> find(EntityType<S> type, String key) {
        return resultOf(entities(type).of(key).find());
    }

    /** The entities of a type, for the code under test. Their futures are done when they are returned. */
    public <S> Entities<S> entities(EntityType<S> type) {
        return new EntityClient<>(Schema.of(type), shards.router(type.name()), null);
    }

    /** The timers and the parked work of a type. */
    public EntityAdmin admin(EntityType<?> type) {
        return new AdminClient(shards.router(type.name()));
    }

    /** All events of a topic so far. */
    public <T> List<T> events(Topic<T> topic) {
        return shards.events(topic);
    }

    /** The time that commands see. */
    public Instant now() {
        return shards.now();
    }

    /** Lets time pass. Timers run, parked work is repeated and request keys expire, each at its time. */
    public void advance(Duration time) {
        shards.advance(time);
    }

    /** Keeps messages from arriving until {@link #releaseMessages}, to test what happens meanwhile. */
    public void holdMessages() {
        shards.setHolding(true);
    }

    /** Delivers the messages that were held, and later ones at once. */
    public void releaseMessages() {
        shards.setHolding(false);
    }

    /** Sets {@link Entity#requiredApplicationVersion}, which is 0 at first. */
    public void requireApplicationVersion(int version) {
        shards.require(version);
    }

    private static <R extends @Nullable Object> R resultOf(CompletableFuture<R> done) {
        try {
            return done.join();
        } catch (CompletionException e) {
            throw Refusal.in(e).map(RuntimeException.class::cast).orElse(RaftException.of(e));
        }
    }
}
