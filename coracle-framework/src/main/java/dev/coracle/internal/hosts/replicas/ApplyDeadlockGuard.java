package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.state.RunningCommandTracker;

/** Prevents a state machine's {@code apply} from blocking on a request to any group of the same host. Thread-safe. */
public final class ApplyDeadlockGuard {
    @SuppressWarnings("ThreadLocalUsage") // Not static, because each host guards only its own futures.
    private final ThreadLocal<RunningCommandTracker> lastUsed = new ThreadLocal<>();

    void watch(RunningCommandTracker tracker) {
        tracker.noteIn(lastUsed);
    }

    /** Makes a dispatcher's futures throw if they are awaited inside {@code apply}, and returns the dispatcher. */
    public CallbackDispatcher protect(CallbackDispatcher callbacks) {
        callbacks.forbidWaitsWhen(() -> {
            RunningCommandTracker tracker = lastUsed.get();
            return tracker != null && tracker.isInsideApply();
        });
        return callbacks;
    }
}
