package dev.coracle.lab.torture.host;

import dev.coracle.Consistency;
import dev.coracle.GroupType;
import dev.coracle.PlacementStatus;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.examples.demo.MemstoreHttpClient.Answer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The key-value map that a host serves from its {@link KeyValueStateMachine} state machines. */
record StateMachineBackedMap(
        RaftHost host, GroupType<KeyValueStateMachine.Request, String, KeyValueStateMachine> type, ShardedMapClient map)
        implements KeyValueService {
    @Override
    public Answer send(long key, @Nullable String value) {
        return map.send(key, value);
    }

    /**
     * Reads a key from this host's replica, which may be stale. The response includes the replica's member ID. The
     * checker needs that ID because a new replica on the same host may return older values than the replica that it
     * replaced.
     */
    @Override
    public Answer readStale(long key) {
        String group = map.groupOf(key);
        Raft<KeyValueStateMachine.Request, String, KeyValueStateMachine> replica =
                host.replica(group, type).orElse(null);
        if (replica == null) {
            return new Answer(409, "no replica of " + group + " runs here");
        }
        Answer answer =
                ShardedMapClient.await(replica.read(Consistency.STALE, shard -> shard.value(String.valueOf(key))));
        return new Answer(answer.status(), answer.text() + TortureHostMain.BY_REPLICA + replica.id());
    }

    /**
     * Returns a summary of each shard's contents. A shard that has a replica on every host is read from the local
     * replica. Any other shard is queried through a client.
     */
    @Override
    public List<String> summaries(List<PlacementStatus.Group> shards) {
        return shards.stream()
                .map(group -> group.replicas() > 0
                        ? host.client(group.name(), type).query(new KeyValueStateMachine.Summary())
                        : replica(group.name()).read(KeyValueStateMachine::summary))
                .map(CompletableFuture::join)
                .toList();
    }

    private Raft<KeyValueStateMachine.Request, String, KeyValueStateMachine> replica(String group) {
        return host.replica(group, type)
                .orElseThrow(() -> new IllegalStateException("the replica of " + group + " does not run"));
    }
}
