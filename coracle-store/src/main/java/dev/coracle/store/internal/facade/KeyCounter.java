package dev.coracle.store.internal.facade;

import com.google.protobuf.ByteString;
import dev.coracle.store.Counter;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Names;
import dev.coracle.store.internal.model.Numbers;

/** The implementation of {@link Counter}. */
final class KeyCounter implements Counter {
    private final ByteString key;
    private final Keys keys;
    private final Scheduler scheduler;

    KeyCounter(String name, Keys keys, Scheduler scheduler) {
        this.keys = keys;
        this.scheduler = scheduler;
        key = Names.utf8("name", "counter:" + Names.escape(name));
    }

    @Override
    public long add(long delta) {
        Result.Txn result = scheduler.join(keys.txn(Op.all(new Op.Add(key, delta))));
        return ((Result.Add) result.results().get(0)).value();
    }

    @Override
    public long get() {
        return scheduler
                .join(keys.get(Op.get(Span.of(key))))
                .first()
                .map(Numbers::parse)
                .orElse(0L);
    }
}
