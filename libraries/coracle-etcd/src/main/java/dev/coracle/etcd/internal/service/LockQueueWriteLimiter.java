package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of concurrent writes that add waiters to, or remove them from, the queues of locks and elections.
 * Without this limit, many waiters that arrive or leave together would exhaust the member's limit on pending requests.
 * Writes for different locks are started round-robin, so that a contended lock does not delay the others. Thread-safe.
 */
final class LockQueueWriteLimiter {
    private static final int MAX_UNDER_WAY = 256;

    /**
     * The writes that have not started yet, by lock or election name. Completing a future starts its write. A name is
     * removed when its deque becomes empty. This field and {@link #underWay} are guarded by this.
     */
    private final Map<ByteString, Deque<CompletableFuture<Boolean>>> waiting = new LinkedHashMap<>();

    private int underWay;

    /**
     * Counts the calls of {@link #startWaiting} that have not been processed yet. Only the call that raises the count
     * from 0 starts writes, and it loops on behalf of the other calls. This prevents recursion.
     */
    private final AtomicInteger rounds = new AtomicInteger();

    <T> CompletableFuture<T> run(ByteString name, Supplier<CompletableFuture<T>> write) {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        CompletableFuture<T> outcome = turn.thenCompose(unused -> write.get()).whenComplete((value, failure) -> {
            synchronized (this) {
                underWay--;
            }
            startWaiting();
        });
        synchronized (this) {
            waiting.computeIfAbsent(name, unused -> new ArrayDeque<>(1)).addLast(turn);
        }
        startWaiting();
        return outcome;
    }

    private void startWaiting() {
        if (rounds.getAndIncrement() != 0) {
            return;
        }
        try {
            do {
                for (CompletableFuture<Boolean> turn = next(); turn != null; turn = next()) {
                    turn.complete(true);
                }
            } while (rounds.decrementAndGet() != 0);
        } catch (Error e) {
            rounds.set(0);
            throw e;
        }
    }

    private synchronized @Nullable CompletableFuture<Boolean> next() {
        if (underWay == MAX_UNDER_WAY || waiting.isEmpty()) {
            return null;
        }
        ByteString name = waiting.keySet().iterator().next();
        Deque<CompletableFuture<Boolean>> turns = Objects.requireNonNull(waiting.remove(name));
        if (turns.size() > 1) {
            waiting.put(name, turns);
        }
        underWay++;
        return turns.removeFirst();
    }
}
