package dev.coracle.internal.effects.leader;

import dev.coracle.Caller;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.ChangeDetector;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Ends a member's {@link ChangeDetector.Doubt} by asking the voters, once in each election timeout. A member whose effects agree with the log
 * asks nobody. Decides on the applier thread.
 */
public final class ChangeCheck {
    /** Why a member in doubt is not ready. */
    public static final String IN_DOUBT =
            "its effects differ from those in the log, and no majority of the voters has told yet whose application"
                    + " has changed; start those that are down, or give it the application that the others have";

    /** A leader in doubt offers its leadership in every so many rounds, since each offer interrupts the group's commands. */
    private static final int ROUNDS_PER_OFFER = 4;

    private record Round(ChangeDetector.Doubt doubt, Membership members, ChangeVote vote) {}

    private final ChangeDetector detector;
    private final Supplier<Membership> membership;
    private final GroupContacts contacts;
    private final Caller caller;
    private final Proposals proposals;
    private final RequestTimer timer;
    private final long processStartNanos;
    private final Consumer<Throwable> stop;
    private final Runnable onAccepted;

    /** The rounds since the last offer. */
    private int rounds;

    public ChangeCheck(
            ChangeDetector detector,
            Supplier<Membership> membership,
            GroupContacts contacts,
            Caller caller,
            Proposals proposals,
            RequestTimer timer,
            long processStartNanos,
            Consumer<Throwable> stop,
            Runnable onAccepted) {
        this.detector = detector;
        this.membership = membership;
        this.contacts = contacts;
        this.caller = caller;
        this.proposals = proposals;
        this.timer = timer;
        this.processStartNanos = processStartNanos;
        this.stop = stop;
        this.onAccepted = onAccepted;
    }

    /** The reply to {@link CallKind#AGREEMENT}. */
    public byte[] answer() {
        return new ChangeVote.Answer(detector.agreesAfter(), isInDoubt(), detector.ownVersion(), uptimeNanos())
                .encode();
    }

    /** Thread-safe. */
    public boolean isInDoubt() {
        return detector.doubt() != null;
    }

    /** Whether this member must not get a vote, since its group would then depend on one that may stop. Thread-safe. */
    public boolean delaysPromotion() {
        return isInDoubt()
                && membership
                        .get()
                        .configuration()
                        .learners()
                        .contains(proposals.node().id());
    }

    /** Called when a doubt begins. */
    public void begin() {
        askLater(Objects.requireNonNull(detector.doubt()), 0);
    }

    /** Catches up first, since the voters of an old entry may be no majority any more. */
    private void askLater(ChangeDetector.Doubt doubt, long delayNanos) {
        Timing timing = proposals.timing();
        if (isOpen(doubt)) {
            Reply<Long> next = Replies.of(
                    index -> {
                        if (isOpen(doubt)) {
                            ask(Objects.requireNonNull(detector.doubt()));
                            askLater(doubt, timing.electionNanos());
                        }
                    },
                    failure -> askLater(doubt, timing.tickNanos()));
            timer.schedule(() -> proposals.catchUp(timing.requestDeadlineNanos(), next), delayNanos);
        }
    }

    private boolean isOpen(ChangeDetector.Doubt doubt) {
        ChangeDetector.Doubt current = detector.doubt();
        return current != null
                && current.first().equals(doubt.first())
                && !proposals.node().hasStopped();
    }

    private void ask(ChangeDetector.Doubt doubt) {
        rounds++;
        Membership members = membership.get();
        ChangeVote vote =
                new ChangeVote(proposals.node().id(), detector.ownVersion(), members.configuration(), doubt.latest());
        if (!vote.missing().isEmpty()) {
            vote.missing().forEach(voter -> askVoter(new Round(doubt, members, vote), voter));
            return;
        }
        // The only voter has logged all digests since it became that, even if a power failure has made it forget them.
        Throwable mismatch = members.index() <= doubt.latest().last() ? detector.checkOwn(doubt.latest()) : null;
        if (mismatch == null) {
            accept();
        } else {
            stop.accept(mismatch);
        }
    }

    private void askVoter(Round round, long voter) {
        Timing timing = proposals.timing();
        String address = Objects.requireNonNullElse(contacts.addressOf(voter), "");
        Duration timeout = GroupContacts.TIMEOUT.plusNanos(timing.electionNanos());
        byte[] request = Calls.awaitAppliedRequest(voter, round.doubt.latestIndex(), timeout.toNanos());
        // The next round makes up for any failure.
        CompletableFuture<?> unused = Calls.send(caller, 0, address, CallKind.AGREEMENT, request, timeout)
                .thenApply(Calls.decoding(address, ChangeVote.Answer::decode))
                .thenAccept(answer -> proposals
                        .node()
                        .readAt(
                                0,
                                timing.requestDeadlineNanos(),
                                Replies.of(index -> onAnswer(round, voter, answer), failure -> {})));
    }

    private void onAnswer(Round round, long voter, ChangeVote.Answer answer) {
        if (!isOpen(round.doubt) || membership.get().index() != round.members.index()) {
            return;
        }
        // An application changes only at a start. A process that is older than the digest and than the voter may be
        // the unchanged one.
        long digestAgeMillis = proposals.clock().estimateMillis() - round.doubt.firstMillis();
        boolean isOlderThanDigest = TimeUnit.NANOSECONDS.toMillis(uptimeNanos()) > digestAgeMillis;
        boolean agrees = round.vote.add(voter, answer, isOlderThanDigest ? uptimeNanos() : 0);
        if (round.vote.isOutvoted()) {
            stop.accept(detector.onOutvoted(
                    round.vote.agreedAfter(), round.doubt.latest().last()));
        } else if (round.vote.isAccepted()) {
            accept();
        } else if (agrees
                && rounds >= ROUNDS_PER_OFFER
                && proposals.node().leader() == proposals.node().id()) {
            rounds = 0;
            Objects.requireNonNull(proposals.node().get())
                    .transferLeadership(
                            voter,
                            proposals.timing().nanoTime()
                                    + 2 * proposals.timing().electionNanos(),
                            Replies.ignored());
        }
    }

    private void accept() {
        detector.accept();
        onAccepted.run();
    }

    private long uptimeNanos() {
        return proposals.timing().nanoTime() - processStartNanos;
    }
}
