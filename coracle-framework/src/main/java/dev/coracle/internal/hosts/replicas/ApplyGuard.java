package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.state.CommandTracker;

/** Keeps the {@code apply} of each of a host's groups from waiting for a request to any of them. Thread-safe. */
public final class ApplyGuard {
    @SuppressWarnings("ThreadLocalUsage") // Each host guards only its own futures.
    private final ThreadLocal<CommandTracker> lastUsed = new ThreadLocal<>();

    void watch(CommandTracker tracker) {
        tracker.noteIn(lastUsed);
    }

    /** Makes a dispatcher's futures refuse to be awaited inside {@code apply}, and returns it. */
    public CallbackDispatcher protect(CallbackDispatcher callbacks) {
        callbacks.forbidWaitsWhen(() -> {
            CommandTracker tracker = lastUsed.get();
            return tracker != null && tracker.isInsideApply();
        });
        return callbacks;
    }
}
