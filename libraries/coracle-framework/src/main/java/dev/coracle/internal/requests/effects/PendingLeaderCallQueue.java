package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.command.StateMachineCallTask;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the calls to a {@code DecidingStateMachine} from their arrival until the leader proposes their results.
 * Thread-safe.
 *
 * <p>A call is in one of three states: waiting, running, or answered (it has run, and its response is stored). Code
 * that removes a call from this queue must send that call's response or failure.
 *
 * <p>A call starts only while this member is the leader. After a loss of leadership, at most one call is therefore
 * still running. If that call hangs, it is failed, and clients are told which call it was.
 */
final class PendingLeaderCallQueue<R extends @Nullable Object> {
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * How long a call may run before it counts as hung, in election timeouts. The hang is thus detected before a leader
     * with a blocked state machine gives up its leadership, which takes three election timeouts.
     */
    private static final int HANG_TIMEOUTS = 2;

    private static final Failure LATE =
            ReplyCallbackFactory.failure(Failure.Kind.OVERLOADED, "the leader did not start the call in time");

    record Waiting<R extends @Nullable Object>(StateMachineCallTask<R> task, long deadlineNanos, Reply<R> reply) {
        long bytes() {
            return (long) task.request().length + PendingRequestTracker.REQUEST_OVERHEAD_BYTES;
        }
    }

    record Answered<R extends @Nullable Object>(Waiting<R> call, R answer) {}

    private final MemberTiming timing;
    private final EffectThread worker;
    private final long maxBytes;

    // The following fields are guarded by this object's lock.
    private final Deque<Waiting<R>> waiting = new ArrayDeque<>();
    private List<Answered<R>> answered = new ArrayList<>();
    private @Nullable Waiting<R> running;
    private long runningSinceNanos;
    private long waitingBytes;
    private boolean expiryIsDue;
    private Failure notLeading =
            ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "the member is not the leader yet");

    /** The term in which this member is the leader, or 0 if it is not. Written under the lock. */
    private volatile long term;

    PendingLeaderCallQueue(MemberTiming timing, EffectThread worker, long maxBytes) {
        this.timing = timing;
        this.worker = worker;
        this.maxBytes = maxBytes;
    }

    long term() {
        return term;
    }

    synchronized int size() {
        return waiting.size();
    }

    synchronized boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Queues a call and returns null, or returns the reason why the call is refused. */
    synchronized @Nullable Failure add(Waiting<R> call) {
        if (term == 0) {
            return notLeading;
        }
        if (waitingBytes + call.bytes() > maxBytes) {
            return ReplyCallbackFactory.failure(
                    Failure.Kind.OVERLOADED,
                    "calls of " + waitingBytes + " bytes are queued on the leader, maxPendingBytes is " + maxBytes);
        }
        waiting.add(call);
        waitingBytes += call.bytes();
        expireLater();
        return null;
    }

    /**
     * Marks the next waiting call as running, and returns it. Returns null if no call is waiting, or if this member is
     * no longer the leader in {@code turnTerm}, the term in which the current batch of calls began.
     */
    synchronized @Nullable Waiting<R> begin(long turnTerm) {
        Check.that(running == null, "a call was neither answered nor refused");
        running = turnTerm == term ? waiting.poll() : null;
        if (running != null) {
            waitingBytes -= running.bytes();
            runningSinceNanos = timing.nanoTime();
        }
        return running;
    }

    /**
     * Stores the response to the running call until the current batch of calls ends. Fails the call instead if this
     * member is no longer the leader in {@code turnTerm}, the term in which the batch began.
     */
    void answer(Waiting<R> call, R answer, long turnTerm) {
        Failure failure;
        synchronized (this) {
            if (turnTerm == term) {
                Check.that(call.equals(running), "a call was answered twice");
                answered.add(new Answered<>(call, answer));
                running = null;
                return;
            }
            failure = notLeading;
        }
        refuse(call, failure);
    }

    /** Fails the given call if it is the one that is currently being executed, and does nothing otherwise. */
    void refuse(Waiting<R> call, Failure failure) {
        synchronized (this) {
            if (!call.equals(running)) {
                return;
            }
            running = null;
        }
        call.reply.failed(failure);
    }

    /**
     * Ends the current batch of calls, and returns the calls with their responses. Returns null if this member is no
     * longer the leader in the term {@code turnTerm}. The calls have then already been failed as having had no effect,
     * so their results must not be proposed.
     */
    synchronized @Nullable List<Answered<R>> endTurn(long turnTerm) {
        Check.that(running == null, "a call was neither answered nor refused");
        List<Answered<R>> all = answered;
        answered = new ArrayList<>();
        return turnTerm == term ? all : null;
    }

    /** Sets the term in which this member leads, or 0 if it does not, and fails the calls of the previous term. */
    void setTerm(long next, Failure failure) {
        List<Waiting<R>> failed = new ArrayList<>();
        synchronized (this) {
            notLeading = failure;
            if (next == term) {
                return;
            }
            term = next;
            answered.forEach(each -> failed.add(each.call));
            answered.clear();
            failed.addAll(remove(call -> true));
            Waiting<R> slow = running;
            if (slow != null) {
                Failure hung = ReplyCallbackFactory.refused(
                        Reason.HUNG_CALL,
                        Reason.HUNG_CALL.words()
                                + " the state machine of its leader, so it is not repeated at another member. Make it faster");
                worker.schedule(
                        () -> refuse(slow, hung),
                        Math.max(0, runningSinceNanos + HANG_TIMEOUTS * timing.electionNanos() - timing.nanoTime()));
            }
        }
        failed.forEach(call -> call.reply.failed(failure));
    }

    void failRunning(Failure failure) {
        Waiting<R> last;
        synchronized (this) {
            last = running;
        }
        if (last != null) {
            refuse(last, failure);
        }
    }

    /**
     * Returns a hash of the running call's request if that call is slow, and otherwise 0. A client compares this hash
     * ({@link MemberList#slowQuery}) with that of its own request, to find out whether its call is the slow one.
     */
    synchronized long slowCall() {
        return running == null || (term != 0 && timing.nanoTime() - runningSinceNanos < SLOW_NANOS)
                ? 0
                : MemberList.fingerprint(running.task.request());
    }

    void failWaiting(Failure failure) {
        remove(call -> true).forEach(call -> call.reply.failed(failure));
    }

    private synchronized List<Waiting<R>> remove(Predicate<Waiting<R>> which) {
        List<Waiting<R>> removed = new ArrayList<>();
        waiting.removeIf(call -> which.test(call) && removed.add(call));
        waitingBytes -= removed.stream().mapToLong(Waiting::bytes).sum();
        return removed;
    }

    private void expireLater() {
        if (!expiryIsDue && !waiting.isEmpty()) {
            expiryIsDue = true;
            worker.scheduleWithin(this::expire, timing.tickNanos());
        }
    }

    private void expire() {
        long nowNanos = timing.nanoTime();
        remove(call -> call.deadlineNanos - nowNanos <= 0).forEach(call -> call.reply.failed(LATE));
        synchronized (this) {
            expiryIsDue = false;
            expireLater();
        }
    }
}
