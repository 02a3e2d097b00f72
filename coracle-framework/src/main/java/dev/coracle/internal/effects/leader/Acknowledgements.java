package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.effects.state.Address;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.Receipt;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Logs what publishers and recipients have confirmed, many receipts in one entry. Confined to the leader's worker. */
final class Acknowledgements {
    /** The rest after an entry, in which further receipts collect. Nothing but memory waits for them. */
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** An entry of this size fits into the log of any group. */
    private static final int MAX_BYTES = 3_500;

    /** What an entry has for each address beside its name. */
    private static final int ID_BYTES = 25;

    private final Proposals proposals;
    private final EffectThread worker;

    /** In the order of their arrival, so that none is passed over for ever. */
    private final Map<Address, EffectId> unlogged = new LinkedHashMap<>();

    /** The highest mark of any receipt so far. */
    private long mark;

    private boolean busy;

    Acknowledgements(Proposals proposals, EffectThread worker) {
        this.proposals = proposals;
        this.worker = worker;
    }

    void add(Address address, Receipt receipt) {
        mark = Math.max(mark, receipt.mark());
        unlogged.put(address, receipt.last());
    }

    void advance(Runnable again) {
        if (busy || unlogged.isEmpty()) {
            return;
        }
        Map<Address, EffectId> ids = new LinkedHashMap<>();
        int bytes = 0;
        for (var receipts = unlogged.entrySet().iterator();
                receipts.hasNext() && bytes < MAX_BYTES;
                receipts.remove()) {
            Map.Entry<Address, EffectId> receipt = receipts.next();
            ids.put(receipt.getKey(), receipt.getValue());
            bytes += ID_BYTES + receipt.getKey().name().length();
        }
        busy = true;
        long restNanos = unlogged.isEmpty() ? REST_NANOS : 0;
        proposals.propose(
                new EffectEntry.Acknowledge(mark, ids),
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
