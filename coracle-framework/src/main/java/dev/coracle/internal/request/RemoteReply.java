package dev.coracle.internal.request;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of a call to another process. A reply can arrive before the sender has asked for it, and would then be
 * decoded on the sender's thread. The application's codec could block its own {@code propose} there, or a timer.
 */
public abstract class RemoteReply implements BiConsumer<byte @Nullable [], @Nullable Throwable> {
    private final Executor elsewhere;

    /** The thread that is still asking. It only matters to that thread, which writes it itself. */
    private @Nullable Thread sender;

    /** @param elsewhere passes on a reply that has arrived before {@link #expect} */
    protected RemoteReply(Executor elsewhere) {
        this.elsewhere = elsewhere;
    }

    protected abstract void onReply(byte[] reply);

    protected abstract void onError(Throwable error);

    /** Receives the outcome of a call when it is known. Called once. */
    public final void expect(CompletableFuture<byte[]> call) {
        sender = Thread.currentThread();
        var unused = call.whenComplete(this);
        sender = null;
    }

    @Override
    @SuppressWarnings("NullAway") // As with any future, the reply is null only beside an error.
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
