package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import dev.coracle.raft.ConfState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code removeLostAfter} on the leader. A member that stops responding to Raft messages becomes a suspect,
 * and all other members probe it until it returns or is removed. Without suspects, no calls are sent.
 *
 * <p>The wait is counted in polls rather than read from a clock, and restarts whenever this leader cannot tell that the
 * suspect was unreachable throughout. Runs on the root group's worker thread, except for the getters.
 */
public final class LostMemberRemover {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** How long a removal stays in the status, and how many do. */
    private static final long RECENT_NANOS = TimeUnit.DAYS.toNanos(1);

    private static final int MAX_RECENT = 10;

    private static final class Suspect {
        long waitedNanos;

        /** What prevented the removal in the last attempt, other than the wait. */
        String obstacle = "";
    }

    private final LeaderTaskContext local;
    private final ReachabilityProbe probe;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final Duration wait;
    private final int minimumMembers;
    private final long pollNanos;
    private final List<String> advice;
    private final Deque<String> recent = new ArrayDeque<>();
    private final AtomicLong removals = new AtomicLong();

    private final Map<Long, Suspect> suspects = new TreeMap<>();
    private long term;
    private long polledNanos;
    private boolean attemptRunning;

    /** Whether a member failed to say whom it reaches in the last survey. The waits do not advance meanwhile. */
    private boolean surveyIncomplete;

    private volatile List<String> warnings = List.of();

    public LostMemberRemover(
            LeaderTaskContext local,
            ReachabilityProbe probe,
            World.Worker worker,
            MemberTiming timing,
            Duration wait,
            int minimumMembers,
            List<String> advice) {
        this.local = local;
        this.probe = probe;
        this.worker = worker;
        this.timing = timing;
        this.wait = wait;
        this.minimumMembers = minimumMembers;
        this.advice = advice;
        pollNanos = timing.electionNanos() / 2;
    }

    /** Returns what the removal of each unresponsive member waits for. */
    public List<String> warnings() {
        return Warnings.of(Reason.AUTOMATIC_REMOVAL, warnings);
    }

    public long removals() {
        return removals.get();
    }

    /** Polls the node until it stops. */
    public void poll() {
        if (!local.node().hasStopped()) {
            local.node()
                    .status(
                            timing.requestDeadlineNanos(),
                            ReplyCallbackFactory.of(
                                    status -> worker.execute(
                                            () -> onPoll(status.vitals().silentPeers())),
                                    failure -> worker.schedule(this::poll, pollNanos)));
        }
    }

    private void onPoll(List<Long> unresponsive) {
        restartWaitsIfInterrupted();
        term = local.node().view().term();
        polledNanos = timing.nanoTime();
        suspects.keySet().retainAll(unresponsive);
        if (!surveyIncomplete) {
            suspects.values().forEach(suspect -> suspect.waitedNanos += pollNanos);
        }
        unresponsive.forEach(id -> suspects.putIfAbsent(id, new Suspect()));
        warnings = suspects.entrySet().stream()
                .map(each -> describe(each.getKey(), each.getValue()))
                .toList();
        if (!suspects.isEmpty() && !attemptRunning) {
            attemptRunning = true;
            Membership members = local.replica().membership();
            Map<Long, Suspect> probed = new TreeMap<>(suspects);
            var unused = probe.survey(members.table().members().keySet(), unresponsive)
                    .thenAccept(survey -> worker.execute(() -> onSurvey(members.configuration(), probed, survey)));
        }
        worker.schedule(this::poll, pollNanos);
    }

    private void restartWaitsIfInterrupted() {
        // The node remembers a response for two election timeouts, so a longer gap between polls could hide one.
        boolean missedPolls = timing.nanoTime() - polledNanos > 2 * timing.electionNanos();
        if (missedPolls || term != local.node().view().term() || local.rules().suspendsAutomaticRemoval()) {
            suspects.clear();
        }
    }

    private String describe(long id, Suspect suspect) {
        String reason = local.rules().suspendsAutomaticRemoval()
                ? "moves are paused; run `cluster resume-moves` after the maintenance"
                : suspect.obstacle;
        String state = reason.isEmpty()
                ? MemberIds.nameOf(id) + " is due for " + Reason.AUTOMATIC_REMOVAL.words()
                        + " once it has been unreachable for " + text(wait)
                : "the " + Reason.AUTOMATIC_REMOVAL.words() + " of " + MemberIds.nameOf(id) + " is blocked: " + reason;
        Duration left = wait.minusNanos(suspect.waitedNanos).truncatedTo(ChronoUnit.SECONDS);
        return state + " (remaining wait: " + text(left.isNegative() ? Duration.ZERO : left) + ")";
    }

