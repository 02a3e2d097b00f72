package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a caller gets.
 *
 * @param shape the leader's shape of the value, if the caller has another
 */
public record Answer(byte[] value, @Nullable Problem problem, byte @Nullable [] shape) {
    public static final Codec<Answer> CODEC = Codec.records(Answer.class);
    public static final Answer EMPTY = new Answer(new byte[0], null, null);

    public Answer {
        Objects.requireNonNull(value, "value");
    }

    public static Answer of(Problem problem) {
        return new Answer(EMPTY.value, problem, null);
    }

    /** The value, or the problem as a {@code RaftException}. */
    public byte[] orThrow() {
        if (problem != null) {
            throw problem.exception();
        }
        return value;
    }

    public long bytes() {
        return (long) value.length + (shape == null ? 0 : shape.length);
    }
}
