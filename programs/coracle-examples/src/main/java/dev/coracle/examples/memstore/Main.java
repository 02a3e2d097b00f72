package dev.coracle.examples.memstore;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.node.StorageException;
import io.javalin.Javalin;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Runs one member with its web API, until the member leaves its cluster or fails. */
public final class Main {
    private Main() {}

    /**
     * Runs a member. The arguments are the member's Raft address, its web port, its data directory, and optionally the
     * address of a member whose cluster it joins.
     */
    public static void main(String[] arguments) throws StartException, StorageException {
        if (arguments.length < 3 || arguments.length > 4) {
            System.err.println("arguments: RAFT_HOST:PORT WEB_PORT DATA_DIRECTORY [PEER_HOST:PORT]");
            System.exit(2);
        }
        int webPort = Integer.parseInt(arguments[1]);
        RaftBuilder<Insert, @Nullable Void, HashStore> builder = Raft.builder(
                        new HashStore(), Insert.CODEC, Codec.nothing())
                .raftAddress(arguments[0])
                .dataDirectory(Path.of(arguments[2]));
        // The optional fourth argument is the address of a member whose cluster to join. Without it, the first start
        // creates a new cluster. A restart always continues from the data directory.
        if (arguments.length == 4) {
            builder.join(arguments[3]);
        }
        StopReason reason;
        try (Raft<Insert, @Nullable Void, HashStore> raft = builder.start()) {
            Javalin web = Javalin.create(config -> {
                        new WebApi(raft).addTo(config.routes);
                        // Let the response to /leave be sent before the server stops.
                        config.jetty.modifyServer(server -> server.setStopTimeout(5_000));
                    })
                    .start("127.0.0.1", webPort);
            System.out.println(
                    "node " + raft.id() + " at " + raft.raftAddress() + " serves http://127.0.0.1:" + web.port());
            reason = raft.stopped().join();
            web.stop();
        }
        System.out.println("stopped: " + reason.text());
        System.exit(reason.needsRestart() ? 1 : 0);
    }
}
