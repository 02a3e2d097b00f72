package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.base.MemberLog;
import dev.coracle.internal.effects.state.Address;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Message;
import dev.coracle.internal.effects.state.Receipt;
import dev.coracle.node.Failure;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Gives the pending events and messages of each outbox to their carrier, one batch at a time, and repeats what has failed. Confined
 * to the leader's worker, but for {@link #problemOf}.
 */
public final class Lanes {
    /** About 2,000 small effects. */
    private static final long BATCH_BYTES = 256 << 10;

    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A lane stays valid when the leader changes: what a receiver has confirmed remains true. */
    private static final class Lane {
        /** The newest effect that the receiver has confirmed. */
        EffectId confirmed = EffectId.NONE;

        /** Whether a batch is on its way, or the pause after its failure lasts. */
        boolean busy;

        long pauseNanos;
    }

    private final EffectState state;
    private final Carrier publishers;
    private final Carrier couriers;
    private final Acknowledgements acknowledgements;
    private final LeaderWorker worker;
    private final MemberLog log;
    private final Map<Address, Lane> lanes = new HashMap<>();
    private final Map<Address, String> problems = new ConcurrentHashMap<>();

    public Lanes(
            EffectState state,
            Publishers publishers,
            Couriers couriers,
            Proposals proposals,
            LeaderWorker worker,
            MemberLog log) {
        this.state = state;
        this.publishers = publishers;
        this.couriers = couriers;
        this.worker = worker;
        this.log = log;
        acknowledgements = new Acknowledgements(proposals, worker);
    }

    /** Why the last batch for an address has failed; empty if it has not. Thread-safe. */
    String problemOf(Address address) {
        return problems.getOrDefault(address, "");
    }

    /** @param again asks for another call */
    void advance(Runnable again) {
        Set<Address> pending = new HashSet<>();
        for (Address address : state.pendingAddresses()) {
            pending.add(address);
            Lane lane = lanes.computeIfAbsent(address, absent -> new Lane());
            EffectState.Batch batch = lane.busy ? null : state.batchAfter(address, lane.confirmed, BATCH_BYTES);
            if (batch != null) {
                lane.busy = true;
                Carrier carrier = address.kind() == Address.Kind.TOPIC ? publishers : couriers;
                carrier.carry(
                        batch,
                        worker.reply(
                                receipt -> onReceipt(address, lane, receipt, again),
                                failure -> onFailure(address, lane, failure, again)));
            }
        }
        lanes.entrySet().removeIf(lane -> !lane.getValue().busy && !pending.contains(lane.getKey()));
        problems.keySet().retainAll(pending);
        acknowledgements.advance(again);
    }

    private void onReceipt(Address address, Lane lane, Receipt receipt, Runnable again) {
        if (receipt.last().isAfter(lane.confirmed)) {
            lane.confirmed = receipt.last();
            acknowledgements.add(address, receipt);
        }
        problems.remove(address);
        lane.pauseNanos = 0;
        lane.busy = false;
        again.run();
    }

    private void onFailure(Address address, Lane lane, Failure failure, Runnable again) {
        String problem = Message.shortened(failure.text()).replaceAll("\\p{Cc}", " ");
        problems.put(address, problem);
        long pauseNanos = Math.max(FIRST_PAUSE_NANOS, Math.min(2 * lane.pauseNanos, MAX_PAUSE_NANOS));
        if (pauseNanos == MAX_PAUSE_NANOS && lane.pauseNanos < MAX_PAUSE_NANOS) {
            log.delay(EffectReport.nameOf(address) + " wait: " + problem);
        }
        lane.pauseNanos = pauseNanos;
        worker.schedule(
                () -> {
                    lane.busy = false;
                    again.run();
                },
                pauseNanos);
    }
}
