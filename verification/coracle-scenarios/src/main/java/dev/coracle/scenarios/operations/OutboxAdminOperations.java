package dev.coracle.scenarios.operations;

import dev.coracle.HostClient;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.GapReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Simulates the operations of the {@code cluster effects} command. The caller must ensure that no other operation uses
 * the affected groups at the same time. Each operation returns whether it was performed.
 */
record OutboxAdminOperations(
        ClusterHostManager fleet, AdminOperationLocks groups, ConditionPoller waiting, ApplicationUnderTest business) {
    boolean release(String group) {
        business.reports().beforeRelease(group);
        waiting.call("release " + group, () -> control(group).releasePublishers());
        return true;
    }

    /**
     * Tells the cluster to accept all gaps (lost messages) between groups. Lists the gaps first, so that the
     * simulation's checks learn of them even if the response to {@code accept-gaps} is lost.
     */
    boolean acceptGaps() {
        return gapsOf("gaps", HostClient::gaps).isEmpty()
                || !gapsOf("accept-gaps", HostClient::acceptGaps).isEmpty();
    }

    boolean acceptEachGap() {
        return gapsOf("gaps", HostClient::gaps).stream()
                .allMatch(gap -> waiting.attempt(
                        "accept-gap " + gap.recipient(),
                        () -> control(gap.sender()).acceptGap(gap.recipient())));
    }

    private List<Gap> gapsOf(String what, Function<HostClient, CompletableFuture<GapReport>> call) {
        GapReport report = waiting.call(what, () -> call.apply(fleet.client()));
        report.gaps().forEach(business.reports()::onGap);
        if (report.hasGoneGroups()) {
            business.reports().onGoneGroups();
        }
        return report.gaps();
    }

    boolean listTimers(String group) {
        business.reports()
                .onTimers(
                        group,
                        waiting.call(
                                "the timers of " + group, () -> control(group).timers(100)));
        return true;
    }

    boolean dropEvents(String group, SplittableRandom random) {
        business.setOutage(group, true);
        waiting.pause(10 + random.nextInt(20));
        Optional<EffectsStatus.Backlog> events = status(group).backlogs().stream()
                .filter(backlog -> backlog.kind() == EffectsStatus.Kind.EVENTS)
                .findFirst();
        events.ifPresent(backlog -> {
            EffectId last = random.nextBoolean() ? backlog.oldest() : backlog.newest();
            long count =
                    waiting.call("counting in " + group, () -> control(group).countEvents(backlog.name(), last));
            if (count > (last.equals(backlog.oldest()) ? 1 : backlog.count())) {
                ConditionPoller.requireNone(
                        List.of(group + " counts " + count + " events up to " + last + " in " + backlog));
            }
            business.reports().beforeDrop(group, backlog.name(), backlog.oldest(), last);
            waiting.call("drop in " + group, () -> control(group).dropEvents(backlog.name(), last));
        });
        business.setOutage(group, false);
        return events.isPresent();
    }

    /**
     * Returns descriptions of the effects that are still pending in any group. As a side effect, resumes publishing in
     * each group that suspended it after a restore or recovery.
     */
    List<String> pending() {
        List<String> pending = new ArrayList<>();
        for (String group : groups.existing()) {
            EffectsStatus status = status(group);
            if (status.publishersHeld()) {
                release(group);
            }
            pending.addAll(waiting.get(business.settle(fleet.client(), group, status)));
            if (status.timers() > 0 || !status.backlogs().isEmpty()) {
                pending.add(group + " has " + status.timers() + " timers and " + status.backlogs());
            }
        }
        return pending;
    }

    private EffectsStatus status(String group) {
        return waiting.call("the effects of " + group, () -> control(group).status());
    }

    private EffectsControl control(String group) {
        return fleet.client().effects(group);
    }
}
