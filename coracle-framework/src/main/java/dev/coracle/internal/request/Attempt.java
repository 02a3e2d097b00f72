package dev.coracle.internal.request;

import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Replies;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One task on its way to the leader, whoever that is, until its deadline. What is certainly not done is tried again, at
 * once when the leader changes and after a growing pause otherwise. An unknown outcome is reported to the caller, unless
 * doing the task twice is the same as doing it once.
 *
 * <p>At any moment one of these holds: the node has it, the network has it, it is parked on its route, or it has
 * ended. Each of them ends in a call of {@link #done}, {@link #failed} or {@link #wake}. Every failure reaches the caller
 * through {@link #end}.
 */
public final class Attempt<T extends @Nullable Object> implements SessionReply<T>, OverrunWatchdog.Request {
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /** What part of the time others get less, so that its own word arrives before the caller's patience ends. */
    private static final int MARGIN = 20;

    private final Route route;
    private final long number;
    private final LeaderTask<T> task;
    private final long deadlineNanos;
    private final Reply<? super T> outcome;
    private final AtomicBoolean parked = new AtomicBoolean();
    private long pauseNanos = FIRST_PAUSE_NANOS;

    /** How long a try may take, and when this one ends: with all others, unless it is tried in parts. */
    private long tryNanos;

    private long tryDeadlineNanos;
    private @Nullable Failure last;

    /** The last try with an unknown outcome. Once it is set, only the log can say that the task is not done. */
    private @Nullable Failure doubt;

    public Attempt(Route route, LeaderTask<T> task, long deadlineNanos, Reply<? super T> outcome) {
        this.route = route;
        this.number = route.nextAttempt();
        this.task = task;
        this.deadlineNanos = deadlineNanos;
        this.outcome = outcome;
        this.tryNanos = task.hasTryTimeout() ? route.firstTryNanos() : Long.MAX_VALUE;
        this.tryDeadlineNanos = deadlineNanos;
    }

    /** Tells it from the engine's other attempts; later ones have greater numbers. */
    public long number() {
        return number;
    }

    /** Tries once. Does not block. */
    public void begin() {
        begin(deadlineNanos - route.nanoTime());
    }

    /** Tries once. Does not block. The caller knows how long it is to the deadline: each look at the clock costs time. */
    void begin(long leftNanos) {
        boolean lastTry = tryNanos >= leftNanos;
        tryDeadlineNanos = lastTry ? deadlineNanos : deadlineNanos - leftNanos + tryNanos;
        if (leftNanos <= 0) {
            expire();
        } else if (route.hasStopped()) {
            failed(route.notRunning());
        } else {
            route.send(this, lastTry ? leftNanos : tryNanos);
        }
    }

    /** How long somebody who is asked may take, if the caller waits for {@code leftNanos}. */
    public static long lessMargin(long leftNanos) {
        return Math.max(1, leftNanos - leftNanos / MARGIN);
    }

    public LeaderTask<T> task() {
        return task;
    }

    /** When all tries must end. */
    @Override
    public long deadlineNanos() {
        return deadlineNanos;
    }

    /** When this try must end. */
    public long tryDeadlineNanos() {
        return tryDeadlineNanos;
    }

    /** Takes the answer of the member that was asked. */
    public void answered(byte[] answer, long leader) {
        TaskCodec.Response<T> read;
        route.overruns().enter(this);
        try {
            read = TaskCodec.read(answer, task);
        } catch (Throwable e) {
            // Also an error of the codec: nobody else would end the request.
            if (route.overruns().exit(this)) {
                String text = "it was done, and what came of it cannot be read: " + ApplicationCode.describe(e);
                end(new Failure(Failure.Kind.UNKNOWN, leader, text), false);
            }
            return;
        }
        if (!route.overruns().exit(this)) {
            return;
        }
        Failure failure = read.failure();
        if (failure == null) {
            done(read.result());
        } else if (read.refusedByLog()) {
            refusedByLog(failure);
        } else {
            failed(failure);
        }
    }

    /** Keeps the deadline while the result codec runs, until the returned reply is called. A late call is ignored. */
    public Reply<T> watched() {
        route.overruns().enter(this);
        return Replies.<T>of(
                result -> {
                    if (route.overruns().exit(this)) {
                        done(result);
                    }
                },
                failure -> {
                    if (route.overruns().exit(this)) {
                        failed(failure);
                    }
                });
    }

    @Override
    public void overran() {
        end(new Failure(Failure.Kind.TIMED_OUT, RawNode.NONE, "the codec has not decoded the result in time"), false);
    }

    @Override
    public void done(T result) {
        outcome.done(result);
    }

    @Override
    public void refusedByLog(Failure refusal) {
        end(refusal, true);
    }

    @Override
    public void failed(Failure failure) {
        if (!mayRepeat(failure)) {
            end(failure, false);
            return;
        }
        if (failure.certainty() == Failure.Certainty.UNKNOWN) {
            doubt = failure;
            // It may only be slow: more tries than these would make it slower.
            tryNanos = tryNanos > Long.MAX_VALUE / 2 ? Long.MAX_VALUE : 2 * tryNanos;
        }
        last = failure;
        long leftNanos = deadlineNanos - route.nanoTime();
        long pause = Math.min(pauseNanos, Math.max(0, leftNanos));
        pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
        // The node has just heard of another leader: nothing is to be waited for.
        boolean elsewhere = failure.kind() == Failure.Kind.NOT_LEADER
                && failure.leader() != RawNode.NONE
                && route.knowsLeader(failure.leader())
                && pauseNanos <= 4 * FIRST_PAUSE_NANOS;

        route.park(this, elsewhere ? 0 : pause);
    }

    private boolean mayRepeat(Failure failure) {
        return switch (failure.kind()) {
            case NOT_LEADER, NO_LEADER, TRANSFERRING, CHANGE_PENDING, LOST -> true;
            // A node that stops while another one leads is no obstacle; this one's end is.
            case STOPPED -> !route.hasStopped();
            case UNKNOWN, TIMED_OUT -> task.isIdempotent() && !route.hasStopped();
            // What may be done already must be found out; and a try that was too short says nothing of the next one.
            case OVERLOADED, NO_SPACE -> doubt != null || (task.hasTryTimeout() && hasTryEnded());
            case TOO_LARGE, REFUSED_CONFIG, REFUSED_TRANSFER, SNAPSHOT_FAILED, COMMAND_REFUSED -> false;
            case SESSION_EXPIRED, SESSION_IN_DOUBT, RESULT_GONE -> false;
        };
    }

    private boolean hasTryEnded() {
        return route.nanoTime() - tryDeadlineNanos >= 0;
    }

    /** Lets {@link #wake} and {@link #stop} take it. */
    void markParked() {
        parked.set(true);
    }

    /** Tries again, unless somebody else has woken it already. */
    void wake() {
        if (parked.compareAndSet(true, false)) {
            route.unpark(this);
            begin();
        }
    }

    /** Ends it, if it is parked, because the node stops. */
    public void stop(Failure failure) {
        if (parked.compareAndSet(true, false)) {
            route.unpark(this);
            end(failure, false);
        }
    }

    private void expire() {
        Failure failure = last;
        if (failure == null) {
            failure = new Failure(Failure.Kind.NO_LEADER, RawNode.NONE, "there was no time to begin");
        } else if (failure.kind() == Failure.Kind.NOT_LEADER) {
            failure = new Failure(
                    Failure.Kind.NO_LEADER, failure.leader(), "no leader was found in time: " + failure.text());
        }
        end(failure, false);
    }

    /** Reports the failure of the last try, with a certainty that holds for all tries. */
    private void end(Failure failure, boolean refusedByLog) {
        Failure earlier = doubt;
        boolean refusedQuery = task.isReadOnly() && failure.certainty() == Failure.Certainty.NOT_DONE;
        if (refusedByLog) {
            SessionReply.refuse(outcome, failure);
        } else if (earlier == null || refusedQuery || failure.certainty() == Failure.Certainty.UNKNOWN) {
            outcome.failed(failure);
        } else if (failure.kind() == Failure.Kind.SESSION_EXPIRED) {
            outcome.failed(new Failure(Failure.Kind.SESSION_IN_DOUBT, failure.leader(), failure.text()));
        } else {
            outcome.failed(new Failure(
                    earlier.kind(), earlier.leader(), earlier.text() + "; a later try failed: " + failure.text()));
        }
    }
}
