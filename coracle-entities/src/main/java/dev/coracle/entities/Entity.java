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
     * Returns the current time on the leader's clock, which is checked against the clocks of the other hosts. In a
     * timer's command, the result is never earlier than the timer's due time. The time can go backward after a leader
     * change.
     */
    Instant now();

    /**
     * Returns the minimum {@code applicationVersion} that the cluster requires; no host can run an older version
     * anymore. Older versions cannot read a record in which a newly added field is set, so a command should check this
     * version before it sets such a field.
     */
    int requiredApplicationVersion();

    /**
     * Emits an event, which is passed to the topic's publisher after this command commits (a transactional outbox).
     * Events are published at least once, in the order in which this entity emitted them to the topic.
     */
    <T> void emit(Topic<T> topic, T event);

    /**
     * Schedules a timer that runs a command on this entity at the given time. The command takes effect exactly once,
     * and its result or refusal is ignored. A pending timer with the same name is replaced.
     *
     * @param name the timer's name, 1 to 256 bytes in UTF-8
     * @throws Refusal with the code {@link Refusal#NOT_FOUND} if the entity does not exist
     */
    void schedule(String name, Instant time, Command<S, ?> command);

    /**
     * Cancels this entity's timer with the given name, even if the timer is already due or is parked after a failure.
     * Does nothing if there is no such timer.
     */
    void cancel(String name);

    /**
     * Sends a command as a one-way message to an entity in the same cluster. The command takes effect exactly once, and
     * its result or refusal is ignored. Messages from this entity to one recipient run in the order in which they were
     * sent.
     *
     * <p>A message is limited to about 60 KiB. If no host has added the recipient's type yet, the message waits until
     * one does.
     */
    <T> void send(EntityType<T> type, String key, Command<T, ?> command);

    /**
     * Sends a command as a one-way message to an entity in the same cluster, with a compensating command in case it
     * fails. The message takes effect exactly once, in the order in which this entity sent messages to the recipient.
     *
     * @param refund the compensating command, which runs on this entity if the recipient refuses the message or the
     *     message cannot be delivered. It counts toward the message's size limit of about 60 KiB. If it is refused too,
     *     it is {@linkplain ParkedWork parked}
     */
    <T> void send(EntityType<T> type, String key, Command<T, ?> command, Command<S, ?> refund);

    /**
     * Returns the reason why a message failed, if the current command is running as that message's compensating command
     * (the {@code refund} argument of {@code send}). Returns an empty optional for any other command.
     */
    Optional<Refusal> refundReason();
}
