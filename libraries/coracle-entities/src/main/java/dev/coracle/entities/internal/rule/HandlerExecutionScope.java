package dev.coracle.entities.internal.rule;

import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.rows.RowSource;
import java.io.UncheckedIOException;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The context of one execution of a command or query, through which it reads rows. It remembers failed reads, so that
 * the application cannot catch the exception and continue as if the row were missing.
 */
public final class HandlerExecutionScope implements RowSource {
    private static final ThreadLocal<@Nullable HandlerExecutionScope> CURRENT = new ThreadLocal<>();

    private final RowSource rows;
    private @Nullable RequestFailureReason problem;
    private @Nullable UncheckedIOException storageFailure;
    private @Nullable Class<?> awaitedService;

    HandlerExecutionScope(RowSource rows) {
        this.rows = rows;
    }

    /**
     * Throws an exception if the current thread is running a command or query, which must not send requests to
     * entities. Such a request would take effect even if the command were rolled back, and waiting for it would block
     * the shard.
     */
    public static void refuseRequestInside() {
        if (CURRENT.get() != null) {
            throw new IllegalStateException(
                    "a command or query must not make a request or wait for one; use Entity.send, or make the request after it has completed");
        }
    }

    void enter() {
        CURRENT.set(this);
    }

    /**
     * Ends the execution of the command or query. Returns the first problem that was recorded during the execution, or
     * null if there was none. If reading from storage failed, rethrows that failure instead.
     */
    @Nullable
    RequestFailureReason leave() {
        CURRENT.set(null);
        // Clear the interrupt flag, so that one command cannot affect the next.
        Thread.interrupted();
        if (storageFailure != null) {
            throw storageFailure;
        }
        return problem;
    }

    void requireInside() {
        if (!equals(CURRENT.get())) {
            throw new IllegalStateException("an entity and its tables may be used only during run, and on its thread");
        }
    }

    /** Fails the execution because a service is not ready, and returns an exception to throw in order to end it. */
    RuntimeException awaitService(Class<?> type) {
        awaitedService = type;
        return fail(
                RequestFailureReason.Kind.UNDECODABLE,
                "the leader has not finished creating the service " + type.getName() + ", or has shut it down");
    }

    /**
     * Returns the type of a service that the handler requested before it was ready, or null if there is none. The
     * handler must be run again once that service is ready.
     */
    public @Nullable Class<?> awaitedService() {
        return awaitedService;
    }

    /** Marks the execution as failed, and returns an exception to throw in order to end it. */
    RuntimeException fail(RequestFailureReason.Kind kind, String text) {
        if (problem == null) {
            problem = RequestFailureReason.of(kind, text);
        }
        return new IllegalStateException(text);
    }

    /**
     * Decodes a value. If decoding fails, fails the current command or query.
     *
     * @param role what to call the value in the error message
     * @param onFailure receives a description of the decoding error
     */
    Object decode(Supplier<Object> decoder, String role, String entity, Consumer<String> onFailure) {
        try {
            return decoder.get();
        } catch (IllegalArgumentException e) {
            String subject = "the leader cannot decode the " + role + " for " + EntityStringValidator.quoted(entity);
            onFailure.accept(subject + ": "
                    + EntityStringValidator.shortened(
                            String.valueOf(e.getMessage()), EntityStringValidator.MAX_REASON_CHARS));
            throw fail(
                    RequestFailureReason.Kind.UNDECODABLE,
                    subject + ". Nothing is changed; try again when all hosts run a version that can: "
                            + e.getMessage());
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        try {
            return rows.get(key);
        } catch (UncheckedIOException e) {
            storageFailure = e;
            throw e;
        }
    }

    @Override
    public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
        try {
            rows.scan(from, end, descending, visitor);
        } catch (UncheckedIOException e) {
            storageFailure = e;
            throw e;
        }
    }
}
