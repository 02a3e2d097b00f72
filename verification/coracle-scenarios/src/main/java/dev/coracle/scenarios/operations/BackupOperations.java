package dev.coracle.scenarios.operations;

import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;

/** Takes backups, and keeps the backups of the current cluster for later restores. Thread-safe. */
final class BackupOperations {
    private final TestClusterMachines site;
    private final ClusterHostManager fleet;
    private final AdminOperationLocks groups;
    private final ConditionPoller waiting;
    private final AdminOperationListener reports;
    private final List<BackupAttempt> kept = new CopyOnWriteArrayList<>();

    BackupOperations(
            TestClusterMachines site,
            ClusterHostManager fleet,
            AdminOperationLocks groups,
            ConditionPoller waiting,
            AdminOperationListener reports) {
        this.site = site;
        this.fleet = fleet;
        this.groups = groups;
        this.waiting = waiting;
        this.reports = reports;
    }

    boolean take(SplittableRandom random) {
        return groups.with(
                List.of(AdminOperationLocks.BACKUP),
                () -> kept.add(waiting.insist("backup", () -> {
                    BackupAttempt backup = begin(true);
                    switch (random.nextInt(3)) {
                        case 0 -> fleet.client().backup(backup.out());
                        case 1 -> fleet.client().backupMatching(group -> true, backup.out());
                        default ->
                            waiting.get(site.within(random.nextInt(site.machines()), host -> write(host, backup)));
                    }
                    return end(backup);
                })));
    }

    private static BackupAttempt write(RaftHost host, BackupAttempt backup) {
        try {
            host.backup(backup.out());
            return backup;
        } catch (IOException | StorageException e) {
            throw new CompletionException(e);
        }
    }

    void takeFirst(SplittableRandom random) {
        if (kept.isEmpty()) {
            take(random);
        }
    }

    /** Returns a random backup, with a bias toward the newest one. */
    BackupAttempt choose(SplittableRandom random) {
        return random.nextBoolean() ? kept.get(kept.size() - 1) : AdminOperationLocks.any(kept, random);
    }

    void keepOnly(BackupAttempt backup) {
        kept.add(0, backup);
        kept.subList(1, kept.size()).clear();
    }

    BackupAttempt ofGroup(String group) {
        return waiting.insist("backup of " + group, () -> {
            BackupAttempt backup = begin(true);
            fleet.client().backupGroup(group, backup.out());
            return end(backup);
        });
    }

    BackupAttempt ofStoppedHosts() {
        List<StoppedHost> hosts = new ArrayList<>();
        try {
            for (int machine : fleet.machines()) {
                hosts.add(FrameworkAccess.get().openHost(site.directory(machine), site.offline(machine)));
            }
            BackupAttempt backup = begin(false);
            StoppedHost.backup(hosts, group -> true, backup.out());
            return end(backup);
        } catch (IOException | StartException | StorageException e) {
            throw new Violation(Invariant.BACKUP_COMPLETE, "the stopped hosts give no backup: " + e, e);
        } finally {
            hosts.forEach(StoppedHost::close);
        }
    }

    private BackupAttempt begin(boolean isOfOneMoment) {
        BackupAttempt backup = new BackupAttempt(isOfOneMoment);
        reports.beforeBackup(backup);
        return backup;
    }

    private BackupAttempt end(BackupAttempt backup) {
        reports.afterBackup(backup);
        return backup;
    }
}
