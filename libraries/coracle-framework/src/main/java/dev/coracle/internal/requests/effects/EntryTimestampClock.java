package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the timestamps for the log entries of a group that uses effects or idempotency keys. A timestamp is the
 * leader's wall clock, corrected by the {@link ClockSkewMonitor}'s comparison with the other members. After an election
 * or a jump of the wall clock, entries wait in order for a new comparison. At all other times, this class takes no
 * lock. Thread-safe.
 */
public final class EntryTimestampClock {
    /**
     * The wall clock is considered to have jumped if it has moved by more than this relative to the monotonic clock.
     */
    static final long JUMP_MILLIS = 1_000;

    static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The leader and the clock offset at the time of a clock skew check. The check's result stays valid until the
     * leader changes or the wall clock jumps.
     *
     * @param offsetMillis the wall clock minus the monotonic clock
     */
    record Basis(Lead lead, long nanos, long offsetMillis) {}

    record Lead(long leader, long term) {}

    private record Checked(Basis basis, long correctionMillis) {}

    private static final class Waiting {
        final Reply<?> reply;
        final LongConsumer propose;

        Waiting(Reply<?> reply, LongConsumer propose) {
            this.reply = reply;
            this.propose = propose;
        }
    }

    private final DeferredRaftNodeReference node;
    private final MemberTiming timing;
    private final RetryAndDeadlineScheduler timer;
    private final long originNanos;

    /**
     * The log entries that cannot get a timestamp until the local clock has been compared with the other members'
     * clocks. Guarded by {@code this}. Only the timer thread removes elements.
     */
    private final Set<Waiting> waiting = new LinkedHashSet<>();

    /**
     * Whether any log entry is queued for a timestamp, or is currently being proposed from that queue. If so, new
     * entries must queue too, so that entries are proposed in order.
     */
    private volatile boolean holding;

    private volatile Lead lead = new Lead(RawNode.NONE, 0);
    private volatile @Nullable Checked checked;
    private volatile boolean used;
    private Runnable check = () -> {};

    public EntryTimestampClock(DeferredRaftNodeReference node, MemberTiming timing, RetryAndDeadlineScheduler timer) {
        this.node = node;
        this.timing = timing;
        this.timer = timer;
        originNanos = timing.nanoTime();
    }

    /**
     * Sets the task that starts a comparison of the local clock with the other members' clocks. The task runs on the
     * timer thread. This method must be called before the Raft node starts.
     */
    public void checkBy(Runnable value) {
        check = value;
    }

    /**
     * Enables the comparisons of the local clock with the other members' clocks. Only groups that use events, messages,
     * timers or idempotency keys need these comparisons.
     */
    public void use() {
        if (!used) {
            used = true;
            wake();
        }
    }

    boolean isUsed() {
        return used;
    }

    void onLeader(long leader, long term) {
        lead = new Lead(leader, term);
        if (used) {
            wake();
        }
    }

    /**
     * Calls {@code propose} with the timestamp for an entry. If no timestamp is available in time, fails {@code reply}
     * with an error that tells the caller that its request had no effect.
     */
    void stamp(long deadlineNanos, Reply<?> reply, LongConsumer propose) {
        long calendarMillis = timing.clock().timeMillis();
        Checked valid = validAt(calendarMillis);
        if (valid != null && !holding && valid.basis.lead.leader == node.id()) {
            propose.accept(calendarMillis + valid.correctionMillis);
            return;
        }
        Waiting entry = new Waiting(reply, propose);
        synchronized (this) {
            used = true;
            holding = true;
            waiting.add(entry);
        }
        long leftNanos = Math.max(0, deadlineNanos - timing.nanoTime());
        timer.schedule(() -> expire(entry), Math.min(leftNanos, 2 * timing.requestNanos()));
        wake();
    }

