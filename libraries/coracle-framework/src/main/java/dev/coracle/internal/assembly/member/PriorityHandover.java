package dev.coracle.internal.assembly.member;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.SuccessorFinder;
import dev.coracle.raft.RawNode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the leadership to a voter with a higher priority, once that voter has passed several consecutive probes of
 * the {@link SuccessorFinder}. Confined to the timer thread, except for {@link #onLeader}.
 */
final class PriorityHandover {
    private static final int MIN_PROBES = 5;
    private static final int MAX_PROBES = 1_280;

    /** The election timeouts for which a voter must lead before its earlier handovers are forgotten. */
    private static final int STABLE_TIMEOUTS = 600;

    /** The election timeouts between probes while no voter has a higher priority. Only a restart changes a priority. */
    private static final int IDLE_TIMEOUTS = 10;

    private final Supplier<@Nullable LeaderTaskContext> context;
    private final SuccessorFinder successors;
    private final MemberResources resources;
    private final MemberTiming timing;

    /** The consecutive probes that each voter with a higher priority has passed in this term. */
    private final Map<Long, Integer> passed = new HashMap<>();

    /**
     * The probes that a voter must pass, if it was offered the leadership before. The number grows with each offer,
     * because a voter that flaps or cannot reach a majority causes an outage each time.
     */
    private final Map<Long, Integer> required = new HashMap<>();

    private long leader;
    private long term;
    private long leaderSinceNanos;

    PriorityHandover(
            Supplier<@Nullable LeaderTaskContext> context, SuccessorFinder successors, MemberResources resources) {
        this.context = context;
        this.successors = successors;
        this.resources = resources;
        timing = resources.timing;
    }

    /** Called with each change of the leader or the term. */
    void onLeader(long newLeader, long newTerm) {
        if (successors.hasPriorities()) {
            resources.timer.schedule(() -> track(newLeader, newTerm), 0);
        }
    }

    private void track(long newLeader, long newTerm) {
        if (newLeader == leader && newTerm == term) {
            return;
        }
        if (timing.nanoTime() - leaderSinceNanos >= STABLE_TIMEOUTS * timing.electionNanos()) {
            required.remove(leader);
        }
        leader = newLeader;
        term = newTerm;
        leaderSinceNanos = timing.nanoTime();
        passed.clear();
        if (newLeader != RawNode.NONE) {
            probeLater(newTerm, 1);
        }
    }

    private void probeLater(long leadingTerm, int timeouts) {
        resources.timer.schedule(() -> probe(leadingTerm), timeouts * timing.electionNanos());
    }

    private boolean mayHandOver(LeaderTaskContext local, long leadingTerm) {
        return leadingTerm == term
                && leader == local.node().id()
                && !successors.isPinned(term)
                && !resources.timer.isClosed();
    }

    private void probe(long leadingTerm) {
        LeaderTaskContext local = context.get();
        if (local == null || !mayHandOver(local, leadingTerm)) {
            return;
        }
        long commit = local.node().view().commit();
        Map<Long, CompletableFuture<OptionalLong>> probes = new TreeMap<>();
        for (long voter : local.node().view().configuration().voters()) {
            if (voter != leader) {
                // The leader accepts no commands during a transfer, so a voter must prove that it is quick.
                probes.put(voter, successors.probe(local, voter, commit, timing.electionNanos() / 2, false));
            }
        }
        var unused = CompletableFuture.allOf(probes.values().toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> resources.timer.schedule(() -> onProbed(local, leadingTerm, probes), 0));
    }

    private void onProbed(
            LeaderTaskContext local, long leadingTerm, Map<Long, CompletableFuture<OptionalLong>> probes) {
        if (!mayHandOver(local, leadingTerm)) {
            return;
        }
        Map<Long, Long> suitable = new TreeMap<>();
        probes.forEach((voter, probe) -> probe.join().ifPresent(priority -> suitable.put(voter, priority)));
        List<Long> preferred = suitable.entrySet().stream()
                .filter(voter -> voter.getValue() > successors.priority())
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(Map.Entry::getKey)
                .toList();
        passed.keySet().retainAll(preferred);
        preferred.forEach(voter -> passed.merge(voter, 1, Integer::sum));
        preferred.stream()
                .filter(voter -> passed.getOrDefault(voter, 0) >= required.getOrDefault(voter, MIN_PROBES))
                .findFirst()
                .ifPresent(voter -> transfer(local, voter));
        probeLater(leadingTerm, preferred.isEmpty() && suitable.size() == probes.size() ? IDLE_TIMEOUTS : 1);
    }

    private void transfer(LeaderTaskContext local, long successor) {
        // A leader whose application is not running has its own handover. While tasks run, a later probe retries.
        if (!local.application().isRunning() || !local.finishTasks()) {
            return;
        }
        passed.clear();
        required.put(successor, Math.min(4 * required.getOrDefault(successor, MIN_PROBES), MAX_PROBES));
        resources.log.event(
                "{} offers leadership to {}, which has a higher priority",
                MemberIds.nameOf(leader),
                MemberIds.nameOf(successor));
        local.transferTo(successor, timing.nanoTime() + 2 * timing.electionNanos(), ReplyCallbackFactory.ignored());
    }
}
