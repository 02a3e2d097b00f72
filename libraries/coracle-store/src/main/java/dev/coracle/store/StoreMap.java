package dev.coracle.store;

import dev.coracle.Consistency;
import dev.coracle.RaftException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A distributed map with string keys. Operations are linearizable by default, and a change is never applied twice. Setting a
 * value without a TTL makes the entry permanent.
 *
 * <p>The synchronous methods block for up to the request timeout per request. They throw {@link StoreException} if the
 * store rejects the request, and {@link RaftException} if the cluster is unavailable. In the latter case,
 * {@link RaftException#certainty} tells whether the change may have been applied.
 *
 * <p>The asynchronous methods do not block, and their futures fail with the same exceptions. Concurrent calls take
 * effect in any order, and canceling a future does not undo a change. The default implementations, which Coracle's maps
 * override, call the synchronous methods on the calling thread.
 *
 * <p>Callbacks on the futures are allowed to block, as described for {@link Keys}. However, a callback should call
 * {@link #get} rather than wait for {@link #getAsync}, because {@code getAsync} needs another callback thread to decode
 * the value.
 *
 * @param <V> the type of the values, which are never null
 */
public interface StoreMap<V> {
    /**
     * Receives the contents of a map and all later changes; see {@link StoreMap#watch}. The methods are never called
     * concurrently.
     *
     * @param <V> the type of the values
     */
    interface Listener<V> {
        /**
         * Called with the map's full contents when the watch starts, and again if the listener has fallen too far
         * behind to receive individual changes. The contents replace everything received earlier.
         */
        void onContent(Map<String, V> content);

        /**
         * Called when a key has been set or removed.
         *
         * @param value the new value, or an empty optional if the key was removed
         */
        void onChange(String key, Optional<V> value);
    }

    /**
     * Returns a view of this map that may be used although its {@link dev.coracle.Codec#records records} differ
     * incompatibly from those with which the map was written, as after a field was renamed. Without this, such reads
     * and writes throw a {@link StoreException}. <b>This converts no data.</b> The view's first write records its
     * schema, and a rename is then accepted by all processes, in both directions.
     *
     * @param shapeId the ID from the error message, or several IDs separated by commas
     * @throws IllegalArgumentException if the value is not such an ID
     */
    default StoreMap<V> acceptCodecShape(String shapeId) {
        return this;
    }

    /**
     * Returns a view of this map whose {@link #get}, {@link #size} and {@link #toMap}, and their asynchronous forms, have
     * the given consistency. All other methods, including {@link #replace} and {@link #compute}, stay linearizable.
     *
     * @see Keys#withConsistency
     */
    default StoreMap<V> withConsistency(Consistency consistency) {
        Objects.requireNonNull(consistency, "consistency");
        return this;
    }

    /** Returns the value for the given key, or an empty optional if the key is absent. */
    Optional<V> get(String key);

    /** Sets the value for the given key, and removes any TTL that the entry had. */
    void put(String key, V value);

    /** Sets the value for the given key. The entry expires after the given time to live, and never earlier. */
    void put(String key, V value, Duration ttl);

    /**
     * Sets the value for the given key only if the key is absent.
     *
     * @return true if the value was set
     */
    boolean putIfAbsent(String key, V value);

    /**
     * Sets the value for the given key only if the key is absent. The new entry expires after the given time to live.
     *
     * @return true if the value was set
     */
    boolean putIfAbsent(String key, V value, Duration ttl);

    /**
     * Atomically sets the value for the given key if its current value equals {@code expected}. This method may block
     * as long as {@link #compute}.
     *
     * @return true if the value was replaced
     */
    boolean replace(String key, V expected, V value);

    /**
     * Atomically updates the value for the given key with a function. An empty optional stands for an absent key, both
     * as the function's argument and as its result. The function runs on the calling thread, and runs again if the key
     * was changed concurrently.
     *
     * <p>No new attempt starts after the request timeout. Each attempt is a read and a write with their own timeouts,
     * so this method may block for up to three request timeouts.
     *
     * @return the new value, or an empty optional if the key is now absent
     */
    Optional<V> compute(String key, UnaryOperator<Optional<V>> function);

    /**
     * Removes the entry for the given key.
     *
     * @return true if the key was present
     */
    boolean remove(String key);

    /** Returns the number of entries in this map. */
    long size();

    /** Returns a point-in-time copy of this map, ordered by the UTF-8 bytes of the keys. */
    Map<String, V> toMap();

    /**
     * Registers a listener that receives this map's current contents, and then every change in order.
     *
     * @return the subscription; close it to stop listening
     */
    Watch watch(Listener<V> listener);

    /**
     * Reads the value for the given key without blocking.
     *
     * @return a future that completes with the value, or with an empty optional if the key is absent
     */
    default CompletableFuture<Optional<V>> getAsync(String key) {
        return CompletableFuture.completedFuture(this).thenApply(self -> get(key));
    }

    /**
     * Sets the value for the given key without blocking, like {@link #put(String, Object)}.
     *
     * @return a future that completes when the value has been set
     */
    default CompletableFuture<Void> putAsync(String key, V value) {
        return CompletableFuture.completedFuture(this).thenRun(() -> put(key, value));
    }

    /**
     * Sets the value for the given key without blocking. The entry expires after the given time to live.
     *
     * @return a future that completes when the value has been set
     */
    default CompletableFuture<Void> putAsync(String key, V value, Duration ttl) {
        return CompletableFuture.completedFuture(this).thenRun(() -> put(key, value, ttl));
    }

    /**
     * Sets the value for the given key without blocking, but only if the key is absent.
     *
     * @return a future that completes with true if the value was set
     */
    default CompletableFuture<Boolean> putIfAbsentAsync(String key, V value) {
        return CompletableFuture.completedFuture(this).thenApply(self -> putIfAbsent(key, value));
    }

    /**
     * Sets the value for the given key without blocking, but only if the key is absent. The new entry expires after the
     * given time to live.
     *
     * @return a future that completes with true if the value was set
     */
    default CompletableFuture<Boolean> putIfAbsentAsync(String key, V value, Duration ttl) {
        return CompletableFuture.completedFuture(this).thenApply(self -> putIfAbsent(key, value, ttl));
    }

    /**
     * Sets the value for the given key without blocking, but only if its current value equals {@code expected}.
     *
     * @return a future that completes with true if the value was replaced
     */
    default CompletableFuture<Boolean> replaceAsync(String key, V expected, V value) {
        return CompletableFuture.completedFuture(this).thenApply(self -> replace(key, expected, value));
    }

    /**
     * Atomically updates the value for the given key like {@link #compute}, but without blocking. The function runs on
     * a callback thread.
     *
     * @return a future that completes with the new value, or with an empty optional if the key is now absent
     */
    default CompletableFuture<Optional<V>> computeAsync(String key, UnaryOperator<Optional<V>> function) {
        return CompletableFuture.completedFuture(this).thenApply(self -> compute(key, function));
    }

    /**
     * Removes the entry for the given key without blocking.
     *
     * @return a future that completes with true if the key was present
     */
    default CompletableFuture<Boolean> removeAsync(String key) {
        return CompletableFuture.completedFuture(this).thenApply(self -> remove(key));
    }

    /**
     * Counts the entries in this map without blocking.
     *
     * @return a future that completes with the number of entries
     */
    default CompletableFuture<Long> sizeAsync() {
        return CompletableFuture.completedFuture(this).thenApply(self -> size());
    }

    /**
     * Copies this map without blocking, like {@link #toMap}.
     *
     * @return a future that completes with a point-in-time copy of the map
     */
    default CompletableFuture<Map<String, V>> toMapAsync() {
        return CompletableFuture.completedFuture(this).thenApply(self -> toMap());
    }
}
