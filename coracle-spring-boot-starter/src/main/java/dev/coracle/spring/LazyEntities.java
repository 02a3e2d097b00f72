package dev.coracle.spring;

import dev.coracle.HostClient;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Asks for the number of shards at the first use, so that a client's application can start while the hosts are down. */
final class LazyEntities<S> implements Entities<S> {
    private final Supplier<Entities<S>> finder;
    private volatile @Nullable Entities<S> found;

    private LazyEntities(Supplier<Entities<S>> finder) {
        this.finder = finder;
    }

    static <S> Entities<S> of(HostClient client, EntityType<S> type) {
        return new LazyEntities<>(() -> Entities.of(client, type));
    }

    @Override
    public EntityRef<S> of(String key) {
        return find().of(key);
    }

    @Override
    public CompletableFuture<Page<String, S>> list(String after, int limit) {
        return find().list(after, limit);
    }

    @Override
    public Entities<S> withTimeout(Duration timeout) {
        return new LazyEntities<>(() -> find().withTimeout(timeout));
    }

    /** Takes no lock, under which callers would wait for each other's timeouts. */
    private Entities<S> find() {
        Entities<S> entities = found;
        if (entities == null) {
            entities = finder.get();
            found = entities;
        }
        return entities;
    }
}