    private void expire(Waiting entry) {
        synchronized (this) {
            if (!waiting.remove(entry)) {
                return;
            }
        }
        String text = lead.leader == node.id()
                ? "the leader could not compare its clock with those of a majority in time"
                : "no leader was known before the deadline";
        entry.reply.failed(
                node.hasStopped() ? node.notRunning() : ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, text));
    }

    /**
     * Returns whether there is a valid result from comparing the local clock with the other members' clocks. If there
     * is none and comparisons are enabled, starts a new comparison.
     */
    boolean isChecked() {
        boolean valid = validAt(timing.clock().timeMillis()) != null;
        if (!valid && used) {
            wake();
        }
        return valid;
    }

    /**
     * Returns the time that decides which timers are due and which idempotency keys have expired. A jump of the wall
     * clock is ignored until the clock has been compared with the other members' clocks.
     */
    long nowMillis() {
        long calendarMillis = timing.clock().timeMillis();
        Checked last = checked;
        if (last == null) {
            return calendarMillis;
        }
        long jumpMillis = offsetOf(calendarMillis, timing.nanoTime()) - last.basis.offsetMillis;
        return calendarMillis + last.correctionMillis - (Math.abs(jumpMillis) > JUMP_MILLIS ? jumpMillis : 0);
    }

    /**
     * Returns the current wall-clock time for use in status reports and error messages. If the wall clock jumps, the
     * result jumps immediately too, whereas {@link #nowMillis} ignores the jump at first.
     */
    public long estimateMillis() {
        long calendarMillis = timing.clock().timeMillis();
        Checked valid = validAt(calendarMillis);
        return calendarMillis + (valid == null ? 0 : valid.correctionMillis);
    }

    boolean isOutvoted() {
        Checked last = checked;
        return last != null && last.correctionMillis != 0;
    }

    Basis basis() {
        long nanos = timing.nanoTime();
        return new Basis(lead, nanos, offsetOf(timing.clock().timeMillis(), nanos));
    }

    /** Returns the time that the wall clock would show now if it had not jumped since {@code basis} was recorded. */
    long calendarMillisBy(Basis basis) {
        return basis.offsetMillis - offsetOf(0, timing.nanoTime());
    }

    /** Returns whether the leader is unchanged and the wall clock has not jumped since {@code basis} was recorded. */
    boolean holds(Basis basis) {
        return holds(basis, timing.clock().timeMillis(), timing.nanoTime());
    }

    private boolean holds(Basis basis, long calendarMillis, long nanos) {
        return basis.lead.equals(lead) && Math.abs(offsetOf(calendarMillis, nanos) - basis.offsetMillis) <= JUMP_MILLIS;
    }

    private @Nullable Checked validAt(long calendarMillis) {
        Checked last = checked;
        long nanos = timing.nanoTime();
        return last != null && nanos - last.basis.nanos < MAX_AGE_NANOS && holds(last.basis, calendarMillis, nanos)
                ? last
                : null;
    }

    private long offsetOf(long calendarMillis, long nanos) {
        return calendarMillis - TimeUnit.NANOSECONDS.toMillis(nanos - originNanos);
    }

    /**
     * Stores the result of comparing the local clock with the other members' clocks, and proposes the log entries that
     * were waiting for this result. Called on the timer thread.
     */
    void onChecked(Basis basis, long correctionMillis) {
        checked = new Checked(basis, correctionMillis);
        release();
    }

    private void wake() {
        timer.schedule(this::release, 0);
    }

    private void release() {
        while (!node.hasStopped()) {
            long leader = lead.leader;
            long calendarMillis = timing.clock().timeMillis();
            Checked valid = validAt(calendarMillis);
            boolean waits = leader == RawNode.NONE || (leader == node.id() && valid == null);
            Waiting next = waits ? null : takeNext();
            if (next == null) {
                if (valid == null) {
                    check.run();
                }
                return;
            } else if (valid != null && leader == node.id()) {
                next.propose.accept(calendarMillis + valid.correctionMillis);
            } else {
                next.reply.failed(new Failure(
                        Failure.Kind.NOT_LEADER, leader, MemberIds.nameOf(node.id()) + " is not the leader"));
            }
        }
    }

    private synchronized @Nullable Waiting takeNext() {
        holding = !waiting.isEmpty();
        Waiting next = holding ? waiting.iterator().next() : null;
        waiting.remove(next);
        return next;
    }
}
