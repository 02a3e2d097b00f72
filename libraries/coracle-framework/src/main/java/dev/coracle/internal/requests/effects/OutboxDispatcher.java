package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.internal.state.effects.PendingEffect;
import dev.coracle.node.Failure;
import dev.coracle.node.text.LogText;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Sends the pending events and messages of each outbox, one batch at a time, and retries failed batches with backoff.
 * Runs only on the leader. All methods are confined to one worker thread, unless they say otherwise.
 */
public final class OutboxDispatcher {
    /** The maximum size of a batch. That is enough for about 2,000 small events or messages. */
    private static final long BATCH_BYTES = 256 << 10;

    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * The delivery progress of one outbox. It is kept across leader changes, because a delivery that the receiver has
     * confirmed stays confirmed.
     */
    private static final class Progress {
        /** The ID of the last event or message whose delivery the receiver has confirmed. */
        EffectId confirmed = EffectId.NONE;

        /** Whether a batch is in flight, or the backoff after a failed batch is still running. */
        boolean busy;

        long pauseNanos;

        long batchBytes = BATCH_BYTES;
    }

    /**
     * Describes a failed attempt to deliver a batch of events or messages.
     *
     * @param last the ID of the last event or message in the batch
     * @param text the reason for the failure
     */
    private record Problem(EffectId last, String text) {}

    private final EffectState state;
    private final OutboxBatchSender publishers;
    private final OutboxBatchSender messages;
    private final DeliveryAckProposer acknowledgements;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;
    private final MemberLogger log;
    private final Map<OutboxQueueId, Progress> outboxes = new HashMap<>();
    private final Map<OutboxQueueId, Problem> problems = new ConcurrentHashMap<>();
    private volatile long lastHeldMillis;

    public OutboxDispatcher(
            EffectState state,
            EventBatchSender publishers,
            InterGroupMessageSender messages,
            EffectEntryProposer proposals,
            EffectThread worker,
            MemberLogger log) {
        this.state = state;
        this.publishers = publishers;
        this.messages = messages;
        this.proposals = proposals;
        this.worker = worker;
        this.log = log;
        acknowledgements = new DeliveryAckProposer(proposals, worker);
    }

    /**
     * Returns why the last delivery from an outbox failed. Returns an empty string if it succeeded, or if its events or
     * messages are no longer pending. Thread-safe.
     */
    String problemOf(OutboxQueueId address) {
        Problem problem = problems.get(address);
        return problem == null || state.countUpTo(address, problem.last) == 0 ? "" : problem.text;
    }

    /** Returns the time of the last delivery attempt that had to wait for an operator's release, or 0. Thread-safe. */
    long lastHeldMillis() {
        return lastHeldMillis;
    }

    static boolean isHeld(String problem) {
        return problem.equals(EventBatchSender.HELD) || problem.equals(InterGroupMessageSender.HELD);
    }

    /**
     * Sends the next batch of events or messages from each outbox that has no batch in flight. Also proposes log
     * entries that record the deliveries that receivers have confirmed.
     *
     * @param again schedules another call of this method
     */
    void advance(Runnable again) {
        Set<OutboxQueueId> pending = new HashSet<>();
        for (OutboxQueueId address : state.pendingAddresses()) {
            pending.add(address);
            Progress progress = outboxes.computeIfAbsent(address, absent -> new Progress());
            EffectState.Batch batch =
                    progress.busy ? null : state.batchAfter(address, progress.confirmed, progress.batchBytes);
            if (batch != null) {
                progress.busy = true;
                OutboxBatchSender sender = address.kind() == OutboxQueueId.Kind.TOPIC ? publishers : messages;
                sender.send(
                        batch,
                        worker.reply(
                                receipt -> onReceipt(batch, progress, receipt, again),
                                failure -> onFailure(batch, progress, failure, again)));
            }
        }
        outboxes.entrySet().removeIf(entry -> !entry.getValue().busy && !pending.contains(entry.getKey()));
        problems.keySet().retainAll(pending);
        acknowledgements.advance(again);
    }

    private void onReceipt(EffectState.Batch batch, Progress progress, DeliveryReceipt receipt, Runnable again) {
        OutboxQueueId address = batch.address();
        if (progress.batchBytes < BATCH_BYTES) {
            progress.batchBytes = Math.min(BATCH_BYTES, 2 * Math.max(progress.batchBytes, bytesOf(batch)));
        }
        if (receipt.last().isAfter(progress.confirmed)) {
            progress.confirmed = receipt.last();
            acknowledgements.add(address, receipt);
        }
        problems.remove(address);
        progress.pauseNanos = 0;
        progress.busy = false;
        again.run();
    }

    private static long bytesOf(EffectState.Batch batch) {
        return batch.items().stream().mapToLong(PendingEffect::bytes).sum();
    }

    private void onFailure(EffectState.Batch batch, Progress progress, Failure failure, Runnable again) {
        OutboxQueueId address = batch.address();
        if (address.kind() == OutboxQueueId.Kind.TOPIC) {
            // Shrink the next batch. After the first failure, halve it, in case the receiver limits the request size.
            // After further failures, send only the oldest pending event, so that an operator can tell which event is
            // failing.
            progress.batchBytes = progress.pauseNanos == 0 ? bytesOf(batch) / 2 : 1;
        }
        String problem = LogText.oneLine(MessagePayload.shortened(
                address.kind() == OutboxQueueId.Kind.TOPIC ? failure.text() : MemberIds.namingHosts(failure.text())));
        if (isHeld(problem)) {
            lastHeldMillis = proposals.clock().estimateMillis();
        }
        problems.put(address, new Problem(batch.last(), problem));
        long pauseNanos = Math.max(FIRST_PAUSE_NANOS, Math.min(2 * progress.pauseNanos, MAX_PAUSE_NANOS));
        if (pauseNanos == MAX_PAUSE_NANOS && progress.pauseNanos < MAX_PAUSE_NANOS) {
            log.delay(EffectStatusReporter.nameOf(address) + " wait: " + problem);
        }
        progress.pauseNanos = pauseNanos;
        worker.schedule(
                () -> {
                    progress.busy = false;
                    again.run();
                },
                pauseNanos);
    }
}
