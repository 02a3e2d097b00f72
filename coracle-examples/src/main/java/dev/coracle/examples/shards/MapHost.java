package dev.coracle.examples.shards;

import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;

/** One of the processes that hold the map. Each has a replica of every shard. */
public final class MapHost {
    static final String MAP = "map";
    static final int SHARDS = 16;

    private MapHost() {}

    /**
     * Runs a host until the standard input ends.
     *
     * @param arguments the data directory, this host's address, and the addresses of all hosts
     */
    public static void main(String[] arguments) throws StartException, StorageException, IOException {
        RaftHost host = RaftHost.builder()
                .dataDirectory(Path.of(arguments[0]))
                .raftAddress(arguments[1])
                .founders(Arrays.copyOfRange(arguments, 2, arguments.length))
                .shards(MAP, MapShard.TYPE, SHARDS)
                .start();
        try (host) {
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
