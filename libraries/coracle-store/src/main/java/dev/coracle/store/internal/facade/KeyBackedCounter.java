package dev.coracle.store.internal.facade;

import com.google.protobuf.ByteString;
import dev.coracle.store.Counter;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.model.CounterValueParser;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.util.concurrent.CompletableFuture;

/** Implements {@link Counter} as a single key of the store. */
final class KeyBackedCounter implements Counter {
    private final ByteString key;
    private final Keys keys;
    private final StoreCallbackScheduler scheduler;

    KeyBackedCounter(String name, Keys keys, StoreCallbackScheduler scheduler) {
        this.keys = keys;
        this.scheduler = scheduler;
        key = LockAndMapKeyNaming.utf8("name", "counter:" + LockAndMapKeyNaming.escape(name));
    }

    @Override
    public long add(long delta) {
        return scheduler.join(sum(delta));
    }

    @Override
    public CompletableFuture<Long> addAsync(long delta) {
        return scheduler.forApplication(sum(delta));
    }

    private CompletableFuture<Long> sum(long delta) {
        return scheduler.map(
                keys.txn(Op.all(new Op.Add(key, delta))),
                result -> ((Result.Add) result.results().get(0)).value());
    }

    @Override
    public long get() {
        return valueOf(scheduler.join(keys.get(Op.get(Span.of(key)))));
    }

    @Override
    public CompletableFuture<Long> getAsync() {
        return new AsyncStoreCall<Long>(scheduler).endWith(keys.get(Op.get(Span.of(key))), KeyBackedCounter::valueOf);
    }

    private static long valueOf(Result.Get found) {
        return found.first().map(CounterValueParser::parse).orElse(0L);
    }
}
