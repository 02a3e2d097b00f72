package dev.coracle.internal.requests.retry;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the response or error of a call to another process, and ensures that the response is never decoded on the
 * thread that sent the call. Without this class, that would happen whenever the response arrived before the handler was
 * registered. A slow application codec could then block a {@code propose} call or a timer.
 */
public abstract class RemoteResponseHandler implements BiConsumer<byte @Nullable [], @Nullable Throwable> {
    private final Executor elsewhere;

    /**
     * The thread that is currently registering this handler, or null. The field needs no synchronization, because it is
     * only compared with the current thread, and a stale value never equals a thread that did not write it.
     */
    private @Nullable Thread sender;

    /**
     * Creates a handler for one call.
     *
     * @param elsewhere runs {@code onReply} if the response has already arrived when {@link #expect} is called, so that
     *     it does not run on the calling thread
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
    @SuppressWarnings("NullAway") // "reply" is non-null whenever "error" is null.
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
