package dev.coracle.race;

import dev.coracle.Codec;
import dev.coracle.RaftClient;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A benchmark target that sends requests through a {@code RaftClient} with default settings. */
public final class CoracleClient implements BenchmarkTarget {
    private final RaftClient<byte[], @Nullable Void> client;

    /** Opens the client. */
    public CoracleClient(BenchmarkClusterConfig site) {
        client = RaftClient.builder(Codec.bytes(), Codec.nothing())
                .addresses(site.addresses())
                .open();
    }

    @Override
    public CompletableFuture<?> propose(byte[] command) {
        return client.propose(command);
    }

    @Override
    public CompletableFuture<?> read(byte[] query) {
        return client.query(query);
    }
}
