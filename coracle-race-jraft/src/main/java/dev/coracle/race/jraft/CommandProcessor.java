package dev.coracle.race.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;

/** Takes the commands of a {@link JRaftClient} from a node's RPC server, and answers with the code of their status. */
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

    /** The thread that has read the command: the node takes it without blocking. */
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
