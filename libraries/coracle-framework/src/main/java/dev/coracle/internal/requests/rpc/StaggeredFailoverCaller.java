package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.world.World;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Calls a list of addresses in order until one call succeeds. The next call starts when the previous one fails or has
 * not responded within a short delay. Earlier calls stay pending, and the first success is used.
 */
public final class StaggeredFailoverCaller<T> {
    /** The delay before the next address is tried, for calls that normally get an immediate response. */
    public static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final World.Worker worker;
    private final List<String> addresses;
    private final long stepNanos;
    private final Function<String, CompletableFuture<T>> call;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    // The following fields are accessed only by the worker thread.
    private int started;
    private int failed;
    private @Nullable Throwable failure;

    private StaggeredFailoverCaller(
            World.Worker worker, List<String> addresses, long stepNanos, Function<String, CompletableFuture<T>> call) {
        this.worker = worker;
        this.addresses = List.copyOf(addresses);
        this.stepNanos = stepNanos;
        this.call = call;
    }

    /**
     * Calls the addresses, and returns a future for the first successful result, or for the most informative error if
     * all calls fail. Calls start, and the future completes, on the worker thread. No further address is called once
     * the future is completed or canceled.
     */
    public static <T> CompletableFuture<T> first(
            World.Worker worker, List<String> addresses, long stepNanos, Function<String, CompletableFuture<T>> call) {
        if (addresses.isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("there is no address to ask"));
        }
        StaggeredFailoverCaller<T> calls = new StaggeredFailoverCaller<>(worker, addresses, stepNanos, call);
        worker.execute(() -> calls.start(0));
        return calls.result;
    }

    private void start(int position) {
        if (position != started || position == addresses.size() || result.isDone()) {
            return;
        }
        started++;
        worker.schedule(() -> start(position + 1), stepNanos);
        // Use thenCompose, so that an exception for an invalid address fails only the call to that address.
        var unused = CompletableFuture.completedFuture(addresses.get(position))
                .thenCompose(call)
                .whenCompleteAsync(
                        (value, error) -> {
                            if (error == null) {
                                result.complete(value);
                                return;
                            }
                            failure = RpcClientUtils.moreTelling(failure, error);
                            if (++failed == addresses.size()) {
                                result.completeExceptionally(failure);
                            } else {
                                start(position + 1);
                            }
                        },
                        worker::execute);
    }
}
