package dev.coracle.race.ratis;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkNodeConfig;
import dev.coracle.race.ClusterTimeoutSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;

/**
 * An Apache Ratis node that uses gRPC, Ratis's own log, and default properties except for a longer election timeout.
 */
public final class RatisNode implements BenchmarkNode {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));

    /**
     * The election timeout. With Ratis's default of 150 ms, a busy machine would elect new leaders during measurements.
     */
    private static final long ELECTION_MILLIS = ClusterTimeoutSettings.ELECTION.toMillis();

    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();
    private final RaftServer server;

    /** Starts the node. */
    public RatisNode(BenchmarkNodeConfig place) throws IOException {
        server = RaftServer.newBuilder()
                .setServerId(id(place.number()))
                .setGroup(group(place.site()))
                .setProperties(properties(place.folder(), place.port()))
                .setStateMachine(new RatisBenchmarkStateMachine())
                .build();
        server.start();
    }

    /** Returns a group of all nodes. */
    static RaftGroup group(BenchmarkClusterConfig site) {
        return RaftGroup.valueOf(
                GROUP,
                IntStream.range(0, COUNT)
                        .mapToObj(node -> RaftPeer.newBuilder()
                                .setId(id(node))
                                .setAddress(site.address(node))
                                .build())
                        .toList());
    }

    private static RaftPeerId id(int node) {
        return RaftPeerId.valueOf("node-" + node);
    }

    private static RaftProperties properties(Path folder, int port) {
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(folder.toFile()));
        GrpcConfigKeys.Server.setPort(properties, port);
        RaftServerConfigKeys.Rpc.setTimeoutMin(
                properties, TimeDuration.valueOf(ELECTION_MILLIS, TimeUnit.MILLISECONDS));
        RaftServerConfigKeys.Rpc.setTimeoutMax(
                properties, TimeDuration.valueOf(2 * ELECTION_MILLIS, TimeUnit.MILLISECONDS));
        return properties;
    }

    @Override
    public boolean isLeading() {
        try {
            return server.getDivision(GROUP).getInfo().isLeaderReady();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public CompletableFuture<?> propose(byte[] command) {
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(server.getId())
                .setGroupId(GROUP)
                .setCallId(calls.incrementAndGet())
                .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(command)))
                .setType(RaftClientRequest.writeRequestType())
                .build();
        try {
            return server.submitClientRequestAsync(request).thenApply(RatisNode::successful);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Returns the reply, or throws the failure that it reports. */
    static RaftClientReply successful(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new CompletionException(reply.getException());
        }
        return reply;
    }
}
