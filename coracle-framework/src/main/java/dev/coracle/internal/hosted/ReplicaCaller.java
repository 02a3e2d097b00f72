package dev.coracle.internal.hosted;

import dev.coracle.Caller;
import dev.coracle.internal.request.ApplicationQueue;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Clock;
import dev.coracle.transport.grpc.CallException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends a group's calls. Replies with a result go through the group's queue, since the application's codec reads them. */
record ReplicaCaller(Caller network, ApplicationQueue queue, Clock clock) implements Caller {
    @Override
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return queued(kind, timeout, network.call(address, kind, request, timeout));
    }

    @Override
    public CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return queued(kind, timeout, network.call(clusterId, address, kind, request, timeout));
    }

    @Override
    public CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return queued(kind, timeout, network.callInBundle(clusterId, address, kind, request, timeout));
    }

    private CompletableFuture<byte[]> queued(int kind, Duration timeout, CompletableFuture<byte[]> call) {
        if (!ReplicaCalls.isCommand(kind) && kind != CallKind.QUERY) {
            return call;
        }
        long deadlineNanos = clock.nanoTime() + timeout.toNanos();
        CompletableFuture<byte[]> outcome = new CompletableFuture<>();
        var unused = call.whenComplete((reply, error) -> {
            if (error == null) {
                queue.add(new Delivery(outcome, () -> outcome.complete(reply), clock, deadlineNanos));
            } else {
                outcome.completeExceptionally(error);
            }
        });
        return outcome;
    }

    private record Delivery(CompletableFuture<byte[]> outcome, Runnable completion, Clock clock, long deadlineNanos)
            implements ApplicationQueue.Task {
        @Override
        public void run() {
            completion.run();
        }

        @Override
        public boolean isOverdue() {
            return clock.nanoTime() - deadlineNanos >= 0;
        }

        @Override
        public void abandon() {
            String text = isOverdue() ? "the codec did not decode the result in time" : ApplicationQueue.BLOCKED;
            outcome.completeExceptionally(new CallException(CallException.Kind.DEADLINE, true, text));
        }
    }

    /** The network belongs to the host. */
    @Override
    public void close() {}
}
