package dev.coracle.entities.internal.local;

import dev.coracle.entities.internal.client.EntityWait;
import dev.coracle.entities.internal.format.ShardResponse;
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
            ShardResponse response = shard.query(spec.read());
            spec.test(response).ifPresent(result::complete);
            if (!now.isBefore(deadline)) {
                result.completeExceptionally(spec.timedOut(response.value().length == 0, null));
            }
        } catch (Throwable e) {
            result.completeExceptionally(e);
        }
    }
}
