package dev.coracle.internal.request;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the response or error of a call to another process, and ensures that a response is never decoded on the
 * sending thread. That could otherwise happen if the response arrives before the handler is registered, and a slow
 * application codec would then block a {@code propose} call or a timer.
 */
public abstract class RemoteResponseHandler implements BiConsumer<byte @Nullable [], @Nullable Throwable> {
    private final Executor elsewhere;

    /**
     * The thread that is currently registering this handler, or null. Needs no synchronization, because only the thread
     * that wrote the field can find itself in it.
     */
    private @Nullable Thread sender;

    /**
     * Creates a handler for one call.
     *
     * @param elsewhere the executor that handles a response that arrived before {@link #expect} was called
     */
    protected RemoteResponseHandler(Executor elsewhere) {
        this.elsewhere = elsewhere;
    }

    protected abstract void onReply(byte[] reply);

    protected abstract void onError(Throwable error);

    /** Registers this handler for the outcome of a call. Must be called only once. */
    public final void expect(CompletableFuture<byte[]> call) {
        sender = Thread.currentThread();
        var unused = call.whenComplete(this);
        sender = null;
    }

    @Override
    @SuppressWarnings("NullAway") // As with any future, the response is null only if there is an error.
    public final void accept(byte @Nullable [] reply, @Nullable Throwable error) {
        if (error != null) {
            onError(error);
        } else if (Thread.currentThread().equals(sender)) {
            elsewhere.execute(() -> onReply(reply));
        } else {
            onReply(reply);
        }
    }
}
