package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.settings.Timing;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The time for the entries of a group with effects or keys: the leader's calendar, corrected by the {@link ClockCheck}. After an
 * election, or when the calendar has been set, entries wait in their order for the next check. The {@link Pacer} bounds their number.
 * At all other times they take no lock here. Thread-safe.
 */
public final class EntryClock {
    /** A calendar counts as set when it has moved by more than this against the monotonic clock. */
    static final long JUMP_MILLIS = 1_000;

    static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The circumstances of a check, whose result holds while they last.
     *
     * @param offsetMillis the calendar less the monotonic clock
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

    private final NodeSlot node;
    private final Timing timing;
    private final RequestTimer timer;
    private final long originNanos;

    /** Guarded by this. Only the timer removes any. */
    private final Set<Waiting> waiting = new LinkedHashSet<>();

    /** True until the last waiting entry has been proposed, so that no other overtakes it. */
    private volatile boolean holding;

    private volatile Lead lead = new Lead(RawNode.NONE, 0);
    private volatile @Nullable Checked checked;
    private volatile boolean used;
    private Runnable check = () -> {};

    public EntryClock(NodeSlot node, Timing timing, RequestTimer timer) {
        this.node = node;
        this.timing = timing;
        this.timer = timer;
        originNanos = timing.nanoTime();
    }

    /** Sets what begins a check, on the timer. Called before the node runs. */
    public void checkBy(Runnable value) {
        check = value;
    }

    /** Begins the checks, which groups without effects and keys do not need. */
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

    /** Calls {@code propose} with the time for an entry, or fails {@code reply} with a certain outcome. */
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
        entry.reply.failed(node.hasStopped() ? node.notRunning() : Replies.failure(Failure.Kind.NO_LEADER, text));
    }

    /** Whether {@link #nowMillis} is up to date. If not, a check begins once the group has effects or keys. */
    boolean isChecked() {
        boolean valid = validAt(timing.clock().timeMillis()) != null;
        if (!valid && used) {
            wake();
        }
        return valid;
    }

    /** The time by which to decide what is due. It ignores a change of the calendar until that is checked. */
    long nowMillis() {
        long calendarMillis = timing.clock().timeMillis();
        Checked last = checked;
        if (last == null) {
            return calendarMillis;
        }
        long jumpMillis = offsetOf(calendarMillis, timing.nanoTime()) - last.basis.offsetMillis;
        return calendarMillis + last.correctionMillis - (Math.abs(jumpMillis) > JUMP_MILLIS ? jumpMillis : 0);
    }

    /** The time for reports and refusals. It trusts a change of the calendar until that is checked. */
    long estimateMillis() {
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

    /** What the calendar would show if it had not been set since. */
    long calendarMillisBy(Basis basis) {
        return basis.offsetMillis - offsetOf(0, timing.nanoTime());
    }

    /** Whether the leader is still the same, and the calendar has not been set. */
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

    /** Takes the result of a check, on the timer. */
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
                next.reply.failed(
                        new Failure(Failure.Kind.NOT_LEADER, leader, Ids.nameOf(node.id()) + " does not lead"));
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
