package dev.coracle.entities;

import dev.coracle.RaftException;
import dev.coracle.effects.Topic;
import dev.coracle.entities.internal.client.EntityAdminClient;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.local.InProcessTestShards;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.SchemaTextFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory runtime for unit tests of entities, which needs no cluster, files or threads. Serialization, size
 * limits, idempotency keys and the parking of failed work behave as in production. Each request returns only after the
 * messages that it caused, and any due timers, have run. This class is not thread-safe.
 *
 * <pre>{@code
 * TestEntities bank = TestEntities.of(Account.TYPE);
 * bank.call(Account.TYPE, "alice", new Open());
 * bank.advance(Duration.ofDays(30));
 * assertEquals(1, bank.events(Account.BOOKED).size());
 * }</pre>
 */
public final class TestEntities {
    private final InProcessTestShards shards;

    private TestEntities(InProcessTestShards shards) {
        this.shards = shards;
    }

    /**
     * Creates an empty test runtime for the given entity types, with its clock set to 2030-01-01T00:00:00Z. Messages to
     * any other type are returned to their sender as {@link Refusal#UNDELIVERED}.
     */
    public static TestEntities of(EntityType<?>... types) {
        return at(Instant.parse("2030-01-01T00:00:00Z"), types);
    }

    /**
     * Creates an empty test runtime for the given entity types, with its clock set to {@code now}. Messages to any
     * other type are returned to their sender as {@link Refusal#UNDELIVERED}.
     */
    public static TestEntities at(Instant now, EntityType<?>... types) {
        return new TestEntities(new InProcessTestShards(now, List.of(types)));
    }

    /**
     * Runs a command on the entity with the given key, and returns the command's result.
     *
     * @throws Refusal if the entity refuses the command
     * @throws RaftException if the command fails for any other reason
     */
    public <S, R extends @Nullable Object> R call(EntityType<S> type, String key, Command<S, R> command) {
        return resultOf(entities(type).of(key).call(command));
    }

    /**
     * Runs a query on the entity with the given key, and returns the query's result.
     *
     * @throws Refusal if the entity refuses the query
     * @throws RaftException if the query fails for any other reason
     */
    public <S, R extends @Nullable Object> R query(EntityType<S> type, String key, Query<S, R> query) {
        return resultOf(entities(type).of(key).query(query));
    }

    /** Returns the state of the entity with the given key, or an empty optional if the entity does not exist. */
    public <S> Optional<S> find(EntityType<S> type, String key) {
        return resultOf(entities(type).of(key).find());
    }

    /**
     * Returns a client for the entities of the given type, to pass to the code under test. The client's futures are
     * already complete when they are returned, except that of {@link EntityRef#await}, which a later command or
     * {@link #advance} may complete.
     */
    public <S> Entities<S> entities(EntityType<S> type) {
        return new EntityClient<>(EntitySchema.of(type), shards.router(type.name()), null);
    }

    /**
     * Returns the administrative client for an entity type, with which a test can inspect pending timers, and failed or
     * paused timers and messages.
     */
    public EntityAdmin admin(EntityType<?> type) {
        return new EntityAdminClient(shards.router(type.name()));
    }

    /** Returns all events that have been emitted to the given topic so far. */
    public <T> List<T> events(Topic<T> topic) {
        return shards.events(topic);
    }

    /** Returns the current simulated time, which commands see as {@link Entity#now}. */
    public Instant now() {
        return shards.now();
    }

    /**
     * Advances the simulated clock by the given duration. As their times are reached, timers fire, failed timers and
     * messages are retried, and idempotency keys expire.
     */
    public void advance(Duration time) {
        shards.advance(time);
    }

    /**
     * Suspends the delivery of messages between entities until {@link #releaseMessages} is called. Use it to test what
     * happens while a message is in flight.
     */
    public void holdMessages() {
        shards.setHolding(true);
    }

    /** Delivers the messages that {@link #holdMessages} held back, and resumes immediate delivery. */
    public void releaseMessages() {
        shards.setHolding(false);
    }

    /** Sets the value that commands get from {@link Entity#requiredApplicationVersion}. The initial value is 0. */
    public void requireApplicationVersion(int version) {
        shards.require(version);
    }

    /**
     * Registers the object that {@link EntityView#service} returns for the given class.
     *
     * @return this instance
     */
    public <T> TestEntities service(Class<T> type, T service) {
        shards.services.add(type, service);
        return this;
    }

    /**
     * Registers or replaces the handler for a type of task, and runs the tasks that were waiting for a handler. A handler
     * runs on the test's thread, before the call that started its task returns. A failed attempt is retried when
     * {@link #advance} passes its backoff.
     *
     * @return this instance
     */
    public <S, I> TestEntities handler(Task<S, I> task, TaskHandler<S, I> handler) {
        shards.services.add(task, handler);
        shards.settle();
        return this;
    }

    private static <R extends @Nullable Object> R resultOf(CompletableFuture<R> done) {
        try {
            return done.join();
        } catch (CompletionException e) {
            throw Refusal.in(e).map(RuntimeException.class::cast).orElse(RaftException.of(e));
        }
    }

    /**
     * Checks an entity type against a schema file in the application's repository, so that a schema change that the
     * type does not declare fails the build instead of the deployment. If the file does not exist, or if all changes
     * are allowed, this method writes the current schemas to the file. Commit the file together with the change.
     *
     * <p>The file also remembers earlier schemas, so this method fails if a declaration is deleted too early. Once
     * {@link EntityAdmin#migrate} reports that the declarations can be deleted, delete the file's lines that begin with
     * {@code #earlier}.
     *
     * @throws AssertionError if the type has an undeclared change, or a new function between records or enums without
     *     a {@link SchemaRevision}. The message shows the declaration to add
     * @throws IllegalArgumentException if the file is not a schema file
     * @throws UncheckedIOException if the file cannot be read or written
     */
    public static void checkSchema(EntityType<?> type, Path file) {
        checkSchema(type, file, new Topic<?>[0]);
    }

    /**
     * Like {@link #checkSchema(EntityType, Path)}, but also checks the events that the type emits to the given topics.
     *
     * @throws IllegalArgumentException if a topic does not use {@code Codec.records}
     */
    public static void checkSchema(EntityType<?> type, Path file, Topic<?>... topics) {
        try {
            List<String> problems =
                    SchemaTextFile.checkAndUpdate(EntitySchema.of(type).versionWith(List.of(topics)), file);
            if (!problems.isEmpty()) {
                throw new AssertionError("The entity type \"" + type.name() + "\" cannot read the data described in "
                        + file + ":\n- " + String.join("\n- ", problems));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
