package dev.coracle.scenarios.operations;

import dev.coracle.GroupRestore;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * The operations that restore groups or the whole cluster from a backup. Each operation returns whether it was
 * performed.
 */
record RestoreOperations(
        TestClusterMachines site,
        ClusterHostManager fleet,
        AdminOperationLocks groups,
        ConditionPoller waiting,
        BackupOperations backups,
        ReplicaRepairOperations repairs,
        ApplicationUnderTest business) {
    /** Restores one group from a backup, either replacing the existing group or bringing back a deleted one. */
    boolean group(SplittableRandom random) {
        backups.takeFirst(random);
        String name = AdminOperationLocks.any(
                random.nextBoolean() || business.tenants().isEmpty() ? groups.inUse() : business.tenants(), random);
        return groups.with(List.of(name), () -> {
            BackupAttempt backup = backups.choose(random);
            return one(
                    name,
                    new GroupLifecycleChange.Restore(backup, name, random.nextBoolean(), false),
                    () -> GroupRestore.ofHosts(backup.in()).only(name).onLastEvent(business.reports()::onLastEvent));
        });
    }

    /**
     * Restores a random group from a backup under a new name, as a copy. The backup contains either all groups or only
     * that group.
     */
    boolean copy(SplittableRandom random) {
        backups.takeFirst(random);
        String source = AdminOperationLocks.any(
                groups.inUse().stream()
                        .filter(name -> !business.deletableShards().contains(name))
                        .toList(),
                random);
        return groups.with(List.of(AdminOperationLocks.COPY, source), () -> {
            boolean isAlone = random.nextBoolean() && groups.existing().contains(source);
            BackupAttempt backup = isAlone ? backups.ofGroup(source) : backups.choose(random);
            boolean done = one(
                    AdminOperationLocks.COPY,
                    new GroupLifecycleChange.Restore(backup, source, random.nextInt(4) == 0, false),
                    () -> isAlone
                            ? GroupRestore.ofGroup(AdminOperationLocks.COPY, business.type(), backup.in())
                            : GroupRestore.ofHosts(backup.in()).only(source).as(AdminOperationLocks.COPY));
            waiting.pause(random.nextInt(30));
            return done;
        });
    }

    private boolean one(String name, GroupLifecycleChange.Restore change, Supplier<GroupRestore> request) {
        business.reports().beforeChange(name, change);
        boolean done = restore(request, change.publishes());
        business.reports().afterChange(name);
        return done;
    }

    /** Restores all groups in a backup into the running cluster. Groups created after the backup are kept. */
    boolean all(SplittableRandom random) {
        boolean followsOutage = random.nextBoolean();
        if (followsOutage) {
            backups.take(random);
        }
        backups.takeFirst(random);
        return groups.with(groups.names(), () -> {
            if (followsOutage) {
                // Stop one group first, so that messages to it are still undelivered when their senders are restored.
                repairs.stop(AdminOperationLocks.any(business.declaredGroups(), random), random);
            }
            return replaceAll(backups.choose(random), random.nextBoolean());
        });
    }

    private boolean replaceAll(BackupAttempt backup, boolean publishes) {
        announce(backup, publishes);
        boolean done = restore(
                () -> GroupRestore.ofHosts(backup.in()).onLastEvent(business.reports()::onLastEvent), publishes);
        groups.names().forEach(business.reports()::afterChange);
        return done;
    }

    private void announce(BackupAttempt backup, boolean publishes) {
        groups.names()
                .forEach(name -> business.reports()
                        .beforeChange(name, new GroupLifecycleChange.Restore(backup, name, publishes, true)));
    }

    private boolean restore(Supplier<GroupRestore> request, boolean publishes) {
        List<String> restored = waiting.insist("restore-groups", () -> {
            GroupRestore restore = request.get().replacing();
            try {
                return fleet.client().restore(publishes ? restore.publishing() : restore);
            } catch (IOException e) {
                if (String.valueOf(e.getMessage()).contains("the backup has no group")) {
                    return List.of();
                }
                throw e;
            }
        });
        restored.forEach(groups::add);
        return !restored.isEmpty();
    }

    boolean intoEmptyHosts(SplittableRandom random) {
        backups.takeFirst(random);
        return groups.withEverything(() -> {
            BackupAttempt backup = backups.choose(random);
            fleet.stopAll();
            giveUpCluster(backup);
            fleet.found();
            awaitGroups();
            return replaceAll(backup, random.nextBoolean());
        });
    }

    boolean cluster(SplittableRandom random) {
        backups.takeFirst(random);
        return groups.withEverything(() -> {
            fleet.stopAll();
            return foundFrom(backups.choose(random), random.nextBoolean());
        });
    }

    boolean stoppedHosts(SplittableRandom random) {
        return groups.withEverything(() -> {
            fleet.stopAll();
            return foundFrom(backups.ofStoppedHosts(), random.nextBoolean());
        });
    }

    private boolean foundFrom(BackupAttempt backup, boolean publishes) {
        giveUpCluster(backup);
        // Test a faulty application release only on a backup that captured all groups at the same moment, and only if
        // no faulty release has run before. In other backups, the events and messages of some log entries may be
        // unchecked, or already known to differ.
        if (backup.isOfOneMoment() && !fleet.hadMistake()) {
            tryMistake(backup);
        }
        announce(backup, publishes);
        StoppedHost.Source source = StoppedHost.Source.host(backup.in()).onLastEvent(business.reports()::onLastEvent);
        restoreFirstHost(publishes ? source.publishing() : source);
        fleet.start(0, RaftHostBuilder::bootstrap);
        fleet.awaitReady(0);
        fleet.machines().stream().skip(1).forEach(machine -> fleet.join(machine, 0));
        waiting.call("placement", () -> fleet.client().placement()).groups().forEach(group -> groups.add(group.name()));
        awaitGroups();
        groups.names().forEach(business.reports()::afterChange);
        return true;
    }

    /**
     * Starts a faulty application release on the restored backup. The release has the same version number as the
     * correct one, but emits different events. Checks that every group in which the replayed events differ from the
     * recorded ones stops, instead of continuing with a warning.
     */
    private void tryMistake(BackupAttempt backup) {
        restoreFirstHost(StoppedHost.Source.host(backup.in()));
        ApplicationRelease right = fleet.release();
        ConditionPoller.requireNone(
                fleet.tryAlone(new ApplicationRelease(right.version(), 1, right.fixedBugs())).stream()
                        .filter(group -> group.warnings().toString().contains(DeploymentOperations.DIFFERENCE))
                        .map(group -> "a changed release has rewritten the restored past of " + group.name())
                        .toList());
    }

    private void restoreFirstHost(StoppedHost.Source source) {
        try {
            FrameworkAccess.get().restoreHost(site.directory(0), StoreRevisions.LARGE, site.offline(0), source);
        } catch (IOException | StartException | StorageException e) {
            throw new Violation(Invariant.BACKUP_COMPLETE, "a backup cannot be restored: " + e, e);
        }
    }

    private void giveUpCluster(BackupAttempt backup) {
        fleet.wipeAll();
        backups.keepOnly(backup);
        groups.existing().stream()
                .filter(name -> !business.declaredGroups().contains(name))
                .forEach(groups::remove);
        business.reports().onClusterLost(backup);
    }

    private void awaitGroups() {
        groups.existing()
                .forEach(name -> waiting.call(
                        "the start of " + name,
                        () -> fleet.client().effects(name).status()));
    }
}
