package dev.coracle.race.ratis;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkTarget;
import dev.coracle.race.LoadProfile;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The asynchronous client of Apache Ratis, configured to allow the benchmark's maximum number of requests in flight.
 */
public final class RatisClient implements BenchmarkTarget {
    private final RaftClient client;

    /** Opens the client. */
    public RatisClient(BenchmarkClusterConfig site) {
        RaftProperties properties = new RaftProperties();
        RaftClientConfigKeys.Async.setOutstandingRequestsMax(properties, LoadProfile.MOST_IN_FLIGHT);
        client = RaftClient.newBuilder()
                .setRaftGroup(RatisNode.group(site))
                .setProperties(properties)
                .build();
    }

    @Override
    public CompletableFuture<?> propose(byte[] command) {
        return client.async()
                .send(Message.valueOf(UnsafeByteOperations.unsafeWrap(command)))
                .thenApply(RatisNode::successful);
    }
}
