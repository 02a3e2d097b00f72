package dev.coracle.examples.shards;

import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** The main class of a host process in the sharded map demo. Each of the map's shards has replicas on three hosts. */
public final class ShardedMapServer {
    static final String MAP = "map";
    static final int SHARDS = 16;

    private ShardedMapServer() {}

    /**
     * Runs a host until the standard input ends.
     *
     * @param arguments the data directory, this host's address, and the addresses of the first three hosts
     */
    public static void main(String[] arguments) throws StartException, StorageException, IOException {
        String[] founders = Arrays.copyOfRange(arguments, 2, arguments.length);
        RaftHostBuilder builder = RaftHost.builder()
                .dataDirectory(Path.of(arguments[0]))
                .raftAddress(arguments[1])
                .shards(MAP, MapShardStateMachine.TYPE.replicas(3), SHARDS);
        RaftHost host = (List.of(founders).contains(arguments[1]) ? builder.founders(founders) : builder.join(founders))
                .start();
        try (host) {
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
