package dev.coracle.race.jraft;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcFactory;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkTarget;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A client that uses SOFAJRaft's RPC client. That library does not find the leader, so this class tries the next node
 * after a failure.
 */
public final class JRaftClient implements BenchmarkTarget {
    private final RpcOptions options = new RpcOptions();
    private final RpcClient client;
    private final List<PeerId> peers;
    private final AtomicInteger leader = new AtomicInteger();

    /** Opens the client. */
    public JRaftClient(BenchmarkClusterConfig site) {
        CommandSerializer.register();
        peers = JRaftNode.peers(site);
        RaftRpcFactory factory = RpcFactoryHelper.rpcFactory();
        // Enable the RPC settings that SOFAJRaft's nodes use too. With them, responses that arrive together are
        // processed without a handoff to another thread.
        factory.ensurePipeline();
        client = factory.createRpcClient();
        client.init(options);
    }

    @Override
    public CompletableFuture<?> propose(byte[] command) {
        CompletableFuture<@Nullable Void> answer = new CompletableFuture<>();
        int asked = leader.get();
        try {
            client.invokeAsync(
                    peers.get(asked).getEndpoint(),
                    command,
                    (response, failure) -> onResponse(asked, answer, response, failure),
                    options.getRpcDefaultTimeout());
        } catch (RemotingException e) {
            fail(asked, answer, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            answer.completeExceptionally(e);
        }
        return answer;
    }

    private void onResponse(
            int asked, CompletableFuture<@Nullable Void> answer, Object response, @Nullable Throwable failure) {
        if (failure != null) {
            fail(asked, answer, failure);
        } else if (((ErrorResponse) response).getErrorCode() == RaftError.SUCCESS.getNumber()) {
            answer.complete(null);
        } else {
            fail(asked, answer, new IOException(RaftError.describeCode(((ErrorResponse) response).getErrorCode())));
        }
    }

    private void fail(int asked, CompletableFuture<?> answer, Throwable failure) {
        leader.compareAndSet(asked, (asked + 1) % peers.size());
        answer.completeExceptionally(failure);
    }
}
