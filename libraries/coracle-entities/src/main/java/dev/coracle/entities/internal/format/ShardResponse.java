package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A shard's response to a request: an encoded value, or the reason for a failure.
 *
 * @param shape the schema with which the leader encoded the value, if it differs from the caller's schema; otherwise
 *     null
 */
public record ShardResponse(byte[] value, @Nullable RequestFailureReason problem, byte @Nullable [] shape) {
    public static final Codec<ShardResponse> CODEC = Codec.records(ShardResponse.class);
    public static final ShardResponse EMPTY = new ShardResponse(new byte[0], null, null);

    public ShardResponse {
        Objects.requireNonNull(value, "value");
    }

    public static ShardResponse ofValue(byte[] value) {
        return new ShardResponse(value, null, null);
    }

    public static ShardResponse of(RequestFailureReason problem) {
        return new ShardResponse(EMPTY.value, problem, null);
    }

    /** Returns the encoded value, or throws a {@code RaftException} if the request failed. */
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
