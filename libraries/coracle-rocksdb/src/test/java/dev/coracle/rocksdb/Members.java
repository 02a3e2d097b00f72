package dev.coracle.rocksdb;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Real members with texts as commands and numbers as results. They keep so little log that a new one needs a snapshot. */
final class Members implements AutoCloseable {
    private final Path root;
    private final Map<String, Raft<String, Long, ?>> started = new LinkedHashMap<>();

    Members(Path root) {
        this.root = root;
    }

    /** Starts a member, in place of the one with that name if there is one. */
    <S extends StateMachine<String, Long>> Raft<String, Long, S> start(String name, S machine, Raft<?, ?, ?>... join)
            throws Exception {
        Raft<?, ?, ?> before = started.get(name);
        String address = before == null ? "127.0.0.1:0" : before.raftAddress();
        if (before != null) {
            before.close();
        }
        RaftBuilder<String, Long, S> builder = Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress(address)
                .dataDirectory(root.resolve(name))
                .tickInterval(Duration.ofMillis(40))
                .requestTimeout(Duration.ofSeconds(30))
                .catchUpEntries(1);
        Raft<String, Long, S> raft = (join.length == 0 ? builder : builder.join(join[0].raftAddress())).start();
        started.put(name, raft);
        return raft;
    }

    @Override
    public void close() {
        started.values().forEach(Raft::close);
    }
}
