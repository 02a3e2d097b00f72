package dev.coracle.spring;

import dev.coracle.Consistency;
import dev.coracle.HostClient;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An {@link Entities} client that looks up the number of shards on first use, so that the application can start while
 * the hosts are down.
 */
final class LazyEntityClient<S> implements Entities<S> {
    private final Supplier<Entities<S>> finder;
    private volatile @Nullable Entities<S> found;

    private LazyEntityClient(Supplier<Entities<S>> finder) {
        this.finder = finder;
    }

    static <S> Entities<S> of(HostClient client, EntityType<S> type) {
        return new LazyEntityClient<>(() -> Entities.of(client, type));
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
        return new LazyEntityClient<>(() -> find().withTimeout(timeout));
    }

    @Override
    public Entities<S> withConsistency(Consistency consistency) {
        Objects.requireNonNull(consistency, "consistency");
        return new LazyEntityClient<>(() -> find().withConsistency(consistency));
    }

    @Override
    public Selection<S> where(String field, Object value) {
        return find().where(field, value);
    }

    /**
     * Returns the underlying {@link Entities} client, creating it on first use. Creation is not synchronized, so that
     * concurrent callers do not time out one after another while the hosts are down.
     */
    private Entities<S> find() {
        Entities<S> entities = found;
        if (entities == null) {
            entities = finder.get();
            found = entities;
        }
        return entities;
    }
}
