package dev.coracle.store;

import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Hosts that run the store. The first founds the cluster, unless it is told to join. */
final class Hosts implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Path folder;
    private final List<RaftHost> started = new ArrayList<>();
    private GroupType<?, ?, ?> type = Store.TYPE;

    Hosts(Path folder) {
        this.folder = folder;
    }

    /** Runs a first host in a directory, in a process of its own. It never opens a store, and ends with its input. */
    public static void main(String[] arguments) throws Exception {
        try (Hosts hosts = new Hosts(Path.of(arguments[0]))) {
            System.out.println(MemberProcess.LISTENS + hosts.add().raftAddress());
            var unused = System.in.read();
        }
    }

    static Store.Builder patient() {
        return Store.builder().requestTimeout(PATIENCE).leaseTtl(Duration.ofMinutes(10));
    }

    static Raft<?, ?, ?> replica(RaftHost host) {
        return host.replica(Store.GROUP, Store.TYPE).orElseThrow();
    }

    void setType(GroupType<?, ?, ?> value) {
        type = value;
    }

    RaftHost add() throws Exception {
        return add(builder -> {});
    }

    RaftHost add(Consumer<RaftHostBuilder> settings) throws Exception {
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve("host" + started.size()))
                .segmentBytes(4 << 20)
                .tickInterval(Duration.ofMillis(40))
                .requestTimeout(PATIENCE)
                .group(Store.GROUP, type);
        if (!started.isEmpty()) {
            builder.join(started.get(0).raftAddress());
        }
        settings.accept(builder);
        RaftHost host = builder.start();
        started.add(host);
        host.awaitLeaders(PATIENCE).join();
        return host;
    }

    @Override
    public void close() {
        started.forEach(RaftHost::close);
    }
}
