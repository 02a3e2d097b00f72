package dev.coracle;

import dev.coracle.node.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Three members in memory that keep a {@link Stock}. */
public final class StockCluster implements AutoCloseable {
    public final List<Raft<String, Long, Stock>> members = new ArrayList<>();

    public StockCluster(Consumer<RaftBuilder<String, Long, Stock>> settings) throws StartException, StorageException {
        List<Member> listed = Cluster.listed(3);
        for (Member member : listed) {
            RaftBuilder<String, Long, Stock> builder = Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                    .raftAddress(member.address())
                    .inMemory()
                    .members(listed)
                    .tickInterval(Duration.ofMillis(40))
                    .requestTimeout(Cluster.PATIENCE);
            settings.accept(builder);
            members.add(builder.start());
        }
    }

    public Raft<String, Long, Stock> leader() {
        long id = members.get(0).awaitLeader().join().id();
        return members.stream().filter(member -> member.id() == id).findFirst().orElseThrow();
    }

    public Raft<String, Long, Stock> follower() {
        Raft<String, Long, Stock> leader = leader();
        return members.stream().filter(member -> member != leader).findFirst().orElseThrow();
    }

    String[] addresses() {
        return members.stream().map(Raft::raftAddress).toArray(String[]::new);
    }

    @Override
    public void close() {
        members.forEach(Raft::close);
    }
}
