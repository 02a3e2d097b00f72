package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.node.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Logs an entry for each timer whose time has come. Confined to the leader's worker. */
public final class TimerFiring {
    private static final int MAX_IN_FLIGHT = 512;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The longest sleep. It bounds the delay when the clock is set forward, and the wake-ups that the worker holds. */
    private static final long MAX_SLEEP_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private final EffectState state;
    private final Limits limits;
    private final Pacer pacer;
    private final Proposals proposals;
    private final EffectThread worker;

    /** When the worker will wake up, by the monotonic clock; the earliest comes first. */
    private final Deque<Long> ringsAtNanos = new ArrayDeque<>();

    private boolean firing;

    public TimerFiring(EffectState state, Limits limits, Pacer pacer, Proposals proposals, EffectThread worker) {
        this.state = state;
        this.limits = limits;
        this.pacer = pacer;
        this.proposals = proposals;
        this.worker = worker;
    }

    /** @param again asks for another call */
    void advance(Runnable again) {
        long firstMillis = firing ? Long.MAX_VALUE : state.counts().firstTimerMillis();
        if (firstMillis == Long.MAX_VALUE) {
            return;
        }
        long nowMillis = proposals.nowMillis();
        if (firstMillis > nowMillis) {
            ringIn(TimeUnit.MILLISECONDS.toNanos(Math.min(firstMillis - nowMillis, MAX_SLEEP_MILLIS)), again);
        } else if (limits.backlog.isFull()) {
            // On a host the limit may rise without any change in this group.
            ringIn(proposals.timing().electionNanos(), again);
        } else {
            fire(Math.max(1, state.countDueTimers(nowMillis, (int) Math.min(MAX_IN_FLIGHT, pacer.window()))), again);
        }
    }

    private void ringIn(long delayNanos, Runnable again) {
        long atNanos = proposals.timing().nanoTime() + delayNanos;
        // The calendar has only milliseconds, so the same timer gives slightly different wake-ups.
        if (ringsAtNanos.isEmpty() || ringsAtNanos.getFirst() - atNanos > TimeUnit.MILLISECONDS.toNanos(1)) {
            ringsAtNanos.addFirst(atNanos);
            worker.schedule(
                    () -> {
                        ringsAtNanos.removeFirst();
                        again.run();
                    },
                    delayNanos);
        }
    }

    private void fire(int count, Runnable again) {
        firing = true;
        AtomicInteger open = new AtomicInteger(count);
        AtomicBoolean failed = new AtomicBoolean();
        Runnable countDown = () -> {
            if (open.decrementAndGet() == 0) {
                worker.schedule(
                        () -> {
                            firing = false;
                            again.run();
                        },
                        failed.get() ? RETRY_NANOS : 0);
            }
        };
        Reply<@Nullable Object> reply = Replies.<@Nullable Object>of(applied -> countDown.run(), failure -> {
            failed.set(true);
            countDown.run();
        });
        long deadlineNanos = proposals.timing().requestDeadlineNanos();
        for (int i = 0; i < count; i++) {
            pacer.submit(deadlineNanos, reply, turn -> proposals.propose(new EffectEntry.Fire(), deadlineNanos, turn));
        }
    }
}
