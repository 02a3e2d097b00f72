package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the results of commands and queries for callers that may run an older version of the application than the
 * leader.
 */
public final class LenientResultDecoder {
    private LenientResultDecoder() {}

    /** Implemented by a codec that wraps another codec, so that the decoder can get at the wrapped one. */
    public interface Delegating {
        Codec<?> current();
    }

    /**
     * Signals that an encoded record has more components than the reader's record type. If the record is not the last
     * value in the input, the extra components can be skipped only with the writer's schema, which gives their types.
     */
    static final class UnknownComponentsException extends NewerValueException {
        private static final long serialVersionUID = 1;

        UnknownComponentsException(String text) {
            super(text);
        }
    }

    public static <R extends @Nullable Object> R decode(Codec<R> codec, byte[] bytes) {
        return codec instanceof Codec.LenientForResults<R> lenient ? lenient.decodeResult(bytes) : codec.decode(bytes);
    }

    /**
     * Decodes a result that may have been written by a newer version of the application.
     *
     * @param written the {@link #shapeOf schema} of the codec that encoded the result. It is used to drop the record
     *     components that {@code codec} does not know. If it is null, the bytes are decoded unchanged
     */
    public static <R extends @Nullable Object> R decode(Codec<R> codec, byte[] bytes, @Nullable CodecSchema written) {
        return decode(codec, written == null ? bytes : UnknownResultFieldStripper.trim(bytes, written, shapeOf(codec)));
    }

    public static CodecSchema shapeOf(Codec<?> codec) {
        return new CodecSchemaBuilder()
                .add("results", codec instanceof Delegating wrapper ? wrapper.current() : codec)
                .build();
    }

    /**
     * Returns whether decoding a result failed because a record had unknown components. In that case, decoding can be
     * retried with the schema of the codec that encoded the result.
     */
    public static boolean needsShape(Throwable failure) {
        return NewerValueException.in(failure) instanceof UnknownComponentsException;
    }
}
