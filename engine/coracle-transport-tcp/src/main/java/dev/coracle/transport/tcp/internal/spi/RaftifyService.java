package dev.coracle.transport.tcp.internal.spi;

import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.DebugNodeResponse;
import dev.coracle.codec.raftify.Empty;
import dev.coracle.codec.raftify.GetPeersResponse;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.codec.raftify.RequestIdResponse;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The methods of another node's {@code raft_service.RaftService} that a member in raftify's dialect calls. Futures fail
 * with a {@link CallException}, at the latest when their timeout expires.
 */
public interface RaftifyService {
    CompletableFuture<RequestIdResponse> requestId(RequestIdArgs args, Duration timeout);

    CompletableFuture<ChangeConfigResponse> changeConfig(ChangeConfigArgs args, Duration timeout);

    CompletableFuture<Empty> sendMessage(Message message, Duration timeout);

    CompletableFuture<GetPeersResponse> getPeers(Duration timeout);

    CompletableFuture<Empty> leaveJoint(Duration timeout);

    CompletableFuture<DebugNodeResponse> debugNode(Duration timeout);
}
