package dev.coracle.internal.local;

import dev.coracle.StopReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Whether a member has stopped, and why. Any thread may call. */
public final class Lifecycle {
    /** Allocated in advance, for the moment when nothing can be. */
    private static final StopReason OUT_OF_MEMORY =
            new StopReason(StopReason.Kind.FAILED, FailureAdvice.OUT_OF_MEMORY, null);

    private final Consumer<StopReason> shutDown;

    private final AtomicReference<@Nullable StopReason> reason = new AtomicReference<>();
    private final CompletableFuture<StopReason> stopped = new CompletableFuture<>();

    public Lifecycle(Consumer<StopReason> shutDown) {
        this.shutDown = shutDown;
    }

    /** Begins to stop the member. Only the first reason counts. */
    public void stop(StopReason why) {
        if (reason.compareAndSet(null, why)) {
            shutDown.accept(why);
        }
    }

    public void fail(Throwable cause) {
        stop(failure(cause));
    }

    public boolean hasStopped() {
        return reason.get() != null;
    }

    /** Why the node has stopped, or stops; null as long as it does not. */
    public @Nullable StopReason stopReason() {
        return reason.get();
    }

    /** Completes when the member's threads have ended and its files are closed. Has no callbacks of the application. */
    public CompletableFuture<StopReason> stopped() {
        return stopped;
    }

    /** The reason of a node that something has failed. */
    private static StopReason failure(Throwable cause) {
        try {
            return new StopReason(StopReason.Kind.FAILED, FailureAdvice.of(cause), cause);
        } catch (OutOfMemoryError e) {
            return OUT_OF_MEMORY;
        }
    }
}
