package dev.coracle.internal.management.client;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.records.LenientResultDecoder;
import org.jspecify.annotations.Nullable;

/**
 * A client-side codec for results. If the members report that they encode results with {@link Codec#nullable}, this
 * codec removes the prefix byte that {@code nullable} adds. It then decodes the result with the application's codec.
 */
public final class NullableResultCodec<R extends @Nullable Object>
        implements Codec.LenientForResults<R>, LenientResultDecoder.Delegating {
    private final Codec<R> plain;
    private final Codec<R> wrapped;
    private final ClientClusterMembershipTracker cluster;

    // Null results are allowed: the type R is nullable whenever the state machine can return null.
    @SuppressWarnings("NullAway")
    private NullableResultCodec(Codec<R> plain, ClientClusterMembershipTracker cluster) {
        this.plain = plain;
        this.wrapped = Codec.nullable(plain);
        this.cluster = cluster;
    }

    /**
     * Adapts a result codec so that it can also decode results that the members encoded with {@link Codec#nullable}. A
     * codec that is not a {@code Codec.Plain} is returned unchanged, because it may handle that encoding itself.
     */
    public static <R extends @Nullable Object> Codec<R> around(
            Codec<R> results, ClientClusterMembershipTracker cluster) {
        return results instanceof Codec.Plain ? new NullableResultCodec<>(results, cluster) : results;
    }

    @Override
    public byte[] encode(R value) {
        return current().encode(value);
    }

    @Override
    public R decode(byte[] bytes) {
        return current().decode(bytes);
    }

    @Override
    public R decodeResult(byte[] bytes) {
        return LenientResultDecoder.decode(current(), bytes);
    }

    @Override
    public Codec<R> current() {
        return cluster.wrapsResults() ? wrapped : plain;
    }
}
