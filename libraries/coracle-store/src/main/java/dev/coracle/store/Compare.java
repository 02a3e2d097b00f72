package dev.coracle.store;

import com.google.protobuf.ByteString;
import java.util.Objects;

/**
 * A condition of a transaction, which compares one attribute of each key in a span (a single key or a key range) with a
 * given operand. Every key in the span must satisfy the condition. If the span contains no keys, a numeric attribute is
 * treated as 0, and a comparison of the value is false.
 *
 * @param number the operand for every target except {@link Target#VALUE}
 * @param value the operand for {@link Target#VALUE}
 */
public record Compare(Span span, Target target, Relation relation, long number, ByteString value) {
    /** The attribute of a {@link KeyValue} that a condition compares. */
    public enum Target {
        /** Compares the key's {@link KeyValue#version}. */
        VERSION,
        /** Compares the key's {@link KeyValue#createRevision}. */
        CREATE_REVISION,
        /** Compares the key's {@link KeyValue#modRevision}. */
        MOD_REVISION,
        /** Compares the key's {@link KeyValue#value} in unsigned lexicographic byte order. */
        VALUE,
        /** Compares the ID of the key's {@link KeyValue#lease}. */
        LEASE
    }

    /** The comparison operator of a condition, with the stored attribute on the left and the operand on the right. */
    public enum Relation {
        /** The stored attribute must be equal to the operand. */
        EQUAL,
        /** The stored attribute must be greater than the operand. */
        GREATER,
        /** The stored attribute must be less than the operand. */
        LESS,
        /** The stored attribute must not be equal to the operand. */
        NOT_EQUAL
    }

    /** Creates a condition. No argument may be null. */
    public Compare {
        Objects.requireNonNull(span, "span");
        Objects.requireNonNull(target, "target");
        Objects.requireNonNull(relation, "relation");
        Objects.requireNonNull(value, "value");
    }

    /** Returns a condition that is true if the span contains no keys. */
    public static Compare absent(Span span) {
        return createRevision(span, 0);
    }

    /** Returns a condition that is true if every key in the span was created at the given revision. */
    public static Compare createRevision(Span span, long revision) {
        return new Compare(span, Target.CREATE_REVISION, Relation.EQUAL, revision, ByteString.EMPTY);
    }

    /**
     * Returns a condition that is true if the key was last modified at the given revision. With revision 0, it is true
     * if the key does not exist.
     */
    public static Compare modRevision(Span span, long revision) {
        return new Compare(span, Target.MOD_REVISION, Relation.EQUAL, revision, ByteString.EMPTY);
    }

    /** Returns a condition that is true if the span is not empty, and every key in the span has the given value. */
    public static Compare value(Span span, ByteString value) {
        return new Compare(span, Target.VALUE, Relation.EQUAL, 0, value);
    }
}
