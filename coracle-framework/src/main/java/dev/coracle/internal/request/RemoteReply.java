package dev.coracle.internal.request;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes on the outcome of a call to another process. A reply can arrive before the sender has asked for it, and would then be
 * decoded on the sender's thread. The application's codec could block its own {@code propose} there, or a timer.
 */
public final class RemoteReply implements BiConsumer<byte @Nullable [], @Nullable Throwable> {
    private final Executor elsewhere;
    private final BiConsumer<byte[], @Nullable Throwable> receiver;

    /** The thread that is still asking. It only matters to that thread, which writes it itself. */
    private @Nullable Thread sender = Thread.currentThread();

    private RemoteReply(Executor elsewhere, BiConsumer<byte[], @Nullable Throwable> receiver) {
        this.elsewhere = elsewhere;
        this.receiver = receiver;
    }

    /** Like {@code whenComplete}, but a reply that is there already is passed on by {@code elsewhere}. */
    public static void whenComplete(
            CompletableFuture<byte[]> call, Executor elsewhere, BiConsumer<byte[], @Nullable Throwable> receiver) {
        RemoteReply remote = new RemoteReply(elsewhere, receiver);
        var unused = call.whenComplete(remote);
        remote.sender = null;
    }

    @Override
    @SuppressWarnings("NullAway") // As with any future, the reply is null only beside an error.
    public void accept(byte @Nullable [] reply, @Nullable Throwable error) {
        if (error == null && Thread.currentThread().equals(sender)) {
            elsewhere.execute(() -> receiver.accept(reply, null));
        } else {
            receiver.accept(reply, error);
        }
    }
}
