package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.effects.state.OutboxAndTimerLogEntry;
import dev.coracle.internal.effects.state.OutboxAndTimerState;
import dev.coracle.internal.effects.state.PendingSideEffect;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Fires each due timer by proposing a log entry for it. Runs only on the leader, and only on its
 * {@code OutboxAndTimerThread}.
 */
public final class DueTimerProposer {
    private static final int MAX_IN_FLIGHT = 512;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The maximum length of a timer's name in a {@code FireTimer} log entry. A longer name might make the entry too
     * large. A timer with a longer name is fired by a {@code Fire} entry instead, which contains no name.
     */
    private static final int MAX_NAME_BYTES = 1024;

    private final OutboxAndTimerState state;
    private final GroupDeletionFence closure;
    private final OutboxAndTimerMemoryLimits limits;
    private final ProposalThrottle pacer;
    private final OutboxAndTimerEntryProposer proposals;
    private final OutboxAndTimerThread worker;

    private final LeaderWakeUpScheduler alarm;

    private boolean firing;

    /**
     * The maximum number of timers to fire in one batch of proposals. When a timer fires, it can schedule a new timer
     * that is due before the rest of the batch. Timers must fire in order, so the rest of the batch then has no effect,
     * and this limit is lowered.
     */
    private int batchLimit = MAX_IN_FLIGHT;

    public DueTimerProposer(
            OutboxAndTimerState state,
            GroupDeletionFence closure,
            OutboxAndTimerMemoryLimits limits,
            ProposalThrottle pacer,
            OutboxAndTimerEntryProposer proposals,
            OutboxAndTimerThread worker) {
        this.state = state;
        this.closure = closure;
        this.limits = limits;
        this.pacer = pacer;
        this.proposals = proposals;
        this.worker = worker;
        alarm = new LeaderWakeUpScheduler(proposals.timing(), worker);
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
            alarm.ringAt(firstMillis, nowMillis, again);
        } else if (limits.backlog.isFull() || closure.isComplete()) {
            // Timers cannot fire while the backlog of outgoing events and messages is full, or while the group is being
            // deleted. Check again later, because either condition can end without any change in this group's state.
            alarm.ringIn(proposals.timing().electionNanos(), again);
        } else {
            long knownIndex = state.recordedIndex();
            List<PendingSideEffect> due =
                    state.dueTimers(nowMillis, (int) Math.max(1, Math.min(batchLimit, pacer.window())));
            if (!due.isEmpty()) {
                fire(
                        due.stream()
                                .map(timer -> entryFor(timer, due.get(0), knownIndex))
                                .toList(),
                        again);
            }
        }
    }

    private OutboxAndTimerLogEntry entryFor(PendingSideEffect timer, PendingSideEffect first, long knownIndex) {
        return state.isRecording() && timer.name().length() <= MAX_NAME_BYTES
                ? new OutboxAndTimerLogEntry.FireTimer(
                        timer.name(), timer.id().index(), timer.timeMillis(), first.timeMillis(), knownIndex)
                : new OutboxAndTimerLogEntry.Fire();
    }

    private void fire(List<OutboxAndTimerLogEntry> entries, Runnable again) {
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
        for (OutboxAndTimerLogEntry entry : entries) {
            pacer.submit(deadlineNanos, reply, turn -> proposals.propose(entry, deadlineNanos, turn));
        }
    }
}
