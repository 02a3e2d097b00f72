package dev.coracle.internal.records;

import dev.coracle.Codec;
import org.jspecify.annotations.Nullable;

/** Decodes results for their callers, who may run an earlier version of the application than the leader. */
public final class Results {
    private Results() {}

    /** A codec that has chosen another to do its work. */
    public interface Delegating {
        Codec<?> current();
    }

    /** A record has more components than its type. If more data follows them, only their types tell where they end. */
    static final class UnknownComponentsException extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        UnknownComponentsException(String text) {
            super(text);
        }
    }

    public static <R extends @Nullable Object> R decode(Codec<R> codec, byte[] bytes) {
        return codec instanceof Codec.LenientForResults<R> lenient ? lenient.decodeResult(bytes) : codec.decode(bytes);
    }

    /** The same with the {@link #shapeOf shape} of the codec that wrote the bytes, if it is known */
    public static <R extends @Nullable Object> R decode(Codec<R> codec, byte[] bytes, @Nullable Shape written) {
        return decode(codec, written == null ? bytes : ResultTrimmer.trim(bytes, written, shapeOf(codec)));
    }

    public static Shape shapeOf(Codec<?> codec) {
        return new ShapeBuilder()
                .add("results", codec instanceof Delegating wrapper ? wrapper.current() : codec)
                .build();
    }

    /** Whether the writer's shape would help with a result that could not be decoded. */
    public static boolean needsShape(Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth <= 2 * ValueWriter.MAX_DEPTH; depth++) {
            if (cause instanceof UnknownComponentsException) {
                return true;
            }
            cause = cause.getClass() == IllegalArgumentException.class ? cause.getCause() : null;
        }
        return false;
    }
}
