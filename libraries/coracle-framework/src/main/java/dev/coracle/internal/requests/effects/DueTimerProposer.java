package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.PendingEffect;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Fires each due timer by proposing a log entry for it. Runs only on the leader, and only on its
 * {@code EffectThread}.
 */
public final class DueTimerProposer {
    private static final int MAX_IN_FLIGHT = 512;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The maximum length of a timer's name in a {@code FireTimer} log entry. A longer name might make the entry too
     * large. A timer with a longer name is fired by a {@code Fire} entry instead, which contains no name.
     */
    private static final int MAX_NAME_BYTES = 1024;

    private final EffectState state;
    private final GroupDeletionFence deletionFence;
    private final EffectMemoryLimits limits;
    private final ProposalThrottle throttle;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;

    private final LeaderWakeUpScheduler wakeUps;

    private boolean firing;

    /**
     * The maximum number of timers to fire in one batch of proposals. When a timer fires, it can schedule a new timer
     * that is due before the rest of the batch. Timers must fire in order, so the rest of the batch then has no effect,
     * and this limit is lowered.
     */
    private int batchLimit = MAX_IN_FLIGHT;

    public DueTimerProposer(
            EffectState state,
            GroupDeletionFence deletionFence,
            EffectMemoryLimits limits,
            ProposalThrottle throttle,
            EffectEntryProposer proposals,
            EffectThread worker) {
        this.state = state;
        this.deletionFence = deletionFence;
        this.limits = limits;
        this.throttle = throttle;
        this.proposals = proposals;
        this.worker = worker;
        wakeUps = new LeaderWakeUpScheduler(proposals.timing(), worker);
    }

    /**
     * Fires the timers that are due, or schedules a wake-up for the next one.
     *
     * @param again requests another call of this method
     */
    void advance(Runnable again) {
        long firstMillis = firing || state.origin().isHeldCopy()
                ? Long.MAX_VALUE
                : state.counts().firstTimerMillis();
        if (firstMillis == Long.MAX_VALUE) {
            return;
        }
        long nowMillis = proposals.nowMillis();
        if (firstMillis > nowMillis) {
            wakeUps.ringAt(firstMillis, nowMillis, again);
        } else if (limits.backlog.isFull() || deletionFence.isComplete()) {
            // Timers cannot fire while the backlog of outgoing events and messages is full, or while the group is being
            // deleted. Check again later, because either condition can end without any change in this group's state.
            wakeUps.ringIn(proposals.timing().electionNanos(), again);
        } else {
            long knownIndex = state.recordedIndex();
            List<PendingEffect> due =
                    state.dueTimers(nowMillis, (int) Math.max(1, Math.min(batchLimit, throttle.window())));
            if (!due.isEmpty()) {
                fire(
                        due.stream()
                                .map(timer -> entryFor(timer, due.get(0), knownIndex))
                                .toList(),
                        again);
            }
        }
    }

    private EffectLogEntry entryFor(PendingEffect timer, PendingEffect first, long knownIndex) {
        return state.isRecording() && timer.name().length() <= MAX_NAME_BYTES
                ? new EffectLogEntry.FireTimer(
                        timer.name(), timer.id().index(), timer.timeMillis(), first.timeMillis(), knownIndex)
                : new EffectLogEntry.Fire();
    }

    private void fire(List<EffectLogEntry> entries, Runnable again) {
        firing = true;
        AtomicInteger open = new AtomicInteger(entries.size());
        AtomicInteger fired = new AtomicInteger();
        AtomicBoolean failed = new AtomicBoolean();
        Runnable countDown = () -> {
            if (open.decrementAndGet() == 0) {
                worker.schedule(
                        () -> {
                            firing = false;
                            batchLimit = Math.min(
                                    MAX_IN_FLIGHT, 1 + 2 * (fired.get() < entries.size() ? fired.get() : batchLimit));
                            again.run();
                        },
                        failed.get() ? RETRY_NANOS : 0);
            }
        };
        Reply<@Nullable Object> reply = ReplyCallbackFactory.<@Nullable Object>of(
                hasFired -> {
                    fired.addAndGet(Objects.equals(hasFired, true) ? 1 : 0);
                    countDown.run();
                },
                failure -> {
                    failed.set(true);
                    countDown.run();
                });
        long deadlineNanos = proposals.timing().requestDeadlineNanos();
        for (EffectLogEntry entry : entries) {
            throttle.submit(deadlineNanos, reply, turn -> proposals.propose(entry, deadlineNanos, turn));
        }
    }
}
