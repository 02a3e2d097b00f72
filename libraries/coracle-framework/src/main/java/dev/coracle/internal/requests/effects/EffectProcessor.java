package dev.coracle.internal.requests.effects;

import dev.coracle.internal.state.effects.EffectState;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Publishes a group's events, sends its messages and fires its timers, while this member is the group's leader. Each
 * time it is woken, it checks once for all such work. Thread-safe.
 */
public final class EffectProcessor {
    private final EffectEnablementPolicy beginPolicy;
    private final MessageRecipientIdRecorder addresses;
    private final OutboxDispatcher dispatcher;
    private final DueTimerProposer timers;
    private final RequiredVersionProposer version;
    private final ChecksumMismatchResolver mismatches;
    private final EffectDigestProposer digests;
    private final IdempotencyKeyExpirer keys;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;
    private final AtomicBoolean turnIsDue = new AtomicBoolean();
    private final Runnable again = this::wake;

    /** The term in which this member leads; 0 while it does not. */
    private volatile long leadingTerm;

    /**
     * The latest term in which this member, as leader, has applied all entries from earlier terms. A new leader waits
     * for that before it starts work, because it would otherwise repeat work that is already done.
     */
    private volatile long readyTerm;

    // The next two fields are accessed only by the worker thread.
    private boolean catchingUp;
    private boolean activating;

    public EffectProcessor(
            EffectEnablementPolicy beginPolicy,
            MessageRecipientIdRecorder addresses,
            OutboxDispatcher dispatcher,
            DueTimerProposer timers,
            RequiredVersionProposer version,
            ChecksumMismatchResolver mismatches,
            EffectDigestProposer digests,
            IdempotencyKeyExpirer keys,
            EffectEntryProposer proposals,
            EffectThread worker) {
        this.beginPolicy = beginPolicy;
        this.addresses = addresses;
        this.dispatcher = dispatcher;
        this.timers = timers;
        this.version = version;
        this.mismatches = mismatches;
        this.digests = digests;
        this.keys = keys;
        this.proposals = proposals;
        this.worker = worker;
    }

    public long readyTerm() {
        return readyTerm;
    }

    public void onLeader(long leader, long term) {
        proposals.clock().onLeader(leader, term);
        leadingTerm = leader == proposals.node().id() ? term : 0;
        wake();
    }

    /**
     * Wakes the leader's worker thread if a change to the group's pending effects has created work for it. Most changes
     * to idempotency keys create none.
     */
    public void onChange(EffectState.Sizes sizes) {
        if (leadingTerm != 0 && (sizes.backlog() + sizes.timers() > 0 || keys.hasWork() || version.hasWork())) {
            wake();
        }
    }

    public void wake() {
        if (leadingTerm != 0 && !turnIsDue.get() && beginPolicy.isRelevant() && turnIsDue.compareAndSet(false, true)) {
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
        if (!activating && !beginPolicy.isComplete()) {
            activating = true;
            beginPolicy.advance(worker.reply(
                    done -> endActivation(proposals.timing().tickNanos()),
                    failure -> endActivation(proposals.timing().electionNanos())));
        }
        version.advance(again);
        if (mismatches.withholdsEffects()) {
            return;
        }
        digests.advance(again);
        if (!proposals.clock().isChecked()) {
            return;
        }
        keys.advance(again);
        if (beginPolicy.hasIdentity()) {
            addresses.sweep(again);
            dispatcher.advance(again);
            timers.advance(again);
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
