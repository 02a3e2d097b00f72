package dev.coracle.store;

import com.google.protobuf.ByteString;
import java.util.Objects;

/**
 * A condition of a transaction. Every key of the span must meet it. If the span has no key, all its numbers count as 0, and
 * every comparison of values fails.
 *
 * @param number what the target is compared with, unless that is the value
 * @param value what the value is compared with
 */
public record Compare(Span span, Target target, Relation relation, long number, ByteString value) {
    /** The part of a {@link KeyValue} that is compared. */
    public enum Target {
        /** {@link KeyValue#version}. */
        VERSION,
        /** {@link KeyValue#createRevision}. */
        CREATE_REVISION,
        /** {@link KeyValue#modRevision}. */
        MOD_REVISION,
        /** {@link KeyValue#value}, in unsigned byte order. */
        VALUE,
        /** {@link KeyValue#lease}. */
        LEASE
    }

    /** How the stored part must relate to the given one. */
    public enum Relation {
        /** It is the same. */
        EQUAL,
        /** It is greater. */
        GREATER,
        /** It is less. */
        LESS,
        /** It differs. */
        NOT_EQUAL
    }

    /** Refuses null. */
    public Compare {
        Objects.requireNonNull(span, "span");
        Objects.requireNonNull(target, "target");
        Objects.requireNonNull(relation, "relation");
        Objects.requireNonNull(value, "value");
    }

    /** The span has no key. */
    public static Compare absent(Span span) {
        return createRevision(span, 0);
    }

    /** The key was created in this revision. */
    public static Compare createRevision(Span span, long revision) {
        return new Compare(span, Target.CREATE_REVISION, Relation.EQUAL, revision, ByteString.EMPTY);
    }

    /** The key was last changed in this revision; with 0, it is absent. */
    public static Compare modRevision(Span span, long revision) {
        return new Compare(span, Target.MOD_REVISION, Relation.EQUAL, revision, ByteString.EMPTY);
    }

    /** The key has this value. */
    public static Compare value(Span span, ByteString value) {
        return new Compare(span, Target.VALUE, Relation.EQUAL, 0, value);
    }
}
