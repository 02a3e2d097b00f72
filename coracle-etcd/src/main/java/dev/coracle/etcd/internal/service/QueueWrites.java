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
 * Paces the writes with which waiters join and leave queues. A crowd that comes or goes at once would otherwise use up the
 * member's limit on pending requests. The queues take turns, so a crowd at one lock delays no other. Thread-safe.
 */
final class QueueWrites {
    private static final int MAX_UNDER_WAY = 256;

    /**
     * What starts each write, by the name of its queue; no deque is empty. There is at most one for each call, and for each key
     * of a call that was given up. Guarded by this, like {@link #underWay}.
     */
    private final Map<ByteString, Deque<CompletableFuture<Boolean>>> waiting = new LinkedHashMap<>();

    private int underWay;

    /** How often {@link #startWaiting} is due. Only the caller that raises it from 0 works, so that it does not recurse. */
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
