package dev.coracle.testkit.internal.operations;

import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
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
final class Backups {
    private final Site site;
    private final Fleet fleet;
    private final Groups groups;
    private final Waiting waiting;
    private final Reports reports;
    private final List<Backup> kept = new CopyOnWriteArrayList<>();

    Backups(Site site, Fleet fleet, Groups groups, Waiting waiting, Reports reports) {
        this.site = site;
        this.fleet = fleet;
        this.groups = groups;
        this.waiting = waiting;
        this.reports = reports;
    }

    boolean take(SplittableRandom random) {
        return groups.with(
                List.of(Groups.BACKUP),
                () -> kept.add(waiting.insist("backup", () -> {
                    Backup backup = begin(true);
                    switch (random.nextInt(3)) {
                        case 0 -> fleet.client().backup(backup.out());
                        case 1 -> fleet.client().backupMatching(group -> true, backup.out());
                        default ->
                            waiting.get(site.within(random.nextInt(site.machines()), host -> write(host, backup)));
                    }
                    return end(backup);
                })));
    }

    private static Backup write(RaftHost host, Backup backup) {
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
    Backup choose(SplittableRandom random) {
        return random.nextBoolean() ? kept.get(kept.size() - 1) : Groups.any(kept, random);
    }

    void keepOnly(Backup backup) {
        kept.add(0, backup);
        kept.subList(1, kept.size()).clear();
    }

    Backup ofGroup(String group) {
        return waiting.insist("backup of " + group, () -> {
            Backup backup = begin(true);
            fleet.client().backupGroup(group, backup.out());
            return end(backup);
        });
    }

    Backup ofStoppedHosts() {
        List<StoppedHost> hosts = new ArrayList<>();
        try {
            for (int machine : fleet.machines()) {
                hosts.add(StoppedHost.open(site.directory(machine), site.offline(machine)));
            }
            Backup backup = begin(false);
            StoppedHost.backup(hosts, group -> true, backup.out());
            return end(backup);
        } catch (IOException | StartException | StorageException e) {
            throw new Violation(Invariant.BACKUP_COMPLETE, "the stopped hosts give no backup: " + e, e);
        } finally {
            hosts.forEach(StoppedHost::close);
        }
    }

    private Backup begin(boolean isOfOneMoment) {
        Backup backup = new Backup(isOfOneMoment);
        reports.beforeBackup(backup);
        return backup;
    }

    private Backup end(Backup backup) {
        reports.afterBackup(backup);
        return backup;
    }
}
