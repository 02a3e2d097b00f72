package dev.coracle.internal.hosted;

import dev.coracle.Caller;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.CallHandler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Calls a replica of this host without the network. It ignores addresses, and leaves timeouts to the sender. */
record LocalCaller(CallHandler replica) implements Caller {
    @Override
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        CompletableFuture<byte[]> outcome = new CompletableFuture<>();
        replica.handle(RawNode.NONE, kind, request, new CallHandler.Responder() {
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
