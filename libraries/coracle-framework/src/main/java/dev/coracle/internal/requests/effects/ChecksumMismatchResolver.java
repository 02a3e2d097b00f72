package dev.coracle.internal.requests.effects;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.effects.EffectDivergenceDetector;
import dev.coracle.internal.state.effects.EffectDivergenceDetector.Mismatch;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.OutcomeDivergenceDetector;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Resolves a digest mismatch. A mismatch means that the effects that this member computed differ from the digests that
 * a leader wrote to the log.
 *
 * <p>While there is a mismatch, this class asks the voters once per election timeout whether their effects match the
 * digests. If this member is the leader, it transfers the leadership to a voter whose effects match. If no voter's
 * effects match, this member accepts its own effects as correct, because otherwise no member would ever carry out
 * effects again.
 *
 * <p>A member whose {@linkplain OutcomeDivergenceDetector outcomes} differ also withholds its effects. No poll makes it ready.
 *
 * <p>Decisions are made on the state machine's thread. The accessors are thread-safe.
 */
public final class ChecksumMismatchResolver {
    /**
     * The text with which a member explains that it is not ready because of a digest mismatch: the effects that it
     * computed differ from the digests in the log.
     */
    private static final String UNREADY =
            "its effects differ from those in the log; deploy the application version of the other members, or replace it";

    /**
     * The minimum interval between two attempts to transfer the leadership, counted in polls of the voters (one per
     * election timeout). Attempts are limited because each one interrupts the processing of the group's commands.
     */
    private static final int POLLS_PER_OFFER = 4;

    /** Asks whether the effects that a voter computed match the digests in the log, once it has applied a given index. */
    public static final Rpc<MemberRpcs.AwaitApplied, Answer> AGREEMENT =
            Rpc.of(86, Role.MEMBER, Purpose.OPERATION, MemberRpcs.AWAIT_APPLIED.request(), fieldsOf(Answer.class));

    /**
     * A voter's response to {@link #AGREEMENT}.
     *
     * @param agreesAfter the log index after which the voter's effects match all digests
     * @param withholds whether the voter currently has an unresolved mismatch
     */
    public record Answer(long agreesAfter, boolean withholds) {}

    /**
     * One round of asking the voters whether their effects match the digests in the log.
     *
     * @param participants the IDs of the voters, and of this member even if it is a learner
     * @param differing the IDs of the participants whose effects are known not to match the digests
     */
    private record Poll(Mismatch mismatch, long membershipIndex, Set<Long> participants, Set<Long> differing) {}

    private final EffectDivergenceDetector detector;
    private final OutcomeDivergenceDetector outcomes;
    private final Supplier<Membership> membership;
    private final GroupAddressBook contacts;
    private final Caller caller;
    private final EffectEntryProposer proposals;
    private final RetryAndDeadlineScheduler timer;
    private final Runnable onAccepted;

    /**
     * Whether most voters, like this member, have computed effects that do not match the checksums in the log. If so,
     * the leader that wrote the checksums is probably at fault, and this member keeps reporting that it is ready.
     */
    private volatile boolean majorityDiffers;

    private int pollsSinceOffer;

    public ChecksumMismatchResolver(
            EffectDivergenceDetector detector,
            OutcomeDivergenceDetector outcomes,
            Supplier<Membership> membership,
            GroupAddressBook contacts,
            Caller caller,
            EffectEntryProposer proposals,
            RetryAndDeadlineScheduler timer,
            Runnable onAccepted) {
        this.detector = detector;
        this.outcomes = outcomes;
        this.membership = membership;
        this.contacts = contacts;
        this.caller = caller;
        this.proposals = proposals;
        this.timer = timer;
        this.onAccepted = onAccepted;
    }

    public Answer answer() {
        Mismatch mismatch = detector.mismatch();
        long agreesAfter =
                mismatch == null ? detector.agreed().after() : mismatch.latest().last();
        return new Answer(agreesAfter, withholdsEffects());
    }

    public boolean withholdsEffects() {
        return detector.mismatch() != null || outcomes.difference() != null;
    }

    public boolean isUnready() {
        return (detector.mismatch() != null && !majorityDiffers) || outcomes.difference() != null;
    }

    /** Returns the explanation for {@link #isUnready}. */
    public String unreadyReason() {
        return Objects.requireNonNullElse(outcomes.difference(), UNREADY);
    }

