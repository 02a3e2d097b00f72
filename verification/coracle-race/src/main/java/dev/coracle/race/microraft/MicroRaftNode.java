package dev.coracle.race.microraft;

import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkNodeConfig;
import dev.coracle.race.ClusterTimeoutSettings;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.persistence.RaftStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A MicroRaft node with the default configuration. Subclasses choose the store. */
abstract class MicroRaftNode implements BenchmarkNode {
    private final RaftNode node;

    /** Makes the store of a node. */
    interface Stores {
        /** Creates a store in the given file, which must not exist yet. */
        RaftStore create(Path file) throws IOException;
    }

    /** Starts the node. */
    MicroRaftNode(BenchmarkNodeConfig place, Stores stores) throws IOException {
        List<RaftEndpoint> endpoints = IntStream.range(0, COUNT)
                .<RaftEndpoint>mapToObj(MicroRaftEndpoint::new)
                .toList();
        SocketTransport transport = new SocketTransport(place.port());
        for (int other = 0; other < COUNT; other++) {
            if (other != place.number()) {
                transport.connect(endpoints.get(other), place.site().port(other));
            }
        }
        RaftConfig.RaftConfigBuilder config = RaftConfig.newBuilder();
        if (place.site().timeouts() == ClusterTimeoutSettings.LONG) {
            config.setLeaderHeartbeatTimeoutSecs(ClusterTimeoutSettings.PAUSE.toSeconds());
        }
        node = RaftNode.newBuilder()
                .setConfig(config.build())
                .setGroupId(MicroRaftMessageCodec.GROUP)
                .setLocalEndpoint(endpoints.get(place.number()))
                .setInitialGroupMembers(endpoints)
                .setTransport(transport)
                .setStateMachine(new MicroRaftCountingStateMachine())
                .setStore(stores.create(place.folder().resolve("store")))
                .build();
        transport.receive(node);
        node.start().join();
    }

    @Override
    public final boolean isLeading() {
        return node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint());
    }

    @Override
    public final CompletableFuture<?> propose(byte[] command) {
        return node.replicate(command);
    }
}
