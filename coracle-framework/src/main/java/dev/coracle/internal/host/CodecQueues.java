package dev.coracle.internal.host;

import dev.coracle.Caller;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.future.SerialQueue;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.CallHandler.Responder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps one hosted group's codecs and checks off the network's threads, which all groups share. The commands that other processes
 * send, and the results that a leader returns, each pass through a queue of the group. The transport's limits on open requests
 * bound the first queue, and the group's pending requests the second. Thread-safe.
 */
final class CodecQueues {
    /** How long a command may wait for the codec and the check of earlier ones. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final Failure STOPPED = Replies.failure(Failure.Kind.STOPPED, "the replica has stopped");
    private static final Failure BLOCKED = Replies.failure(
            Failure.Kind.OVERLOADED, "the codec or the command check did not return in time; they must not block");

    /** Either {@code work} or {@code expire} runs. */
    private record Step(long deadlineNanos, Runnable work, Runnable expire) implements Runnable {
        @Override
        public void run() {
            work.run();
        }
    }

    private final SerialQueue<Step> commands;
    private final SerialQueue<Step> results;
    private final RequestTimer timer;
    private final Clock clock;
    private final AtomicBoolean sweepScheduled = new AtomicBoolean();

    /**
     * @param threads must start further threads while some block
     * @param timer the group's
     */
    CodecQueues(Executor threads, RequestTimer timer, Clock clock) {
        commands = new SerialQueue<>(threads);
        results = new SerialQueue<>(threads);
        this.timer = timer;
        this.clock = clock;
    }

    /** Passes a call to the group's handler, through the queue if it has a command. */
    void handle(CallHandler group, long from, int kind, byte[] request, Responder responder) {
        if (!hasCommand(kind)) {
            group.handle(from, kind, request, responder);
            return;
        }
        Runnable work = () -> {
            try {
                group.handle(from, kind, request, responder);
            } catch (RuntimeException | Error e) {
                responder.unknown(e.toString());
                throw e;
            }
        };
        Runnable expire = () -> responder.answer(TaskCodec.failure(timer.isClosed() ? STOPPED : BLOCKED));
        add(commands, new Step(clock.nanoTime() + MAX_WAIT_NANOS, work, expire));
    }

    /** A caller whose replies to commands and queries pass through the queue. */
    Caller around(Caller network) {
        return new Caller() {
            @Override
            public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
                return queued(kind, timeout, network.call(address, kind, request, timeout));
            }

            @Override
            public CompletableFuture<byte[]> call(
                    long clusterId, String address, int kind, byte[] request, Duration timeout) {
                return queued(kind, timeout, network.call(clusterId, address, kind, request, timeout));
            }

            @Override
            public CompletableFuture<byte[]> callInBundle(
                    long clusterId, String address, int kind, byte[] request, Duration timeout) {
                return queued(kind, timeout, network.callInBundle(clusterId, address, kind, request, timeout));
            }

            @Override
            public void close() {
                network.close();
            }
        };
    }

    private static boolean hasCommand(int kind) {
        return kind == CallKind.PROPOSE || kind == CallKind.PROPOSE_WITH_INDEX || kind == CallKind.PROPOSE_IN_SESSION;
    }

    private CompletableFuture<byte[]> queued(int kind, Duration timeout, CompletableFuture<byte[]> call) {
        if (!hasCommand(kind) && kind != CallKind.QUERY) {
            return call;
        }
        long deadlineNanos = clock.nanoTime() + timeout.toNanos();
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        Runnable expire = () -> result.completeExceptionally(
                new CallException(CallException.Kind.DEADLINE, true, "the codec did not decode the result in time"));
        var unused = call.whenComplete((reply, error) -> {
            if (error != null) {
                result.completeExceptionally(error);
            } else {
                add(results, new Step(deadlineNanos, () -> result.complete(reply), expire));
            }
        });
        return result;
    }

    private void add(SerialQueue<Step> queue, Step step) {
        queue.add(step);
        scheduleSweep();
    }

    private void scheduleSweep() {
        if (!sweepScheduled.get() && sweepScheduled.compareAndSet(false, true)) {
            try {
                timer.schedule(this::sweep, SWEEP_NANOS);
            } catch (OutOfMemoryError e) {
                // The next step schedules it.
                sweepScheduled.set(false);
            }
        }
    }

    /** Ends the steps that have waited too long, or all once the group has stopped. */
    private void sweep() {
        sweepScheduled.set(false);
        long nowNanos = clock.nanoTime();
        boolean stopped = timer.isClosed();
        for (SerialQueue<Step> queue : List.of(commands, results)) {
            queue.removeIf(step -> stopped || nowNanos - step.deadlineNanos >= 0)
                    .forEach(step -> step.expire.run());
        }
        if (commands.size() + results.size() > 0) {
            scheduleSweep();
        }
    }
}
