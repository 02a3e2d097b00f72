package user;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.server.testing.Released;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** An unpacked archive of 68db01a5, whose directories are single members or hosts at one address. */
record StoredData(Path folder, String address, Map<String, String> expected) {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    static StoredData unpack(String name, String address, Path folder) throws Exception {
        return new StoredData(folder, address, Released.unpack(Released.file(""), "68db01a5-" + name, folder));
    }

    <C, R, S extends StateMachine<C, R>> RaftBuilder<C, R, S> member(
            String directory, S machine, Codec<C> commands, Codec<R> results) {
        RaftBuilder<C, R, S> builder = Raft.builder(machine, commands, results);
        configure(builder, directory);
        return builder;
    }

    void configure(RaftBuilder<?, ?, ?> member, String directory) {
        member.raftAddress(address)
                .dataDirectory(folder.resolve(directory))
                .clusterName("released")
                .segmentBytes(64 << 10)
                .requestTimeout(PATIENCE);
    }

    RaftHostBuilder host(String directory) {
        return RaftHost.builder()
                .raftAddress(address)
                .dataDirectory(folder.resolve(directory))
                .clusterName("released")
                .applicationVersion(1)
                .segmentBytes(64 << 10)
                .requestTimeout(PATIENCE);
    }
}
