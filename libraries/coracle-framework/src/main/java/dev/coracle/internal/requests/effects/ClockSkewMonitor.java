package dev.coracle.internal.requests.effects;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Compares this member's wall clock with those of the other members, and passes the result to the
 * {@link EntryTimestampClock}.
 *
 * <p>The leader is not the only member that compares clocks. Each follower does so after a leader change, and remembers
 * whether a majority agreed with its clock. If later no clock has a majority, a clock that had one earlier is trusted.
 *
 * <p>Confined to the timer thread, except for {@link #answer}, {@link #isOutvoted} and {@link #warnings}.
 */
public final class ClockSkewMonitor {
    /** Reads the receiver's wall clock. */
    public static final Rpc<VoidResult, Reading> TIME =
            Rpc.of(83, Role.MEMBER, Purpose.OPERATION, NOTHING, fieldsOf(Reading.class));

    /** A member's wall-clock time, and whether a majority has agreed with that clock. */
    public record Reading(long timeMillis, boolean confirmed) {}

    private static final long WARNING_MILLIS = 1_000;

    /**
     * The interval between repeated clock comparisons. A follower repeats the comparison until a majority agrees with
     * its clock. A leader repeats the comparison as long as its status is being requested.
     */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** One round of requests that ask the other members for their wall-clock times. */
    private static final class Round {
        final EntryTimestampClock.Basis basis;
        final Map<Long, ClockSkewMeasurement.Answer> answers = new TreeMap<>();
        boolean decided;

        Round(EntryTimestampClock.Basis basis) {
            this.basis = basis;
        }
    }

    private final EntryTimestampClock clock;
    private final DeferredRaftNodeReference node;
    private final MemberTiming timing;
    private final ClockSkewPeerSelector peers;
    private final RetryAndDeadlineScheduler timer;
    private final ClockSkewLeaderTransfer handover;
    private final Runnable onChecked;

    /**
     * The clock skew of each other member in milliseconds, by member ID. The value is positive if that member's clock
     * is ahead, and its magnitude is a lower bound. Only skews that warrant a warning are included.
     */
    private final Map<Long, Long> differences = new ConcurrentSkipListMap<>();

    private @Nullable Round latest;
    private volatile ClockSkewMeasurement vote = new ClockSkewMeasurement(false, 0, List.of());

    /**
     * The conditions under which this member's clock last passed the skew check: who the leader was, and the wall
     * clock's offset. Null if no check is valid. A new leader or a jump of the wall clock invalidates the check.
     */
    private volatile EntryTimestampClock.@Nullable Basis confirmed;

    private volatile boolean statusIsWanted;

    public ClockSkewMonitor(
            EffectEntryProposer proposals,
            ClockSkewPeerSelector peers,
            RetryAndDeadlineScheduler timer,
            ClockSkewLeaderTransfer handover,
            Runnable onChecked) {
        this.clock = proposals.clock();
        this.node = proposals.node();
        this.timing = proposals.timing();
        this.peers = peers;
        this.timer = timer;
        this.handover = handover;
        this.onChecked = onChecked;
    }

    public Reading answer() {
        long nowMillis = timing.clock().timeMillis();
        return new Reading(nowMillis, wasConfirmed(nowMillis));
    }

    private boolean wasConfirmed(long nowMillis) {
        EntryTimestampClock.Basis basis = confirmed;
        return basis != null && Math.abs(nowMillis - clock.calendarMillisBy(basis)) <= ClockSkewMeasurement.FAR_MILLIS;
    }

    /** Returns whether this member's clock disagrees with the majority's. */
    public boolean isOutvoted() {
        return vote.isOutvoted();
    }

    public List<String> warnings() {
        statusIsWanted = true;
        ClockSkewMeasurement last = vote;
        if (last.isOutvoted()) {
            return List.of("its clock is " + describe(-last.correctionMillis())
                    + " the majority's; until it is synchronized, this member avoids leading and uses their time");
        }
        return node.leader() != node.id()
                ? List.of()
                : differences.entrySet().stream()
                        .map(member -> "the clock of " + MemberIds.nameOf(member.getKey()) + " is "
                                + describe(member.getValue())
                                + " the leader's; synchronize them, or timers and keys will be early or late")
                        .toList();
    }

    static String describe(long aheadMillis) {
        return Math.abs(aheadMillis) / 1000 + " s " + (aheadMillis > 0 ? "ahead of" : "behind");
    }

    /**
     * Starts to compare this member's wall clock with its peers' clocks, unless a comparison is in progress or there is
     * no leader.
     */
    public void begin() {
        EntryTimestampClock.Basis basis = clock.basis();
        if (basis.lead().leader() == RawNode.NONE || (latest != null && !latest.decided && clock.holds(latest.basis))) {
            return;
        }
        if (latest == null) {
            later(this::poll, timing.electionNanos());
        }
        Round round = new Round(basis);
        latest = round;
        statusIsWanted = false;
        round.answers.put(
                node.id(), new ClockSkewMeasurement.Answer(node.id(), 0, wasConfirmed(clock.calendarMillisBy(basis))));
        later(() -> askMissing(round, timing.tickNanos()), 0);
    }

    private void poll() {
        EntryTimestampClock.Basis basis = Objects.requireNonNull(latest).basis;
        if (!clock.holds(basis) || timing.nanoTime() - basis.nanos() >= pauseNanos(latest)) {
            begin();
        }
        handover.advance(vote);
        timer.scheduleWithin(unlessStopped(this::poll), timing.electionNanos());
    }

    private long pauseNanos(Round last) {
        if (node.leader() != node.id()) {
            return vote.confirmed() ? Long.MAX_VALUE : PAUSE_NANOS;
        }
        if (!vote.confirmed()) {
            return last.answers.size() > 1 ? 0 : PAUSE_NANOS;
        }
        return statusIsWanted ? PAUSE_NANOS : EntryTimestampClock.MAX_AGE_NANOS / 2;
    }

    private void askMissing(Round round, long delayNanos) {
        if (round.decided || !round.equals(latest)) {
            return;
        }
        if (!clock.holds(round.basis)) {
            round.decided = true;
            begin();
            return;
        }
        ClockSkewPeerSelector.Choice asked = peers.choose(node.id());
        differences.keySet().retainAll(asked.addresses().keySet());
        asked.addresses().forEach((id, address) -> {
            if (!round.answers.containsKey(id)) {
                ask(round, asked.caller(), id, address);
            }
        });
        later(() -> askMissing(round, Math.min(2 * delayNanos, timing.electionNanos())), delayNanos);
        count(round);
    }

    private void ask(Round round, Caller caller, long id, String address) {
        long sentMillis = clock.calendarMillisBy(round.basis);
        Duration timeout = GroupAddressBook.TIMEOUT.plusNanos(timing.electionNanos());
        var unused = TIME.call(caller, 0, address, VoidResult.DONE, timeout)
                .thenApply(reading -> read(round, id, sentMillis, reading))
                .whenComplete((answer, failure) -> later(() -> onAnswer(round, id, answer), 0));
    }

    private ClockSkewMeasurement.Answer read(Round round, long id, long sentMillis, Reading reading) {
        long theirs = reading.timeMillis;
        // The other member read its clock at an unknown time between the request and the response. Count only the
        // amount by which its reading lies outside that interval.
        long aheadMillis = Math.min(0, theirs - sentMillis) + Math.max(0, theirs - clock.calendarMillisBy(round.basis));
        return new ClockSkewMeasurement.Answer(id, aheadMillis, reading.confirmed || wasConfirmed(theirs));
    }

    private void onAnswer(Round round, long id, ClockSkewMeasurement.@Nullable Answer answer) {
        if (!round.equals(latest)) {
            return;
        }
        if (answer != null && Math.abs(answer.aheadMillis()) > WARNING_MILLIS) {
            differences.put(id, answer.aheadMillis());
        } else {
            differences.remove(id);
        }
        if (answer != null && !round.decided) {
            round.answers.put(id, answer);
            count(round);
        }
    }

    /**
     * Decides the outcome of a round of clock comparisons, if enough voters have responded. Missing responses are
     * awaited for up to one election timeout. If this member's clock has never been confirmed by a majority, the wait
     * can last longer, until a majority has responded.
     */
    private void count(Round round) {
        ClockSkewPeerSelector.Choice asked = peers.choose(node.id());
        List<Long> voters = asked.voters();
        List<ClockSkewMeasurement.Answer> answers = round.answers.values().stream()
                .filter(answer -> voters.contains(answer.id()))
                .toList();
        ClockSkewMeasurement result = ClockSkewMeasurement.of(answers, voters.size());
        boolean unchanged = wasConfirmed(clock.calendarMillisBy(round.basis));
        boolean overdue = timing.nanoTime() - round.basis.nanos() >= timing.electionNanos();
        if (result.confirmed()
                || answers.size() == voters.size()
                || (overdue && (unchanged || asked.areHosts() || answers.size() > voters.size() / 2))) {
            round.decided = true;
            vote = asked.areHosts()
                    ? new ClockSkewMeasurement(result.confirmed(), result.correctionMillis(), List.of())
                    : result;
            if (result.confirmed()) {
                confirmed = round.basis;
            } else if (result.isOutvoted() && unchanged) {
                confirmed = null;
            }
            clock.onChecked(round.basis, result.correctionMillis());
            onChecked.run();
        }
    }

    private void later(Runnable task, long delayNanos) {
        timer.schedule(unlessStopped(task), delayNanos);
    }

    private Runnable unlessStopped(Runnable task) {
        return () -> {
            if (!node.hasStopped()) {
                task.run();
            }
        };
    }
}
