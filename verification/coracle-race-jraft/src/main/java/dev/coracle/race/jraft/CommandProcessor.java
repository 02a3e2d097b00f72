package dev.coracle.race.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;

/**
 * Handles the commands that a {@link JRaftClient} sends to a node's RPC server. Each command is submitted to the node,
 * and the response contains the resulting JRaft status code.
 */
final class CommandProcessor implements RpcProcessor<byte[]> {
    private final Node node;

    CommandProcessor(Node node) {
        this.node = node;
        CommandSerializer.register();
    }

    @Override
    public String interest() {
        return CommandSerializer.TYPE;
    }

    /** Runs requests directly on the RPC thread that read them, because submitting a command does not block. */
    @Override
    public Executor executor() {
        return Runnable::run;
    }

    @Override
    public void handleRequest(RpcContext context, byte[] command) {
        node.apply(new Task(
                ByteBuffer.wrap(command),
                status -> context.sendResponse(ErrorResponse.newBuilder()
                        .setErrorCode(status.getCode())
                        .build())));
    }
}
