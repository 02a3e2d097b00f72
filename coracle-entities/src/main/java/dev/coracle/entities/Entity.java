package dev.coracle.entities;

import dev.coracle.effects.Topic;
import java.time.Instant;
import java.util.Optional;

/**
 * An entity as a command sees it, with that command's changes so far. Values are encoded when they are passed. A command's rows, timers,
 * events, messages and kept result may have 1 MiB together. Valid only during {@code run}. Later versions may add methods.
 *
 * @param <S> the state
 */
public interface Entity<S> extends EntityView<S> {
    /**
     * Gives the entity its first state.
     *
     * @throws Refusal {@link Refusal#EXISTS} if it has one
     */
    void create(S state);

    /** Sets the state, and creates the entity if it does not exist. */
    void set(S state);

    /** Removes the state, the tables and the timers, if the entity exists. Its request keys and the messages to it stay. */
    void delete();

    @Override
    <K, V> Table.Rows<K, V> table(Table<K, V> table);

    /** The leader's time, checked against the other hosts. For a timer it is never before the timer's time. It can go back after an election. */
    Instant now();

    /**
     * The {@code applicationVersion} below which no host can run any more. Earlier versions cannot read a row that has a value in a new
     * component, so a rule should wait for this before it sets one.
     */
    int requiredApplicationVersion();

    /** Hands an event to the topic's publisher: at least once, and in the order of this entity's events of that topic. */
    <T> void emit(Topic<T> topic, T event);

    /**
     * Runs a command on this entity at a time, with effect exactly once. It replaces a timer of the same name. Its result or refusal is dropped.
     *
     * @param name 1 to 256 bytes in UTF-8
     * @throws Refusal {@link Refusal#NOT_FOUND} unless the entity exists
     */
    void schedule(String name, Instant time, Command<S, ?> command);

    /** Cancels the timer of a name, if there is one, even if it is due or parked. */
    void cancel(String name);

    /**
     * Runs a command on an entity of the same hosts, with effect exactly once, in the order of this entity's messages to it. Its result or refusal
     * is dropped. A message may have about 60 KiB. It waits while no host has added its type yet.
     */
    <T> void send(EntityType<T> type, String key, Command<T, ?> command);

    /**
     * The same with a refund, which runs on this entity if the message is refused or cannot be delivered. The refund counts in the message's size.
     * It is {@linkplain ParkedWork parked} if it is refused too.
     */
    <T> void send(EntityType<T> type, String key, Command<T, ?> command, Command<S, ?> refund);

    /** Why the message has come back, if this command runs as its refund. */
    Optional<Refusal> refundReason();
}
