package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.transport.tcp.internal.port.RequestMemoryLimiter;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Counts the bytes of requests that have arrived only partly, which gRPC buffers for all calls concurrently. */
final class RequestMemoryTracer extends ServerStreamTracer.Factory {
    private static final Context.Key<Account> ACCOUNT = Context.key("coracle-request-bytes");

    private final RequestMemoryLimiter budget;

    RequestMemoryTracer(RequestMemoryLimiter budget) {
        this.budget = budget;
    }

    /**
     * Starts counting the current gRPC call's incoming bytes against the memory limit. If the limit is exceeded,
     * {@code refuse} runs once, on the call's event loop.
     */
    static void limitCurrentCall(Runnable refuse) {
        ACCOUNT.get().refuse = refuse;
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Account();
    }

    private final class Account extends ServerStreamTracer {
        /** The action that refuses the call, or null while the call is not counted against the memory limit. */
        private volatile @Nullable Runnable refuse;

        private long bytes;

        @Override
        public Context filterContext(Context context) {
            return context.withValue(ACCOUNT, this);
        }

        @Override
        public synchronized void inboundWireSize(long arrived) {
            Runnable action = refuse;
            if (action == null) {
                return;
            }
            bytes += arrived;
            if (!budget.add(arrived, bytes)) {
                stop();
                action.run();
            }
        }

        @Override
        public void streamClosed(Status status) {
            stop();
        }

        private synchronized void stop() {
            refuse = null;
            budget.release(bytes);
            bytes = 0;
        }
    }
}