    /**
     * Returns whether this member's promotion to voter must wait because its effects differ from the digests in the
     * log. The promotion could otherwise replace a voter whose effects match.
     */
    public boolean delaysPromotion() {
        return isUnready()
                && membership
                        .get()
                        .configuration()
                        .learners()
                        .contains(proposals.node().id());
    }

    /**
     * Starts asking the voters periodically whether their effects match the digests in the log. Called when this member
     * finds that its own effects do not match.
     */
    public void begin() {
        majorityDiffers = false;
        pollsSinceOffer = POLLS_PER_OFFER;
        pollLater(Objects.requireNonNull(detector.mismatch()), 0);
    }

    /**
     * Schedules the next poll of the voters. The poll asks whether the effects that their commands produced match the
     * checksums in the log. Before asking, this member applies all committed entries, so that it knows the current
     * voters and the latest checksum.
     */
    private void pollLater(Mismatch mismatch, long delayNanos) {
        MemberTiming timing = proposals.timing();
        if (isOpen(mismatch)) {
            Reply<Long> next = ReplyCallbackFactory.of(
                    index -> {
                        if (isOpen(mismatch)) {
                            poll(Objects.requireNonNull(detector.mismatch()));
                            pollLater(mismatch, timing.electionNanos());
                        }
                    },
                    failure -> pollLater(mismatch, timing.tickNanos()));
            timer.schedule(() -> proposals.catchUp(timing.requestDeadlineNanos(), next), delayNanos);
        }
    }

    private boolean isOpen(Mismatch mismatch) {
        Mismatch current = detector.mismatch();
        return current != null
                && current.firstIndex() == mismatch.firstIndex()
                && !proposals.node().hasStopped();
    }

    private void poll(Mismatch mismatch) {
        pollsSinceOffer++;
        long self = proposals.node().id();
        Membership members = membership.get();
        Set<Long> participants = new TreeSet<>(members.configuration().voters());
        participants.addAll(members.configuration().votersOutgoing());
        participants.add(self);
        Poll poll = new Poll(mismatch, members.index(), participants, new TreeSet<>());
        onDiffering(poll, self);
        participants.stream().filter(id -> id != self).forEach(voter -> ask(poll, voter));
    }

    private void ask(Poll poll, long voter) {
        MemberTiming timing = proposals.timing();
        String address = contacts.addressOrEmpty(voter);
        Duration timeout = GroupAddressBook.TIMEOUT.plusNanos(timing.electionNanos());
        var request = MemberRpcs.AwaitApplied.at(voter, poll.mismatch.latestIndex(), timeout.toNanos());
        // Ignore a failure of this request, because the next poll asks the voter again.
        CompletableFuture<?> unused = AGREEMENT
                .call(caller, 0, address, request, timeout)
                .thenAccept(answer -> proposals
                        .node()
                        .readAt(
                                0,
                                timing.requestDeadlineNanos(),
                                ReplyCallbackFactory.of(index -> onAnswer(poll, voter, answer), failure -> {})));
    }

    private void onAnswer(Poll poll, long voter, Answer answer) {
        if (!isOpen(poll.mismatch) || membership.get().index() != poll.membershipIndex) {
            return;
        }
        if (answer.withholds || answer.agreesAfter > poll.mismatch.latest().after()) {
            onDiffering(poll, voter);
        } else if (pollsSinceOffer >= POLLS_PER_OFFER
                && proposals.node().leader() == proposals.node().id()) {
            pollsSinceOffer = 0;
            MemberTiming timing = proposals.timing();
            Objects.requireNonNull(proposals.node().get())
                    .transferLeadership(
                            voter, timing.nanoTime() + 2 * timing.electionNanos(), ReplyCallbackFactory.ignored());
        }
    }

    private void onDiffering(Poll poll, long member) {
        poll.differing.add(member);
        if (!detector.mayAccept(poll.mismatch.latest(), poll.participants.size() == 1)) {
            return;
        }
        if (poll.differing.size() > poll.participants.size() / 2) {
            majorityDiffers = true;
        }
        if (poll.differing.equals(poll.participants) && poll.mismatch.equals(detector.mismatch())) {
            detector.accept();
            onAccepted.run();
        }
    }
}
