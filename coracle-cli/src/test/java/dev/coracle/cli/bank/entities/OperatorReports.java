package dev.coracle.cli.bank.entities;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.LastEvent;
import dev.coracle.effects.PendingTimer;
import dev.coracle.testkit.internal.operations.Backup;
import dev.coracle.testkit.internal.operations.Change;
import dev.coracle.testkit.internal.operations.Reports;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/** Tells the audit what the operator does and hears, under the audit's lock. */
record OperatorReports(Audit audit, Consumer<String> diary) implements Reports {
    private void note(String line, Consumer<Lives> change) {
        synchronized (audit) {
            diary.accept(line);
            change.accept(audit.lives);
        }
    }

    @Override
    public void beforeChange(String group, Change change) {
        note(group + " gets a " + change.getClass().getSimpleName(), lives -> lives.beforeChange(group, change));
    }

    @Override
    public void afterChange(String group) {
        note(group + " is changed", lives -> lives.afterChange(group));
    }

    /** Only the copy is ever deleted, and no other shard depends on it. */
    @Override
    public void onDeleted(String group, EffectsStatus dropped) {
        onDeletedInDoubt(group);
    }

    @Override
    public void onDeletedInDoubt(String group) {
        note(group + " is deleted", lives -> lives.current.remove(group));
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
    public void beforeBackup(Backup backup) {
        note("a backup begins", lives -> lives.beforeBackup(backup));
    }

    @Override
    public void afterBackup(Backup backup) {
        note("a backup ends", lives -> lives.afterBackup(backup));
    }

    @Override
    public void onClusterLost(Backup backup) {
        note("the cluster is given up", Lives::onClusterLost);
    }

    @Override
    public void onGap(Gap gap) {
        note(gap.toString(), lives -> {
            audit.require(
                    !Objects.equals(lives.current.get(gap.sender()).moment, lives.current.get(gap.recipient()).moment),
                    Promise.RESTORES,
                    "shards of one moment have a %s",
                    gap);
            audit.deliveries.onGap(gap.sender(), gap.recipient());
        });
    }

    @Override
    public void onGoneGroups() {}

    @Override
    public void beforeRelease(String group) {
        note(group + " is released", lives -> lives.named(group).forEach(life -> life.isHeldCopy = false));
    }

    @Override
    public void beforeDrop(String group, String topic, EffectId first, EffectId last) {
        audit.onDropped(group, first, last);
    }
}
