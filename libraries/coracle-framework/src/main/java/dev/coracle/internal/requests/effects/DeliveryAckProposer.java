package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.OutboxQueueId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes the acknowledgements of delivered events and messages to the Raft log, batching many of them into one entry.
 * Confined to the leader's worker.
 */
final class DeliveryAckProposer {
    /**
     * The pause after each acknowledgement entry, during which further acknowledgements are collected. Its only cost is
     * that the memory of delivered events and messages is freed slightly later.
     */
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The maximum size of a log entry with acknowledgements. It is below every group's limit on the entry size. */
    private static final int MAX_BYTES = 3_500;

    /**
     * The number of bytes that each acknowledgement adds to a log entry, in addition to the name of its topic or
     * recipient.
     */
    private static final int ID_BYTES = 25;

    private final EffectEntryProposer proposals;
    private final EffectThread worker;

    /**
     * The acknowledgements that have not been written to the log yet. They are kept in order of arrival, so that no
     * topic or recipient waits indefinitely.
     */
    private final Map<OutboxQueueId, EffectId> unlogged = new LinkedHashMap<>();

    /**
     * The highest backup number that any recipient has included in an acknowledgement. Groups exchange this number (the
     * mark) so that a backup of several groups is consistent.
     */
    private long mark;

    private boolean busy;

    DeliveryAckProposer(EffectEntryProposer proposals, EffectThread worker) {
        this.proposals = proposals;
        this.worker = worker;
    }

    void add(OutboxQueueId address, DeliveryReceipt receipt) {
        mark = Math.max(mark, receipt.mark());
        unlogged.put(address, receipt.last());
    }

    void advance(Runnable again) {
        if (busy || unlogged.isEmpty()) {
            return;
        }
        Map<OutboxQueueId, EffectId> ids = new LinkedHashMap<>();
        int bytes = 0;
        for (var receipts = unlogged.entrySet().iterator();
                receipts.hasNext() && bytes < MAX_BYTES;
                receipts.remove()) {
            Map.Entry<OutboxQueueId, EffectId> receipt = receipts.next();
            ids.put(receipt.getKey(), receipt.getValue());
            bytes += ID_BYTES + receipt.getKey().name().length();
        }
        busy = true;
        long restNanos = unlogged.isEmpty() ? REST_NANOS : 0;
        proposals.propose(
                new EffectLogEntry.Acknowledge(mark, ids),
                worker.<@Nullable Object>reply(applied -> rest(restNanos, again), failure -> {
                    ids.forEach(unlogged::putIfAbsent);
                    rest(RETRY_NANOS, again);
                }));
    }

    private void rest(long nanos, Runnable again) {
        worker.schedule(
                () -> {
                    busy = false;
                    again.run();
                },
                nanos);
    }
}
