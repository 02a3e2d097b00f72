package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.OutcomeDivergenceDetector;
import dev.coracle.internal.state.machine.OutcomeRecord;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.transport.SequencedReply;
import dev.coracle.raft.RawNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Proposes a leader's entries, and adds {@linkplain OutcomeRecord records} of earlier commands' outcomes to them. A record
 * gets an entry of its own only if no other entry follows soon, or before a handover. Thread-safe.
 */
public final class OutcomeRecorder {
    /** How often a leader looks for outcomes that no entry has carried. An outcome waits at most twice as long. */
    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The minimum interval between two commands that carry a record. */
    private static final long SPACING_MILLIS = 10;

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final byte[] OWN_ENTRY = new EffectLogEntry.RecordOutcomes().encode();

    private final ReplicatedState<?, ?> replica;
    private final OutcomeDivergenceDetector outcomes;
    private final DeferredRaftNodeReference node;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;
    private final int maxEntryBytes;
    private final AtomicBoolean isWatching = new AtomicBoolean();

    /** The number of handovers in progress, during which no entry is proposed. */
    private final AtomicInteger pauses = new AtomicInteger();

    /** The last index of the latest record that was proposed, or 0 if a proposal has failed since. */
    private volatile long proposedIndex;

    private volatile long proposedMillis;

    /** Whether a command may have been proposed after the last entry of this class. */
    private volatile boolean mayHavePending;

    public OutcomeRecorder(
            ReplicatedState<?, ?> replica,
            DeferredRaftNodeReference node,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing,
            int maxCommandBytes) {
        this.replica = replica;
        this.node = node;
        this.timer = timer;
        this.timing = timing;
        outcomes = replica.outcomes();
        maxEntryBytes = maxCommandBytes + replica.format().overheadBytes();
        outcomes.connect(this::watch, () -> {
            RaftNode running = node.get();
            return running == null ? 0 : running.view().commit();
        });
    }

    public void onLeader(long leader, long term) {
        if (leader == node.id()) {
            outcomes.onElected(term);
        }
    }

    /** Proposes an entry, unless this member's outcomes differ from the log, or it is handing over. */
    public void propose(byte[] data, long timeMillis, long deadlineNanos, Reply<@Nullable Object> reply) {
        propose(data, timeMillis, false, deadlineNanos, reply);
    }

    /** Proposes an entry like {@link #propose(byte[], long, long, Reply)}, but can insist on a record. */
    public void propose(
            byte[] data, long timeMillis, boolean mustRecord, long deadlineNanos, Reply<@Nullable Object> reply) {
        Failure refusal = outcomes.refusal();
        if (refusal != null) {
            reply.failed(refusal);
        } else if (pauses.get() > 0 && leads()) {
            reply.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.TRANSFERRING, "leadership is being transferred to another node"));
        } else {
            if (!mayHavePending) {
                mayHavePending = true;
            }
            boolean records = mustRecord || Math.abs(timeMillis - proposedMillis) >= SPACING_MILLIS;
            append(data, timeMillis, records, deadlineNanos, reply);
        }
    }

    @SuppressWarnings("NullAway") // The checker loses the reply's nullable type argument in the anonymous class.
    private void append(
            byte[] data, long timeMillis, boolean records, long deadlineNanos, Reply<@Nullable Object> reply) {
        RaftNode running = node.get();
        OutcomeRecord record = records ? outcomes.nextRecord(maxEntryBytes - data.length) : null;
        if (running == null) {
            reply.failed(node.notRunning());
        } else if (record == null) {
            running.propose(data, replica.format().commandContext(timeMillis), deadlineNanos, reply);
        } else {
            proposedMillis = timeMillis;
            proposedIndex = record.last();
            Reply<@Nullable Object> watched = new Reply<@Nullable Object>() {
                @Override
                public void done(@Nullable Object result) {
                    reply.done(result);
                }

                @Override
                public void done(@Nullable Object result, long index) {
                    reply.done(result, index);
                }

                @Override
                public void failed(Failure failure) {
                    proposedIndex = 0;
                    reply.failed(failure);
                }
            };
            running.propose(
                    data, record.toContext(timeMillis), deadlineNanos, SequencedReply.keepPosition(reply, watched));
        }
    }

    private boolean leads() {
        return node.leader() == node.id();
    }

    private long lastUnrecorded() {
        return leads() ? outcomes.lastUnrecorded() : 0;
    }

    private void watch() {
        long due = lastUnrecorded();
        if (due != 0 && !timer.isClosed() && isWatching.compareAndSet(false, true)) {
            timer.schedule(
                    () -> {
                        if (proposedIndex < due && lastUnrecorded() != 0) {
                            appendOwnEntry(() -> {});
                        }
                        isWatching.set(false);
                        watch();
                    },
                    PERIOD_NANOS);
        }
    }

    private void appendOwnEntry(Runnable next) {
        mayHavePending = false;
        append(
                OWN_ENTRY,
                timing.clock().timeMillis(),
                true,
                timing.requestDeadlineNanos(),
                ReplyCallbackFactory.<@Nullable Object>of(done -> next.run(), failure -> next.run()));
    }

    /**
     * Refuses further entries until {@link #resume}, and records the outcomes of those that were proposed, because the
     * next leader cannot. The future completes after at most {@code timeoutNanos}, and never fails.
     */
    public CompletableFuture<?> pause(long timeoutNanos) {
        CompletableFuture<Boolean> recorded = new CompletableFuture<>();
        Runnable end = () -> recorded.complete(true);
        pauses.incrementAndGet();
        if (isActive() && leads() && (mayHavePending || lastUnrecorded() != 0)) {
            timer.schedule(end, timeoutNanos);
            // Once the first entry is applied, so are all commands before it.
            appendOwnEntry(() -> {
                if (lastUnrecorded() == 0) {
                    end.run();
                } else {
                    appendOwnEntry(end);
                }
            });
        } else {
            end.run();
        }
        return recorded;
    }

    public void resume() {
        pauses.decrementAndGet();
    }

    public boolean isActive() {
        return outcomes.isActiveAt(replica.required().level()) && outcomes.difference() == null;
    }

    /**
     * Prepares for this member's stop. A leader records its outcomes. A follower waits briefly for the record of the
     * commands in its log, because the leader may need it for a majority. The future never fails.
     */
    public CompletableFuture<?> beforeStop() {
        RaftNode running = node.get();
        CompletableFuture<Boolean> recorded = new CompletableFuture<>();
        long timeoutNanos = 2 * PERIOD_NANOS + timing.electionNanos() / 2;
        if (running == null || !isActive() || node.leader() == RawNode.NONE) {
            recorded.complete(true);
        } else if (leads()) {
            return pause(timeoutNanos);
        } else {
            timer.schedule(() -> recorded.complete(true), timeoutNanos);
            running.status(
                    timing.nanoTime() + timeoutNanos,
                    ReplyCallbackFactory.of(
                            status -> awaitRecord(running, status.lastIndex(), recorded),
                            failure -> recorded.complete(true)));
        }
        return recorded;
    }

    private void awaitRecord(RaftNode running, long index, CompletableFuture<Boolean> recorded) {
        boolean awaits = running.view().applied() < index || outcomes.awaitsRecord(index, node.term());
        if (awaits && !recorded.isDone() && node.leader() != RawNode.NONE && !timer.isClosed()) {
            timer.schedule(() -> awaitRecord(running, index, recorded), POLL_NANOS);
        } else {
            recorded.complete(true);
        }
    }
}