    private static String text(Duration duration) {
        return duration.toString().substring("PT".length()).toLowerCase(Locale.ROOT);
    }

    private void onSurvey(ConfState configuration, Map<Long, Suspect> probed, ReachabilityProbe.Survey survey) {
        surveyIncomplete = !survey.failures().isEmpty();
        survey.results().forEach((witness, result) -> {
            for (long id : result.reached()) {
                Suspect reached = probed.remove(id);
                if (reached != null) {
                    reached.waitedNanos = 0;
                    reached.obstacle = MemberIds.nameOf(witness) + " still reaches it";
                }
            }
        });
        String obstacle = membershipObstacle(configuration, survey);
        if (probed.isEmpty() || !obstacle.isEmpty()) {
            endAttempt(probed, obstacle);
            return;
        }
        var unused = local.rules()
                .automaticRemovalObstacle(List.copyOf(survey.results().keySet()))
                .thenAccept(groupObstacle -> worker.execute(() -> {
                    if (groupObstacle.isEmpty()) {
                        removeOneIfDue(configuration, probed);
                    } else {
                        endAttempt(probed, groupObstacle);
                    }
                }));
    }

    private String membershipObstacle(ConfState configuration, ReachabilityProbe.Survey survey) {
        long live = survey.results().entrySet().stream()
                .filter(each -> each.getValue().caughtUp() && !suspects.containsKey(each.getKey()))
                .filter(each -> configuration.voters().contains(each.getKey())
                        || each.getValue().awaitsPromotion())
                .count();
        return survey.failures().entrySet().stream()
                .map(each -> MemberIds.nameOf(each.getKey()) + " must confirm the loss, but " + each.getValue())
                .findFirst()
                .orElse(
                        live >= minimumMembers
                                ? ""
                                : "only " + live + " of the required " + minimumMembers
                                        + " live members would remain; start a replacement if it will not return");
    }

    private void removeOneIfDue(ConfState configuration, Map<Long, Suspect> unreachable) {
        restartWaitsIfInterrupted();
        Optional<Long> due = unreachable.keySet().stream()
                .filter(id -> suspects.containsKey(id) && suspects.get(id).waitedNanos >= wait.toNanos())
                // Remove learners first, because an interrupted removal leaves its member as a learner.
                .min(Comparator.comparing(configuration.voters()::contains));
        if (due.isEmpty() || !configuration.contains(due.get())) {
            endAttempt(unreachable, "");
            return;
        }
        String name = MemberIds.nameOf(due.get()) + " at " + local.contacts().addressOf(due.get());
        Reply<VoidResult> reply = ReplyCallbackFactory.of(
                done -> worker.execute(() -> {
                    onRemoved(name + " was removed automatically, because it was unreachable for " + text(wait));
                    endAttempt(unreachable, "");
                }),
                failure -> worker.execute(() -> endAttempt(unreachable, failure.text())));
        // The change checks the remaining voters' majority, and fails if the configuration has changed since the
        // survey.
        new RemoveLostHostTask(due.get()).remove(configuration, local, timing.requestDeadlineNanos(), reply);
    }

    /** Reports a removal as advice, because a warning would make the repaired cluster count as unhealthy. */
    private void onRemoved(String text) {
        LOG.warn("{}", text);
        removals.incrementAndGet();
        Instant now = Instant.ofEpochMilli(timing.clock().timeMillis()).truncatedTo(ChronoUnit.SECONDS);
        String entry = text + " (" + now + "); restart or replace it, if you have not yet";
        advice.add(entry);
        recent.add(entry);
        if (recent.size() > MAX_RECENT) {
            advice.remove(recent.remove());
        }
        worker.schedule(() -> advice.remove(entry), RECENT_NANOS);
    }

    private void endAttempt(Map<Long, Suspect> unreachable, String obstacle) {
        unreachable.values().forEach(suspect -> suspect.obstacle = obstacle);
        worker.schedule(() -> attemptRunning = false, timing.electionNanos());
    }
}
