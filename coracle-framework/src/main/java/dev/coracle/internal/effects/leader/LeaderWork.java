package dev.coracle.internal.effects.leader;

import java.util.concurrent.atomic.AtomicBoolean;

/** Works on a group's effects while this member leads, whenever something has changed. Thread-safe. */
public final class LeaderWork {
    private final Activation activation;
    private final AddressBook addresses;
    private final Lanes lanes;
    private final Alarms alarms;
    private final Proposals proposals;
    private final LeaderWorker worker;
    private final AtomicBoolean turnIsDue = new AtomicBoolean();
    private final Runnable again = this::wake;

    /** The term in which this member leads; 0 while it does not. */
    private volatile long leadingTerm;

    /** The last term in which this leader has applied all earlier entries. Before that it would repeat much that is done. */
    private long readyTerm;

    // Confined to the worker, like the field above.
    private boolean catchingUp;
    private boolean activating;

    public LeaderWork(
            Activation activation,
            AddressBook addresses,
            Lanes lanes,
            Alarms alarms,
            Proposals proposals,
            LeaderWorker worker) {
        this.activation = activation;
        this.addresses = addresses;
        this.lanes = lanes;
        this.alarms = alarms;
        this.proposals = proposals;
        this.worker = worker;
    }

    public void onLeader(long leader, long term) {
        leadingTerm = leader == proposals.node().id() ? term : 0;
        wake();
    }

    public void wake() {
        if (leadingTerm != 0 && !turnIsDue.get() && activation.isRelevant() && turnIsDue.compareAndSet(false, true)) {
            worker.schedule(this::turn, 0);
        }
    }

    private void turn() {
        turnIsDue.set(false);
        long term = leadingTerm;
        if (term == 0) {
            return;
        }
        if (term != readyTerm) {
            catchUp(term);
            return;
        }
        if (!activating && !activation.isComplete()) {
            activating = true;
            activation.advance(worker.reply(
                    done -> endActivation(proposals.timing().tickNanos()),
                    failure -> endActivation(proposals.timing().electionNanos())));
        }
        if (activation.hasIdentity()) {
            addresses.sweep(again);
            lanes.advance(again);
            alarms.advance(again);
        }
    }

    private void catchUp(long term) {
        if (!catchingUp) {
            catchingUp = true;
            Runnable end = () -> {
                catchingUp = false;
                wake();
            };
            proposals.catchUp(
                    proposals.timing().requestDeadlineNanos(),
                    worker.reply(
                            index -> {
                                readyTerm = term;
                                end.run();
                            },
                            failure -> worker.schedule(end, proposals.timing().tickNanos())));
        }
    }

    private void endActivation(long pauseNanos) {
        worker.schedule(
                () -> {
                    activating = false;
                    wake();
                },
                pauseNanos);
    }
}
