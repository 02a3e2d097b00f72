package dev.coracle.internal.foundation.settings;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** Whether a process's application is running, rather than starting or stopping. All its groups share it. Thread-safe. */
public final class ApplicationState {
    public interface Listener {
        /** Returns a future that completes when the listener has reacted to the current state. */
        CompletableFuture<?> onApplicationState();
    }

    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private volatile boolean running;
    private volatile boolean reported;
    private volatile boolean closing;

    public ApplicationState(boolean running) {
        this.running = running;
        reported = !running;
    }

    public boolean isRunning() {
        return running && !closing;
    }

    /** Returns whether the application has ever reported that it is starting or stopping. */
    public boolean isReported() {
        return reported;
    }

    /** Sets the state, and returns a future that completes when all listeners have reacted. */
    public CompletableFuture<?> setRunning(boolean value) {
        if (!value) {
            reported = true;
        }
        running = value;
        return CompletableFuture.allOf(
                listeners.stream().map(Listener::onApplicationState).toArray(CompletableFuture<?>[]::new));
    }

    /** Keeps leaderships from returning to a closing process. The caller hands them over, so no listener is notified. */
    public void markClosing() {
        closing = true;
    }

    public void addListener(Listener listener) {
        listeners.add(listener);
    }

    public void removeListener(Listener listener) {
        listeners.remove(listener);
    }
}
