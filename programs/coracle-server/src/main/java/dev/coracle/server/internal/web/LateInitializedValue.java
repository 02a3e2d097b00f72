package dev.coracle.server.internal.web;

import io.javalin.http.HttpResponseException;
import org.jspecify.annotations.Nullable;

/**
 * Holds a value that becomes available only after the member has started. This is needed because the web server starts
 * first, and may receive requests earlier.
 */
public final class LateInitializedValue<T> {
    private volatile @Nullable T value;

    public void set(T started) {
        value = started;
    }

    boolean isSet() {
        return value != null;
    }

    /**
     * Returns the value. If the member has not started yet, throws an exception that fails the current HTTP request
     * with status 503.
     */
    public T get() {
        T started = value;
        if (started == null) {
            throw new HttpResponseException(503, "this member is still starting; ask again in a moment");
        }
        return started;
    }
}
