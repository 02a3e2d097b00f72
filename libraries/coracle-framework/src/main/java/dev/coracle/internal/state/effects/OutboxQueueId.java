package dev.coracle.internal.state.effects;

import org.jspecify.annotations.Nullable;

/** Identifies an outbox: a queue of pending events or messages. */
public record OutboxQueueId(Kind kind, String name) implements Comparable<OutboxQueueId> {
    /** The kind of outbox. The order of the constants is part of the log and snapshot formats. */
    public enum Kind {
        /** A destination that is a topic, to which events are published. */
        TOPIC,
        /** An outbox for the messages to one recipient group. */
        GROUP,
        /**
         * The messages to a recipient that has not been looked up yet. They stay in this outbox until the log records
         * whether the recipient is a single group or a set of shards, and how many shards it has.
         */
        UNRESOLVED;

        static @Nullable Kind of(int number) {
            return number < values().length ? values()[number] : null;
        }

        // The ordinal is stored in the log and in snapshots, so the constants must keep their order.
        @SuppressWarnings("EnumOrdinal")
        int number() {
            return ordinal();
        }
    }

    public static OutboxQueueId ofTopic(String name) {
        return new OutboxQueueId(Kind.TOPIC, name);
    }

    public static OutboxQueueId ofGroup(String name) {
        return new OutboxQueueId(Kind.GROUP, name);
    }

    @Override
    public int compareTo(OutboxQueueId other) {
        return kind != other.kind ? kind.compareTo(other.kind) : name.compareTo(other.name);
    }
}
