package dev.coracle.internal.requests.local;

import dev.coracle.StopReason;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.internal.state.machine.SnapshotStubGuard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records whether a member has stopped, and why. Thread-safe. */
public final class MemberLifecycle {
    /** The stop reason for an exhausted heap. Preallocated, because allocation may fail when it is needed. */
    private static final StopReason OUT_OF_MEMORY =
            new StopReason(StopReason.Kind.FAILED, MemberFailureMessageBuilder.OUT_OF_MEMORY, null);

    private final Consumer<StopReason> shutDown;

    private final AtomicReference<@Nullable StopReason> stopReason = new AtomicReference<>();
    private final CompletableFuture<StopReason> stopped = new CompletableFuture<>();

    /**
     * The stop reason if a command has thrown an exception, and otherwise null. It is kept to distinguish this kind of
     * failure from others.
     */
    private volatile @Nullable StopReason commandFailure;

    public MemberLifecycle(Consumer<StopReason> shutDown) {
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

    /**
     * Stops the member because the state machine threw an exception while applying a command. Replacing the member's
     * files would not fix such a failure.
     */
    public void failAtCommand(String advice, Throwable thrown) {
        StopReason reason = new StopReason(StopReason.Kind.FAILED, advice, thrown);
        commandFailure = reason;
        stop(reason);
    }

    /**
     * Returns whether the member has stopped with a failure that corrupt files could have caused. Returns false if the
     * member was closed normally, if a command threw an exception, if the state machine is a stub, or if the
     * application produced different effects than the log records.
     */
    public boolean suspectsFiles() {
        StopReason reason = stopReason.get();
        return reason != null
                && reason.kind() == StopReason.Kind.FAILED
                && !reason.equals(commandFailure)
                && !(reason.cause() instanceof SnapshotStubGuard.StubException)
                && !contradictsLog();
    }

    /**
     * Returns whether the member has stopped because its application produced different effects for a command than
     * those recorded in the log.
     */
    public boolean contradictsLog() {
        StopReason reason = stopReason.get();
        return reason != null && reason.cause() instanceof EffectStateHandler.MismatchException;
    }

    public boolean hasStopped() {
        return stopReason.get() != null;
    }

    /** Returns the reason for the shutdown, or null if no shutdown has started. */
    public @Nullable StopReason stopReason() {
        return stopReason.get();
    }

    /**
     * Returns a future that completes when the member's threads have ended and its files are closed. The future is
     * internal and runs no application callbacks.
     */
    public CompletableFuture<StopReason> stopped() {
        return stopped;
    }

    private static StopReason failure(Throwable cause) {
        try {
            return new StopReason(StopReason.Kind.FAILED, MemberFailureMessageBuilder.of(cause), cause);
        } catch (OutOfMemoryError e) {
            return OUT_OF_MEMORY;
        }
    }
}
