package dev.coracle.cli.torture.host;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.Shards;
import dev.coracle.examples.demo.Web.Answer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** The hosts' map, as a client inside or outside a host uses it. It answers as a memstore does. For all threads. */
public final class ShardedMap {
    /** How many shards there are. */
    public static final int SHARDS = 6;

    static final String NAME = "map";

    /** With it, about 100 writes fill a segment of the shared log, which then begins a round of housekeeping. */
    static final String PADDING = "x".repeat(2_048);

    private final Shards<Shard.Request, String> shards;

    ShardedMap(Shards<Shard.Request, String> shards) {
        this.shards = shards;
    }

    /** The map of the hosts that a client reaches. */
    public static ShardedMap of(HostClient client, boolean isOnDisk) {
        return new ShardedMap(client.shards(NAME, type(isOnDisk)));
    }

    /** Snapshots are frequent, and a host that was away for a few seconds needs them. */
    static GroupType<Shard.Request, String, Shard> type(boolean isOnDisk) {
        return GroupType.<Shard.Request, String, Shard>of(
                        NAME,
                        group -> isOnDisk ? new Shard.OnDisk() : new Shard.OnHeap(),
                        Codec.records(Shard.Request.class),
                        Codec.utf8())
                .snapshotEntries(40)
                .catchUpEntries(10);
    }

    /** Writes a value, or reads linearizably if it is null. */
    public Answer send(long key, @Nullable String value) {
        String text = String.valueOf(key);
        return await(
                value == null
                        ? shards.of(key).query(new Shard.Get(text))
                        : shards.of(key).propose(new Shard.Put(text, value, PADDING)));
    }

    /** The name of the group that has a key. */
    String groupOf(long key) {
        return shards.groupName(shards.indexOf(key));
    }

    static Answer await(CompletableFuture<String> request) {
        try {
            String value = request.join();
            return new Answer(value.isEmpty() ? 404 : 200, value);
        } catch (CompletionException e) {
            if (e.getCause() instanceof RaftException failure) {
                boolean isRefused = failure.certainty() != RaftException.Certainty.UNKNOWN;
                return new Answer(isRefused ? 409 : 500, failure.kind() + ": " + failure.getMessage());
            }
            return new Answer(500, String.valueOf(e.getCause()));
        }
    }
}
