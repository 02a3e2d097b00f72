package dev.coracle.lab.torture.host;

import dev.coracle.HostClient;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Table;
import dev.coracle.examples.demo.MemstoreHttpClient.Answer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The torture test's key-value map, implemented with one entity per key. Its responses match those of the memstore
 * example server. Thread-safe.
 */
public final class EntityBackedMap implements KeyValueService {
    static final int SHARDS = 2;
    /** A table whose rows exist only to make the log grow faster. */
    private static final Table<Long, String> PADDING = Table.of("padding", Long.class, String.class);

    static final EntityType<String> TYPE =
            EntityType.of(ShardedMapClient.NAME, String.class, Request.class).tables(PADDING);

    sealed interface Request extends Command<String, String> {}

    record Put(String value) implements Request {
        @Override
        public String run(Entity<String> entry) {
            entry.set(value);
            entry.table(PADDING).put(0L, ShardedMapClient.PADDING);
            return value;
        }
    }

    /**
     * A command that returns the entity's state without changing it. The test checks that such commands are
     * linearizable too.
     */
    record Get() implements Request {
        @Override
        public String run(Entity<String> entry) {
            return entry.state();
        }
    }

    private final Entities<String> entries;

    EntityBackedMap(Entities<String> entries) {
        this.entries = entries;
    }

    /** Returns a map that sends its requests through the given client. */
    public static EntityBackedMap of(HostClient client) {
        return new EntityBackedMap(Entities.of(client, TYPE));
    }

    @Override
    public Answer send(long key, @Nullable String value) {
        EntityRef<String> entry = entries.of(String.valueOf(key));
        boolean coin = ThreadLocalRandom.current().nextBoolean();
        if (value != null) {
            return ShardedMapClient.await(
                    coin ? entry.call(new Put(value)) : entry.call(new Put(value), Once.key(value)));
        }
        return ShardedMapClient.await(
                coin
                        ? entry.find().thenApply(found -> found.orElse(""))
                        : entry.call(new Get()).exceptionally(EntityBackedMap::emptyIfRefused));
    }

    private static String emptyIfRefused(Throwable failure) {
        return Refusal.in(failure).map(notFound -> "").orElseThrow(() -> RaftException.of(failure));
    }

    /** Performs a linearizable read, because entities do not support stale reads. */
    @Override
    public Answer readStale(long key) {
        return send(key, null);
    }

    @Override
    public List<String> summaries(List<PlacementStatus.Group> shards) {
        List<Page.Entry<String, String>> all = new ArrayList<>();
        Optional<String> after = Optional.of("");
        while (after.isPresent()) {
            Page<String, String> page =
                    entries.list(after.get(), Page.MAX_LIMIT).join();
            all.addAll(page.entries());
            after = page.next();
        }
        return List.of(
                all.size() + " " + HexFormat.of().toHexDigits(all.toString().hashCode()));
    }
}
