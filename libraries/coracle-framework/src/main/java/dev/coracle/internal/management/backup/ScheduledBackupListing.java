package dev.coracle.internal.management.backup;

import dev.coracle.BackupTarget;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.state.machine.MemberTable;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The backups that one cluster's schedule had written to a target when this object was created. */
final class ScheduledBackupListing {
    private final BackupTarget target;
    private final long clusterId;
    private final List<Integer> directories = new ArrayList<>();
    private final Set<Integer> knownDirectories = new HashSet<>();
    private final List<String> names;
    private final List<ScheduledBackupName> oldestFirst;

    ScheduledBackupListing(BackupTarget target, GroupMemberIdentity self, MemberTable table) throws IOException {
        this.target = target;
        clusterId = self.clusterId();
        directories.add((int) self.incarnation());
        // Prefer the newest members, which are the most likely to outlive a backup.
        table.members().forEach((id, member) -> {
            if (id != self.id() && member.incarnation() != 0) {
                directories.add(1, (int) member.incarnation());
            }
        });
        names = List.copyOf(target.list());
        // Each backup of this cluster identifies further members, which may have been replaced since.
        List<Integer> found = directories;
        while (knownDirectories.addAll(found)) {
            found = ownNames("").stream()
                    .flatMap(name -> name.directories().stream())
                    .toList();
        }
        oldestFirst = ownNames("");
    }

    private List<ScheduledBackupName> ownNames(String suffix) {
        return names.stream()
                .filter(name -> name.endsWith(suffix))
                .flatMap(name -> ScheduledBackupName.parse(name.substring(0, name.length() - suffix.length())).stream())
                .filter(name ->
                        name.clusterId() == clusterId && !Collections.disjoint(name.directories(), knownDirectories))
                .sorted(Comparator.comparingLong(ScheduledBackupName::sequence)
                        .thenComparing(ScheduledBackupName::time))
                .toList();
    }

    Optional<ScheduledBackupName> newest() {
        return oldestFirst.stream().reduce((older, newer) -> newer);
    }

    ScheduledBackupName nextName(long nowMillis) {
        return new ScheduledBackupName(
                Instant.ofEpochSecond(nowMillis / 1000),
                clusterId,
                newest().map(ScheduledBackupName::sequence).orElse(0L) + 1,
                directories.stream().limit(ScheduledBackupName.MAX_DIRECTORIES).toList());
    }

    /** Deletes the temporary files of earlier leaders. That aborts any backup that one of them is still writing. */
    void deleteTemporaryFiles() throws IOException {
        for (ScheduledBackupName name : ownNames(ScheduledBackupName.TEMPORARY_SUFFIX)) {
            target.delete(name + ScheduledBackupName.TEMPORARY_SUFFIX);
        }
    }

    void deleteAllButNewest(int count) throws IOException {
        for (int i = 0; i < oldestFirst.size() - count; i++) {
            target.delete(oldestFirst.get(i).toString());
        }
    }
}
