package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls a member in this process directly, without the network. Addresses are ignored, and the sender must enforce
 * timeouts.
 *
 * @param member supplies the member's call handler, or null while the member is not running
 */
public record InProcessRpcCaller(Supplier<@Nullable CallHandler> member) implements Caller {
    @Override
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        CallHandler handler = member.get();
        if (handler == null) {
            return CompletableFuture.failedFuture(
                    CallException.otherCluster("the replica on this host is not running"));
        }
        CompletableFuture<byte[]> outcome = new CompletableFuture<>();
        handler.handle(RawNode.NONE, kind, request, new CallHandler.Responder() {
            @Override
            public void answer(byte[] response) {
                outcome.complete(response);
            }

            @Override
            public void refuse(String text) {
                outcome.completeExceptionally(new CallException(CallException.Kind.REFUSED, false, text));
            }

            @Override
            public void unknown(String text) {
                outcome.completeExceptionally(new CallException(CallException.Kind.UNREACHABLE, true, text));
            }
        });
        return outcome;
    }

    @Override
    public void close() {}
}
