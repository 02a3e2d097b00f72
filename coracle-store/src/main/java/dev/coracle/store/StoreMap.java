package dev.coracle.store;

import dev.coracle.RaftException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A replicated map with text keys. All methods are linearizable, and each request blocks for up to the request timeout. They throw {@link
 * StoreException} if the store refuses, and {@link RaftException} if the cluster fails; its certainty says whether a change may
 * have been made. No change is ever made twice. A method that sets a value without a TTL makes the entry permanent.
 *
 * <p>The methods that return a future do not block, and the future fails as they would. Calls that are pending at the same time
 * take effect in any order, and cancelling a future does not take a change back. Callbacks may block, as with {@link Keys}. Values
 * are decoded on the threads of callbacks, so a callback should call {@link #get} and not wait for {@link #getAsync}. In other
 * implementations than Coracle's, these methods by default run the blocking ones on the calling thread.
 *
 * @param <V> the values, which are never null
 */
public interface StoreMap<V> {
    /**
     * Follows a map. Its methods are called one at a time.
     *
     * @param <V> the values
     */
    interface Listener<V> {
        /** The whole content: first, and again if the listener has fallen behind the history. It replaces all before. */
        void onContent(Map<String, V> content);

        /** A key has got a value, or was removed if that is empty. */
        void onChange(String key, Optional<V> value);
    }

    /** The value of a key. */
    Optional<V> get(String key);

    /** Sets a key. */
    void put(String key, V value);

    /** Sets a key that is removed after a time, and never earlier. */
    void put(String key, V value, Duration ttl);

    /** Sets a key unless it has a value, and tells whether it did. */
    boolean putIfAbsent(String key, V value);

    /** The same for a key that is removed after a time. */
    boolean putIfAbsent(String key, V value, Duration ttl);

    /** Sets a key if its value equals {@code expected}, and tells whether it did. It may block as long as {@link #compute}. */
    boolean replace(String key, V expected, V value);

    /**
     * Replaces a key's value, or its absence, by what a function makes of it, and returns that. The function runs on the
     * calling thread, and again if the key has changed meanwhile. No try begins after the request timeout. Each is a read and a
     * write with a whole timeout of their own, so the call may block for three timeouts.
     */
    Optional<V> compute(String key, UnaryOperator<Optional<V>> function);

    /** Removes a key, and tells whether it had a value. */
    boolean remove(String key);

    /** The number of keys. */
    long size();

    /** A copy of the content at one moment, in the order of the keys' UTF-8 bytes. */
    Map<String, V> toMap();

    /** Tells a listener the content, and then every change, in order. */
    Watch watch(Listener<V> listener);

    /** Like {@link #get}, with a future. */
    default CompletableFuture<Optional<V>> getAsync(String key) {
        return CompletableFuture.completedFuture(this).thenApply(self -> get(key));
    }

    /** Like {@link #put(String, Object)}, with a future. */
    default CompletableFuture<Void> putAsync(String key, V value) {
        return CompletableFuture.completedFuture(this).thenRun(() -> put(key, value));
    }

    /** Like {@link #put(String, Object, Duration)}, with a future. */
    default CompletableFuture<Void> putAsync(String key, V value, Duration ttl) {
        return CompletableFuture.completedFuture(this).thenRun(() -> put(key, value, ttl));
    }

    /** Like {@link #putIfAbsent(String, Object)}, with a future. */
    default CompletableFuture<Boolean> putIfAbsentAsync(String key, V value) {
        return CompletableFuture.completedFuture(this).thenApply(self -> putIfAbsent(key, value));
    }

    /** Like {@link #putIfAbsent(String, Object, Duration)}, with a future. */
    default CompletableFuture<Boolean> putIfAbsentAsync(String key, V value, Duration ttl) {
        return CompletableFuture.completedFuture(this).thenApply(self -> putIfAbsent(key, value, ttl));
    }

    /** Like {@link #replace}, with a future. */
    default CompletableFuture<Boolean> replaceAsync(String key, V expected, V value) {
        return CompletableFuture.completedFuture(this).thenApply(self -> replace(key, expected, value));
    }

    /** Like {@link #compute}, with a future. The function runs where callbacks do. */
    default CompletableFuture<Optional<V>> computeAsync(String key, UnaryOperator<Optional<V>> function) {
        return CompletableFuture.completedFuture(this).thenApply(self -> compute(key, function));
    }

    /** Like {@link #remove}, with a future. */
    default CompletableFuture<Boolean> removeAsync(String key) {
        return CompletableFuture.completedFuture(this).thenApply(self -> remove(key));
    }

    /** Like {@link #size}, with a future. */
    default CompletableFuture<Long> sizeAsync() {
        return CompletableFuture.completedFuture(this).thenApply(self -> size());
    }

    /** Like {@link #toMap}, with a future. */
    default CompletableFuture<Map<String, V>> toMapAsync() {
        return CompletableFuture.completedFuture(this).thenApply(self -> toMap());
    }
}
