package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.state.machine.RunningCommandTracker;

/** Prevents a state machine's {@code apply} from blocking on a request to any group of the same host. Thread-safe. */
public final class ApplyDeadlockGuard {
    // The thread-local variable is not static, because each host in a JVM needs its own.
    @SuppressWarnings("ThreadLocalUsage")
    private final ThreadLocal<RunningCommandTracker> lastUsed = new ThreadLocal<>();

    void watch(RunningCommandTracker tracker) {
        tracker.noteIn(lastUsed);
    }

    /**
     * Configures a dispatcher so that blocking on one of its futures from inside a state machine's {@code apply} method
     * throws an exception. Returns the same dispatcher.
     */
    public CallbackDispatcher protect(CallbackDispatcher callbacks) {
        callbacks.forbidWaitsWhen(() -> {
            RunningCommandTracker tracker = lastUsed.get();
            return tracker != null && tracker.isInsideApply();
        });
        return callbacks;
    }
}
