package dev.coracle.entities.simulation;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.LastEvent;
import dev.coracle.effects.PendingTimer;
import dev.coracle.scenarios.operations.AdminOperationListener;
import dev.coracle.scenarios.operations.BackupAttempt;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Tells the audit what the operator does and hears, under the audit's lock. */
record OperatorReports(Audit audit, Consumer<String> diary) implements AdminOperationListener {
    private void note(String line, Consumer<Lives> change) {
        synchronized (audit) {
            diary.accept(line);
            change.accept(audit.lives);
        }
    }

    @Override
    public void beforeChange(String group, GroupLifecycleChange change) {
        note(group + " gets a " + change.getClass().getSimpleName(), lives -> lives.beforeChange(group, change));
    }

    @Override
    public void afterChange(String group) {
        note(group + " is changed", lives -> lives.afterChange(group));
    }

    @Override
    public void onDeleted(String group, EffectsStatus dropped) {
        List<EffectsStatus.Backlog> backlogs = dropped == null ? List.of() : dropped.backlogs();
        List<String> pending = audit.pending(group);
        audit.require(
                pending.size()
                        <= (dropped == null
                                ? 0
                                : dropped.timers() + dropped.tasks() + dropped.parked() + dropped.waitingMessages()),
                Promise.DELETIONS,
                "%s, but the deletion has said %s",
                pending,
                dropped);
        backlogs.stream()
                .filter(backlog -> backlog.kind() == EffectsStatus.Kind.EVENTS)
                .forEach(events -> audit.onDropped(group, events.oldest(), events.newest()));
        remove(group, recipient -> backlogs.stream().anyMatch(backlog -> recipient.startsWith(backlog.name())));
    }

    @Override
    public void onDeletedInDoubt(String group) {
        audit.onDropped(group, EffectId.NONE, new EffectId(Long.MAX_VALUE, Long.MAX_VALUE, 0));
        remove(group, recipient -> true);
    }

    private void remove(String group, Predicate<String> hasDropped) {
        note(group + " is deleted", lives -> {
            Life life = lives.current.remove(group);
            if (Account.isCard(group)) {
                audit.deliveries.onDeleted(life, hasDropped);
            }
        });
    }

    @Override
    public void onLastEvent(LastEvent last) {
        diary.accept(last.toString());
    }

    @Override
    public void beforeTrial() {}

    @Override
    public void afterTrial(Set<String> warned) {
        audit.require(warned.isEmpty(), Promise.FREE_RULES, "%s warn of a changed rule", warned);
    }

    @Override
    public void onTimers(String group, List<PendingTimer> timers) {}

    @Override
    public void beforeBackup(BackupAttempt backup) {
        note("a backup begins", lives -> lives.beforeBackup(backup));
    }

    @Override
    public void afterBackup(BackupAttempt backup) {
        note("a backup ends", lives -> lives.afterBackup(backup));
    }

    @Override
    public void onClusterLost(BackupAttempt backup) {
        note("the cluster is given up", Lives::onClusterLost);
    }

    @Override
    public void onGap(Gap gap) {
        note(gap.toString(), lives -> {
            if (!Account.SHARDS.containsAll(List.of(gap.sender(), gap.recipient()))) {
                return;
            }
            audit.require(
                    !Objects.equals(lives.current.get(gap.sender()).moment, lives.current.get(gap.recipient()).moment),
                    Promise.RESTORES,
                    "shards of one moment have a %s",
                    gap);
            audit.deliveries.onGap(gap.sender(), gap.recipient());
        });
    }

    @Override
    public void onGoneGroups() {
        note("some groups are gone", lives -> audit.deliveries.onGoneGroups());
    }

    @Override
    public void beforeRelease(String group) {
        note(
                group + " is released",
                lives -> lives.named(group).forEach(life -> {
                    life.isHeldCopy = false;
                    life.awaitsRelease = false;
                }));
    }

    @Override
    public void beforeDrop(String group, String topic, EffectId first, EffectId last) {
        audit.onDropped(group, first, last);
    }
}
