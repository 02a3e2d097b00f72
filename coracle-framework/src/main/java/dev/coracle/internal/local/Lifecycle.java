package dev.coracle.internal.local;

import dev.coracle.StopReason;
import dev.coracle.internal.state.EffectHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records whether a member has stopped, and why. Thread-safe. */
public final class Lifecycle {
    /** Preallocated, because allocation may fail when it is needed. */
    private static final StopReason OUT_OF_MEMORY =
            new StopReason(StopReason.Kind.FAILED, FailureAdvice.OUT_OF_MEMORY, null);

    private final Consumer<StopReason> shutDown;

    private final AtomicReference<@Nullable StopReason> stopReason = new AtomicReference<>();
    private final CompletableFuture<StopReason> stopped = new CompletableFuture<>();

    /** Null unless a command has thrown. Set before it can become the reason for the stop. */
    private volatile @Nullable StopReason commandFailure;

    public Lifecycle(Consumer<StopReason> shutDown) {
        this.shutDown = shutDown;
    }

    /** Starts the shutdown. Only the first call has an effect. */
    public void stop(StopReason reason) {
        if (stopReason.compareAndSet(null, reason)) {
            shutDown.accept(reason);
        }
    }

    public void fail(Throwable cause) {
        stop(failure(cause));
    }

    /** Stops because the state machine has thrown at a command, which it would also do with other files. */
    public void failAtCommand(String advice, Throwable thrown) {
        StopReason reason = new StopReason(StopReason.Kind.FAILED, advice, thrown);
        commandFailure = reason;
        stop(reason);
    }

    /** Whether the member has stopped for a reason that may lie in its files: it was not closed, and no command threw. */
    public boolean suspectsFiles() {
        StopReason reason = stopReason.get();
        return reason != null
                && reason.kind() == StopReason.Kind.FAILED
                && !reason.equals(commandFailure)
                && !contradictsLog();
    }

    /** Whether the member has stopped because its application gives commands other effects than the log has. */
    public boolean contradictsLog() {
        StopReason reason = stopReason.get();
        return reason != null && reason.cause() instanceof EffectHandler.MismatchException;
    }

    public boolean hasStopped() {
        return stopReason.get() != null;
    }

    /** The reason for the shutdown, or null if none has started. */
    public @Nullable StopReason stopReason() {
        return stopReason.get();
    }

    /** Completes when the member's threads have ended and its files are closed. Runs no application callbacks. */
    public CompletableFuture<StopReason> stopped() {
        return stopped;
    }

    private static StopReason failure(Throwable cause) {
        try {
            return new StopReason(StopReason.Kind.FAILED, FailureAdvice.of(cause), cause);
        } catch (OutOfMemoryError e) {
            return OUT_OF_MEMORY;
        }
    }
}
