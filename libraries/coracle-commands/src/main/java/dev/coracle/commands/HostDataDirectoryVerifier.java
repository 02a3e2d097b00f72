package dev.coracle.commands;

import dev.coracle.Inspector;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.wal.internal.tools.WalVerdict;
import dev.coracle.wal.internal.tools.WalVerify;
import dev.coracle.wal.shared.HostDirectoryLayout;
import dev.coracle.wal.shared.HostStorage;
import dev.coracle.wal.shared.ReadOnlyGroupLog;
import dev.coracle.wal.shared.ReadOnlySharedLog;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Verifies the files of a host, which may be running, and names the groups that are damaged. */
final class HostDataDirectoryVerifier {
    /**
     * The number of consecutive checks that must find a group damaged before the damage is reported. One check is not
     * enough, because a running host may delete files during the check, which looks like damage.
     */
    private static final int ATTEMPTS = 3;

    private record Damage(String text, boolean stops) {}

    private final Disk disk;
    private final Path directory;
    private final Map<Path, String> names = new TreeMap<>();

    /**
     * The groups that every check so far has found damaged. The map's key is the numeric ID under which the host stores
     * the group's log and directory.
     */
    private final Map<Long, Damage> damaged = new TreeMap<>();

    private HostDataDirectoryVerifier(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /**
     * Verifies a host's data directory. The returned report marks the directory as usable only if the host and all its
     * replicas would be able to start from it.
     */
    static WalVerify.Report verify(Disk disk, Path directory) {
        return new HostDataDirectoryVerifier(disk, directory).run();
    }

    private WalVerify.Report run() {
        List<String> lines = new ArrayList<>(List.of("host " + directory));
        int groups;
        try {
            ReadOnlySharedLog host = ReadOnlySharedLog.read(disk, directory);
            lines.addAll(host.notes());
            groups = Math.max(0, host.keys().size() - 1);
            findNames(lines);
            check(host, host.keys());
            for (int attempt = 1; attempt < ATTEMPTS && !damaged.isEmpty(); attempt++) {
                check(ReadOnlySharedLog.read(disk, directory), List.copyOf(damaged.keySet()));
            }
        } catch (StorageException e) {
            boolean unreadable = e.getCause() instanceof IOException;
            lines.add((unreadable ? "unreadable, so its integrity is unknown: " : "damaged: ") + e.getMessage());
            return new WalVerify.Report(WalVerdict.DAMAGED, unreadable, lines);
        }
        if (damaged.isEmpty()) {
            lines.add("intact: the journal, the root group and " + groups + (groups == 1 ? " group" : " groups"));
            return new WalVerify.Report(WalVerdict.SOUND, true, lines);
        }
        damaged.forEach((key, damage) -> lines.add(nameOf(key) + ": " + damage.text));
        boolean stops = damaged.values().stream().anyMatch(Damage::stops);
        List<String> culprits = damaged.keySet().stream().map(this::nameOf).toList();
        lines.add((stops ? "damaged: " : "usable, but not intact: ") + String.join(", ", culprits)
                + ". The journal and all other groups are intact");
        return new WalVerify.Report(WalVerdict.DAMAGED, !stops, lines);
    }

    private void findNames(List<String> lines) {
        try {
            Inspector.groupDirectories(directory).forEach((name, path) -> names.put(path, "group \"" + name + "\""));
        } catch (StorageException e) {
            lines.add("the names of the groups are unknown: " + e.getMessage());
        }
    }

    private String nameOf(long key) {
        Path path = new HostDirectoryLayout(directory).group(key);
        return key == HostStorage.ROOT ? "the root group" : names.getOrDefault(path, "the group in " + path);
    }

    private void check(ReadOnlySharedLog host, List<Long> keys) {
        damaged.clear();
        for (long key : keys) {
            try {
                ReadOnlyGroupLog log = host.log(key);
                log.entries().read(log.firstIndex(), log.lastIndex(), entry -> {});
                host.damagedSnapshots(key).forEach(text -> damaged.put(key, new Damage(text, false)));
                if (log.snapshot().index() > 0) {
                    Inspector.findCheckpointDamage(log.snapshots())
                            .ifPresent(text -> damaged.put(key, new Damage(text, true)));
                }
            } catch (StorageException | IOException e) {
                damaged.put(
                        key,
                        new Damage(String.valueOf(e.getMessage()), !(e.getCause() instanceof AccessDeniedException)));
            }
        }
    }
}
