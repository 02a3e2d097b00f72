package dev.coracle.internal.foundation.records;

import org.jspecify.annotations.Nullable;

/** Reports the {@link RecordCodec}s that the current thread uses while it runs some code. */
public final class RecordCodecScope {
    /** Is notified before a codec encodes or decodes a value. */
    public interface Listener {
        /** The listener of code that need not be observed. */
        Listener NONE = (type, decoded, request) -> {};

        /**
         * May throw, which fails both the codec's call and the whole scope.
         *
         * @param decoded the bytes that the codec decodes, or null if it encodes
         * @param request the encoded command or query that the scope handles, or no bytes
         */
        void onUse(Class<?> type, byte @Nullable [] decoded, byte[] request);
    }

    /** The code that a scope observes. */
    public interface Code<T extends @Nullable Object, E extends Exception> {
        T run() throws E;
    }

    /** The code that a scope observes, if it has no result. */
    public interface Action<E extends Exception> {
        void run() throws E;
    }

    private static final ThreadLocal<@Nullable RecordCodecScope> CURRENT = new ThreadLocal<>();

    private static final byte[] NO_REQUEST = {};

    private final Listener listener;
    private byte[] request = NO_REQUEST;
    private @Nullable RuntimeException refusal;
    private @Nullable RecordCodecScope outer;

    /** Creates a scope that one thread at a time may enter, and that can be entered again after its exit. */
    public RecordCodecScope(Listener listener) {
        this.listener = listener;
    }

    /** Begins the observation of the code that handles an encoded command or query. */
    @SuppressWarnings("ReferenceEquality")
    public void enter(byte[] handled) {
        request = handled;
        outer = CURRENT.get();
        CURRENT.set(listener == Listener.NONE ? null : this);
    }

    /** Ends the observation. If the listener has thrown, so does this method, even if the observed code caught that. */
    public void exit() {
        CURRENT.set(outer);
        request = NO_REQUEST;
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Runs code in a new scope, and returns its result. */
    public static <T extends @Nullable Object, E extends Exception> T call(Listener listener, Code<T, E> code)
            throws E {
        return call(listener, NO_REQUEST, code);
    }

    /** Runs the code that handles an encoded request in a new scope, and returns its result. */
    public static <T extends @Nullable Object, E extends Exception> T call(
            Listener listener, byte[] request, Code<T, E> code) throws E {
        RecordCodecScope scope = new RecordCodecScope(listener);
        scope.enter(request);
        try {
            return code.run();
        } finally {
            scope.exit();
        }
    }

    /** Works like {@link #call}, for code without a result. */
    public static <E extends Exception> void run(Listener listener, Action<E> action) throws E {
        var unused = call(listener, () -> {
            action.run();
            return true;
        });
    }

    static void onUse(Class<?> type, byte @Nullable [] decoded) {
        RecordCodecScope scope = CURRENT.get();
        if (scope != null && type != CodecSchema.class) {
            try {
                scope.listener.onUse(type, decoded, scope.request);
            } catch (RuntimeException e) {
                scope.refusal = e;
                throw e;
            }
        }
    }
}
