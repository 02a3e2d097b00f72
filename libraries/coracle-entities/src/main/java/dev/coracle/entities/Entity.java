package dev.coracle.entities;

import dev.coracle.effects.Topic;
import java.time.Instant;
import java.util.Optional;

/**
 * The read-write view of an entity that a {@link Command} receives. Reads include the changes that the command has made
 * so far, and values are serialized as soon as they are passed in. An instance is valid only during
 * {@code Command.run}. Later versions may add methods.
 *
 * <p>One command may write at most 1 MiB in total, counting its rows, timers, events, messages, and the result that is
 * stored for an idempotency key.
 *
 * @param <S> the type of the entity's state
 */
public interface Entity<S> extends EntityView<S> {
    /**
     * Creates this entity with the given initial state.
     *
     * @throws Refusal with the code {@link Refusal#EXISTS} if the entity already exists
     */
    void create(S state);

    /** Replaces this entity's state, and creates the entity if it does not exist. */
    void set(S state);

    /**
     * Deletes this entity's state, table rows and timers. Does nothing if the entity does not exist. The entity's
     * idempotency keys and the pending messages addressed to it are kept.
     */
    void delete();

    @Override
    <K, V> Table.Rows<K, V> table(Table<K, V> table);

    /**
     * Returns the current time on the leader's wall clock. The leader compares its clock with those of the other hosts
     * to guard against a wrong setting. In a timer's command, the result is never earlier than the timer's due time.
     * The time can go backward after a leader change.
     */
    Instant now();

    /**
     * Returns the minimum {@code applicationVersion} that every host in the cluster is guaranteed to run.
     *
     * <p>If a release adds a field to a record, older releases cannot read values in which that field is set. A command
     * should therefore set the field only if this method returns at least the version that added it.
     */
    int requiredApplicationVersion();

    /**
     * Emits an event, which is passed to the topic's publisher after this command commits (a transactional outbox).
     * Events are published at least once, in the order in which this entity emitted them to the topic.
     */
    <T> void emit(Topic<T> topic, T event);

    /**
     * Schedules a timer that runs a command on this entity at the given time. The command takes effect exactly once,
     * its result is ignored, and a refusal is logged. A pending timer with the same name is replaced.
     *
     * @param name the timer's name, 1 to 256 bytes in UTF-8
     * @throws Refusal with the code {@link Refusal#NOT_FOUND} if the entity does not exist
     */
    void schedule(String name, Instant time, Command<S, ?> command);

    /**
     * Cancels this entity's timer with the given name, even if the timer is already due, or has failed and is waiting
     * for a retry. Does nothing if there is no such timer.
     */
    void cancel(String name);

    /**
     * Starts a task, whose {@linkplain TaskHandler handler} runs at least once after this command commits. The command that
     * the handler returns runs on this entity. An unfinished task with the same name is replaced, as if it had been
     * {@linkplain #cancelTask canceled}. Deleting the entity cancels its tasks.
     *
     * @param name the task's name, 1 to 200 bytes in UTF-8
     * @param task the task's type, which the entity type must list with {@link EntityType#task}
     * @param input identifies the work. A task that is started again after a restore keeps its idempotency key if its name
     *     and input are the same. An input that contains the current time or a new ID gives a new key, except in a
     *     timer that a call has scheduled
     * @throws Refusal with the code {@link Refusal#NOT_FOUND} if the entity does not exist
     */
    default <I> void start(String name, Task<S, I> task, I input) {
        throw new UnsupportedOperationException("start");
    }

    /**
     * Cancels this entity's task with the given name, so that the task's outcome is never applied to this entity. An
     * attempt that has already begun may still have external effects, such as a payment. Does nothing if there is no
     * such task.
     */
    default void cancelTask(String name) {
        throw new UnsupportedOperationException("cancelTask");
    }

    /**
     * Sends a command as a one-way message to an entity in the same cluster. The command takes effect exactly once, and
     * its result or refusal is ignored. Messages from this entity to one recipient run in the order in which they were
     * sent.
     *
     * <p>A message is limited to about 60 KiB. If the recipient's entity type is not registered on any host yet, the
     * message waits until a host registers it.
     */
    <T> void send(EntityType<T> type, String key, Command<T, ?> command);

    /**
     * Sends a command as a one-way message to an entity in the same cluster, with a compensating command in case it
     * fails. The message takes effect exactly once, in the order in which this entity sent messages to the recipient.
     * Both commands together are limited to about 60 KiB.
     *
     * @param refund the compensating command, which runs on this entity if the recipient refuses the message or the
     *     message cannot be delivered. If this entity refuses the compensating command, that command is
     *     {@linkplain ParkedWork parked} for a later retry
     */
    <T> void send(EntityType<T> type, String key, Command<T, ?> command, Command<S, ?> refund);

    /**
     * Returns the reason why a message failed, if the current command is running as that message's compensating command
     * (the {@code refund} argument of {@code send}). Returns an empty optional for any other command.
     */
    Optional<Refusal> refundReason();
}
