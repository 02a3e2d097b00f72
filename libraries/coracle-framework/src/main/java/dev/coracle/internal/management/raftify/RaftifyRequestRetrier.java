package dev.coracle.internal.management.raftify;

import dev.coracle.StartException;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.ChangeConfigResultType;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.codec.raftify.RequestIdResponse;
import dev.coracle.codec.raftify.ResultCode;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Clock;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends a raftify request to each address in turn, repeatedly, until it succeeds or the deadline passes. Retries are
 * needed because raftify nodes drop requests while they have no leader or a membership change is pending. Only an
 * explicit rejection ends the retries early.
 *
 * <p>Calls never overlap, because all of them are forwarded to the same leader, where two requests for the same change
 * would conflict.
 */
final class RaftifyRequestRetrier {
    /** Sends the request to one node. */
    interface Request<A> {
        CompletableFuture<A> send(RaftifyService client, Duration timeout);
    }

    /** Decides whether a response means success, a retryable error or a final rejection. */
    interface Validator<A> {
        /** Returns the retryable error in a response, or null on success. */
        @Nullable
        String error(A response) throws RejectedException;
    }

    /** Signals a rejection that must not be retried. */
    static final class RejectedException extends Exception {
        private static final long serialVersionUID = 1L;

        RejectedException(String text) {
            super(text);
        }
    }

    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** The timeout of one call. It is longer than raftify's own two-second timeout for a change. */
    private static final long CALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Caller caller;
    private final World.Worker worker;
    private final Clock clock;

    RaftifyRequestRetrier(Caller caller, World.Worker worker, Clock clock) {
        this.caller = caller;
        this.worker = worker;
        this.clock = clock;
    }

    /** Requests a member ID and the member list. On failure, the future completes with a {@link StartException}. */
    CompletableFuture<RequestIdResponse> requestId(List<String> addresses, String ownAddress, long deadlineNanos) {
        return new Rounds<RequestIdResponse>(
                        addresses,
                        (client, timeout) -> client.requestId(new RequestIdArgs(ownAddress), timeout),
                        RaftifyRequestRetrier::error,
                        deadlineNanos)
                .begin();
    }

    private static @Nullable String error(RequestIdResponse response) {
        if (response.code() != ResultCode.OK || !response.error().isEmpty()) {
            return response.code() + ": " + response.error();
        }
        try {
            RaftifyLeaderProxy.addresses(response.peers());
            return response.reservedId() == 0 ? "reserved_id: 0 is not a valid node id" : null;
        } catch (CodecException e) {
            return e.getMessage();
        }
    }

    /** Requests that a node be added as a voter. On failure, the future completes with a {@link StartException}. */
    CompletableFuture<ChangeConfigResponse> add(
            List<String> addresses, long id, String ownAddress, long deadlineNanos) {
        ChangeConfigArgs args =
                new ChangeConfigArgs(List.of(ownAddress), List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, id)));
        return new Rounds<ChangeConfigResponse>(
                        addresses,
                        (client, timeout) -> client.changeConfig(args, timeout),
                        response -> {
                            String text = response.resultType() + ": " + response.error();
                            if (response.resultType() == ChangeConfigResultType.REJECTED) {
                                throw new RejectedException(text);
                            }
                            boolean done = response.error().isEmpty()
                                    && response.resultType() == ChangeConfigResultType.SUCCESS;
                            return done ? null : text;
                        },
                        deadlineNanos)
                .begin();
    }

    /** The retry state of one request. */
    private final class Rounds<A> {
        private final List<String> addresses;
        private final Request<A> request;
        private final Validator<A> validator;
        private final long deadlineNanos;
        private final CompletableFuture<A> future = new CompletableFuture<>();
        /**
         * Whether any member has responded with an error. If all attempts fail, such an error is reported in preference
         * to a later connection failure, which is less informative.
         */
        private boolean anyResponse;

        private String lastError = "no request was sent";

        Rounds(List<String> addresses, Request<A> request, Validator<A> validator, long deadlineNanos) {
            this.addresses = addresses;
            this.request = request;
            this.validator = validator;
            this.deadlineNanos = deadlineNanos;
        }

        CompletableFuture<A> begin() {
            worker.execute(() -> send(0));
            return future;
        }

        private void send(int position) {
            long leftNanos = deadlineNanos - clock.nanoTime();
            if (future.isDone()) {
                return;
            }
            if (leftNanos <= 0) {
                future.completeExceptionally(new StartException(
                        StartException.Kind.UNREACHABLE,
                        "none of the members " + addresses + " could pass the request on to a leader in time: "
                                + lastError));
            } else if (position == addresses.size()) {
                worker.schedule(() -> send(0), RETRY_DELAY_NANOS);
            } else {
                String address = addresses.get(position);
                try {
                    var unused = request.send(
                                    caller.raftService(address),
                                    Duration.ofNanos(Math.min(leftNanos, CALL_TIMEOUT_NANOS)))
                            .whenComplete(
                                    (response, error) -> worker.execute(() -> onResponse(response, error, position)));
                } catch (IllegalArgumentException e) {
                    lastError = address + ": " + e.getMessage();
                    send(position + 1);
                }
            }
        }

        private void onResponse(@Nullable A response, @Nullable Throwable error, int position) {
            String address = addresses.get(position);
            if (response == null) {
                Throwable cause = error == null ? null : RpcClientUtils.cause(error);
                if (!anyResponse) {
                    lastError = cause == null ? address + ": no answer" : String.valueOf(cause.getMessage());
                }
                send(position + 1);
                return;
            }
            try {
                String reason = validator.error(response);
                if (reason == null) {
                    future.complete(response);
                    return;
                }
                anyResponse = true;
                lastError = address + ": " + reason;
                send(position + 1);
            } catch (RejectedException e) {
                future.completeExceptionally(
                        new StartException(StartException.Kind.REFUSED, address + ": " + e.getMessage()));
            }
        }
    }
}
