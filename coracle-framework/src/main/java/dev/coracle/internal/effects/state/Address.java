package dev.coracle.internal.effects.state;

import org.jspecify.annotations.Nullable;

/** Names a queue of pending effects. */
public record Address(Kind kind, String name) implements Comparable<Address> {
    /** The order of the constants is part of the formats. */
    public enum Kind {
        /** The events of a topic. */
        TOPIC,
        /** The messages to a group. */
        GROUP,
        /** The messages to a group or a set of shards, until the log says which of the two it is, and how many shards it has. */
        UNRESOLVED;

        static @Nullable Kind of(int number) {
            return number < values().length ? values()[number] : null;
        }

        @SuppressWarnings("EnumOrdinal") // See the comment of this enum.
        int number() {
            return ordinal();
        }
    }

    public static Address ofTopic(String name) {
        return new Address(Kind.TOPIC, name);
    }

    public static Address ofGroup(String name) {
        return new Address(Kind.GROUP, name);
    }

    @Override
    public int compareTo(Address other) {
        return kind != other.kind ? kind.compareTo(other.kind) : name.compareTo(other.name);
    }
}
