package dev.coracle.internal.request;

import dev.coracle.Caller;
import dev.coracle.StartException;
import dev.coracle.World;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.StaggeredCalls;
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
 * Asks one address after the other for the same task, to be passed on to the leader, round after round until one answers
 * or the time is up. For a node that does not know the leader yet. Silent addresses are passed over by a
 * question without effects, so the task itself is sent to one address at a time.
 *
 * <p>What the leader refuses is refused. That an address refuses to be asked is the word of whoever listens there, perhaps
 * a node of another cluster since a member has moved away: it counts only if all do.
 */
public final class RelayedRequest<T extends @Nullable Object> {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How long one member may take, so that the others get their turn. */
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Caller caller;
    private final World.Worker worker;
    private final Clock clock;
    private final List<String> addresses;
    private final LeaderTask<T> task;
    private final long deadlineNanos;
    private final CompletableFuture<T> future = new CompletableFuture<>();

    /** The addresses, the one that was asked longest ago first. */
    private final List<String> order;

    private final Set<String> refusing = new HashSet<>();
    private int tries;

    /** What was said last; what a member answered stays, whoever is silent afterwards. */
    private Failure last = new Failure(Failure.Kind.NO_LEADER, RawNode.NONE, "nobody was asked");

    private boolean answered;

    private RelayedRequest(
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

    /** The result, or a {@link StartException}. */
    public static <T extends @Nullable Object> CompletableFuture<T> begin(
            Caller caller,
            World.Worker worker,
            Clock clock,
            List<String> addresses,
            LeaderTask<T> task,
            long deadlineNanos) {
        RelayedRequest<T> around = new RelayedRequest<>(caller, worker, clock, addresses, task, deadlineNanos);
        worker.execute(around::choose);
        return around.future;
    }

    private void choose() {
        long turnNanos = turnNanos();
        if (future.isDone()) {
            return;
        }
        if (turnNanos <= 0 || order.isEmpty()) {
            future.completeExceptionally(new StartException(
                    StartException.Kind.UNREACHABLE,
                    "none of the members " + addresses + " could pass the request on to a leader in time: "
                            + last.text()));
        } else if (order.size() == 1) {
            ask(order.get(0));
        } else {
            // Any reaction will do: an address that fails this question quickly fails the request as quickly.
            var unused = StaggeredCalls.first(
                            worker,
                            order,
                            StaggeredCalls.STEP_NANOS,
                            address -> Calls.send(
                                            caller,
                                            0,
                                            address,
                                            CallKind.DIALECT,
                                            new byte[0],
                                            Duration.ofNanos(turnNanos))
                                    .handle((answer, error) -> address))
                    .thenAccept(this::ask);
        }
    }

    private long turnNanos() {
        return Math.min(deadlineNanos - clock.nanoTime(), TURN_NANOS);
    }

    private void ask(String address) {
        long turnNanos = Math.max(1, turnNanos());
        byte[] request = TaskCodec.request(task, true, Attempt.lessMargin(turnNanos));
        try {
            var unused = caller.call(address, task.kind(), request, Duration.ofNanos(turnNanos))
                    .whenComplete((answer, error) -> worker.execute(() -> take(answer, error, address)));
        } catch (IllegalArgumentException e) {
            goOn(Replies.refused(String.valueOf(e.getMessage())), address);
        }
    }

    private void take(byte @Nullable [] answer, @Nullable Throwable error, String address) {
        if (answer == null) {
            Throwable cause = error == null ? new IllegalStateException("no answer") : error;
            Failure failure = Calls.failure(cause, RawNode.NONE);
            goOn(answered && failure.certainty() != Failure.Certainty.NOT_DONE ? last : failure, address);
            return;
        }
        Failure failure;
        try {
            TaskCodec.Response<T> read = TaskCodec.read(answer, task);
            failure = read.failure();
            if (failure == null) {
                future.complete(read.result());
                return;
            }
        } catch (MalformedException e) {
            failure = new Failure(Failure.Kind.UNKNOWN, RawNode.NONE, "the answer cannot be read: " + e.getMessage());
        }
        String text = address + ": " + failure.text();
        if (failure.certainty() == Failure.Certainty.NOT_DONE) {
            future.completeExceptionally(new StartException(StartException.Kind.REFUSED, text));
        } else {
            answered = true;
            goOn(new Failure(failure.kind(), failure.leader(), text), address);
        }
    }

    private void goOn(Failure failure, String address) {
        last = failure;
        order.remove(address);
        order.add(address);
        if (failure.certainty() == Failure.Certainty.NOT_DONE) {
            refusing.add(address);
        } else {
            refusing.remove(address);
        }
        if (refusing.containsAll(addresses)) {
            future.completeExceptionally(new StartException(StartException.Kind.REFUSED, last.text()));
        } else {
            worker.schedule(this::choose, ++tries % order.size() == 0 ? PAUSE_NANOS : 0);
        }
    }
}
