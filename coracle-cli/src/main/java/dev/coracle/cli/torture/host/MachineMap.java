package dev.coracle.cli.torture.host;

import dev.coracle.Consistency;
import dev.coracle.GroupType;
import dev.coracle.PlacementStatus;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.examples.demo.Web.Answer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The map of {@link Shard}s inside a host. */
record MachineMap(RaftHost host, GroupType<Shard.Request, String, Shard> type, ShardedMap map) implements ServedMap {
    @Override
    public Answer send(long key, @Nullable String value) {
        return map.send(key, value);
    }

    /** The answer names the replica, since one that moves here starts empty, and may have less than its predecessor. */
    @Override
    public Answer readStale(long key) {
        String group = map.groupOf(key);
        Raft<Shard.Request, String, Shard> replica = host.replica(group, type).orElse(null);
        if (replica == null) {
            return new Answer(409, "no replica of " + group + " runs here");
        }
        Answer answer = ShardedMap.await(replica.read(Consistency.STALE, shard -> shard.value(String.valueOf(key))));
        return new Answer(answer.status(), answer.text() + HostProgram.BY_REPLICA + replica.id());
    }

    /** Reads this host's replicas, unless replicas move. */
    @Override
    public List<String> summaries(List<PlacementStatus.Group> shards) {
        return shards.stream()
                .map(group -> group.replicas() > 0
                        ? host.client(group.name(), type).query(new Shard.Summary())
                        : replica(group.name()).read(Shard::summary))
                .map(CompletableFuture::join)
                .toList();
    }

    private Raft<Shard.Request, String, Shard> replica(String group) {
        return host.replica(group, type)
                .orElseThrow(() -> new IllegalStateException("the replica of " + group + " does not run"));
    }
}
