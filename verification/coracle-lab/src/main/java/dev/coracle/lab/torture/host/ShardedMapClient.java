package dev.coracle.lab.torture.host;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.Shards;
import dev.coracle.examples.demo.MemstoreHttpClient.Answer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A client of the hosts' sharded key-value map, used inside or outside a host. Its responses match those of the
 * memstore example server. Thread-safe.
 */
public final class ShardedMapClient {
    /** How many shards there are. */
    public static final int SHARDS = 6;

    static final String NAME = "map";

    /**
     * Filler text that is added to each write. With it, about 100 writes fill a segment of the host's log, so that log
     * compaction happens often.
     */
    static final String PADDING = "x".repeat(2_048);

    private final Shards<KeyValueStateMachine.Request, String> shards;

    ShardedMapClient(Shards<KeyValueStateMachine.Request, String> shards) {
        this.shards = shards;
    }

    /** Returns a map that sends its requests through the given client. */
    public static ShardedMapClient of(HostClient client, boolean isOnDisk) {
        return new ShardedMapClient(client.shards(NAME, type(isOnDisk)));
    }

    /**
     * Returns the group type of the shards. It takes snapshots frequently, so that a host that was down for a few
     * seconds has to catch up from a snapshot.
     */
    static GroupType<KeyValueStateMachine.Request, String, KeyValueStateMachine> type(boolean isOnDisk) {
        return GroupType.<KeyValueStateMachine.Request, String, KeyValueStateMachine>of(
                        NAME,
                        group -> isOnDisk ? new KeyValueStateMachine.OnDisk() : new KeyValueStateMachine.OnHeap(),
                        Codec.records(KeyValueStateMachine.Request.class),
                        Codec.utf8())
                .snapshotEntries(40)
                .catchUpEntries(10);
    }

    /** Writes {@code value}, or reads the key linearizably if {@code value} is null. */
    public Answer send(long key, @Nullable String value) {
        String text = String.valueOf(key);
        return await(
                value == null
                        ? shards.of(key).query(new KeyValueStateMachine.Get(text))
                        : shards.of(key).propose(new KeyValueStateMachine.Put(text, value, PADDING)));
    }

    /** Returns the name of the shard that holds a key. */
    String groupOf(long key) {
        return shards.groupName(shards.indexOf(key));
    }

    static Answer await(CompletableFuture<String> request) {
        try {
            String value = request.join();
            return new Answer(value.isEmpty() ? 404 : 200, value);
        } catch (CompletionException e) {
            if (e.getCause() instanceof RaftException failure) {
                boolean isRefused = !failure.certainty().mayHaveTakenEffect();
                return new Answer(isRefused ? 409 : 500, failure.kind() + ": " + failure.getMessage());
            }
            return new Answer(500, String.valueOf(e.getCause()));
        }
    }
}
