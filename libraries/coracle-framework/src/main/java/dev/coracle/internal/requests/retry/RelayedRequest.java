package dev.coracle.internal.requests.retry;

import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends a task to the leader from a node that does not know the leader yet, such as a joining node. The given addresses
 * are tried in rotation, and each member is asked to forward the task, until the task succeeds or the deadline passes.
 * Before each attempt, a harmless probe selects a responsive address, so the task itself is never sent to two addresses
 * at once.
 *
 * <p>If the leader refuses the task, the request fails immediately. If an address refuses the call itself, the request
 * fails only once all addresses have done so, because one address may have been taken over by a node of another
 * cluster.
 */
public final class RelayedRequest<T extends @Nullable Object> {
    private static final long ROUND_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The timeout of the call to one address. It is limited so that time remains to try the other addresses. */
    private static final long TRY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Caller caller;
    private final World.Worker worker;
    private final Clock clock;
    private final List<String> addresses;
    private final LeaderTask<T> task;
    private final long deadlineNanos;
    private final CompletableFuture<T> future = new CompletableFuture<>();

    /** The members' addresses in the order in which to try them: least recently tried first. */
    private final List<String> order;

    private final Set<String> refusing = new HashSet<>();
    private int tries;

    /**
     * The failure to report at the deadline. An error response from a member takes precedence over a later call that
     * gets no response.
     */
    private Failure lastFailure = ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "no member was contacted");

    private boolean anyReplied;

    public RelayedRequest(
            Caller caller,
            World.Worker worker,
            Clock clock,
            List<String> addresses,
            LeaderTask<T> task,
            long deadlineNanos) {
        this.caller = caller;
        this.worker = worker;
        this.clock = clock;
        this.addresses = addresses;
        this.order = new ArrayList<>(addresses);
        this.task = task;
        this.deadlineNanos = deadlineNanos;
    }

    /** Starts the request. The future completes with the result or fails with a {@link StartException}. */
    public CompletableFuture<T> begin() {
        worker.execute(this::choose);
        return future;
    }

    private void choose() {
        long timeoutNanos = timeoutNanos();
        if (future.isDone()) {
            return;
        }
        if (timeoutNanos <= 0 || order.isEmpty()) {
            future.completeExceptionally(new StartException(
                    StartException.Kind.UNREACHABLE,
                    "none of the members " + addresses + " could forward the request to a leader in time: "
                            + lastFailure.text()));
        } else if (order.size() == 1) {
            send(order.get(0));
        } else {
            // Send the request to the first address whose probe completes, even with a failure. If the probe failed
            // quickly, the request will fail quickly too, and the next address is then tried.
            var unused = StaggeredFailoverCaller.first(
                            worker,
                            order,
                            StaggeredFailoverCaller.STEP_NANOS,
                            address -> MemberRpcs.DIALECT
                                    .call(caller, 0, address, VoidResult.DONE, Duration.ofNanos(timeoutNanos))
                                    .handle((reply, error) -> address))
                    .thenAccept(this::send);
        }
    }

    private long timeoutNanos() {
        return Math.min(deadlineNanos - clock.nanoTime(), TRY_TIMEOUT_NANOS);
    }

    private void send(String address) {
        long timeoutNanos = Math.max(1, timeoutNanos());
        byte[] request = LeaderTaskCodec.request(task, true, RetryingRequest.forwardedTimeout(timeoutNanos));
        try {
            var unused = caller.call(address, task.rpc().number(), request, Duration.ofNanos(timeoutNanos))
                    .whenComplete((reply, error) -> worker.execute(() -> onReply(reply, error, address)));
        } catch (IllegalArgumentException e) {
            retry(ReplyCallbackFactory.refused(String.valueOf(e.getMessage())), address);
        }
    }

    private void onReply(byte @Nullable [] reply, @Nullable Throwable error, String address) {
        if (reply == null) {
            Throwable cause = error == null ? new IllegalStateException("no answer") : error;
            Failure failure = RpcClientUtils.failure(cause, RawNode.NONE);
            retry(anyReplied && failure.certainty() != Failure.Certainty.NOT_DONE ? lastFailure : failure, address);
            return;
        }
        Failure failure;
        try {
            LeaderTaskCodec.Response<T> response = LeaderTaskCodec.read(reply, task, null);
            failure = response.failure();
            if (failure == null) {
                future.complete(response.result());
                return;
            }
        } catch (MalformedException e) {
            failure = ReplyCallbackFactory.failure(
                    Failure.Kind.UNKNOWN, "the reply cannot be decoded: " + e.getMessage());
        }
        String text = address + ": " + failure.text();
        if (failure.certainty() == Failure.Certainty.NOT_DONE) {
            future.completeExceptionally(new StartException(StartException.Kind.REFUSED, text, null, failure.reason()));
        } else {
            anyReplied = true;
            retry(new Failure(failure.kind(), failure.leader(), text), address);
        }
    }

    private void retry(Failure failure, String address) {
        lastFailure = failure;
        order.remove(address);
        order.add(address);
        if (failure.certainty() == Failure.Certainty.NOT_DONE) {
            refusing.add(address);
        } else {
            refusing.remove(address);
        }
        if (refusing.containsAll(addresses)) {
            future.completeExceptionally(new StartException(StartException.Kind.REFUSED, lastFailure.text()));
        } else {
            worker.schedule(this::choose, ++tries % order.size() == 0 ? ROUND_DELAY_NANOS : 0);
        }
    }
}
