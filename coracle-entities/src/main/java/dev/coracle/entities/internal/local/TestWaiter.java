package dev.coracle.entities.internal.local;

import dev.coracle.entities.internal.client.EntityWait;
import dev.coracle.entities.internal.shard.InMemoryShard;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/** A pending {@code EntityRef.await} in a unit test. */
record TestWaiter<S>(InMemoryShard shard, EntityWait<S> spec, Instant deadline, CompletableFuture<S> result) {
    /** Completes the wait if the entity satisfies the condition, or if the deadline has been reached. */
    void check(Instant now) {
        if (result.isDone()) {
            return;
        }
        try {
            spec.test(shard.query(spec.read())).ifPresent(result::complete);
        } catch (Throwable e) {
            result.completeExceptionally(e);
        }
        if (!now.isBefore(deadline)) {
            result.completeExceptionally(spec.timedOut(null));
        }
    }
}
