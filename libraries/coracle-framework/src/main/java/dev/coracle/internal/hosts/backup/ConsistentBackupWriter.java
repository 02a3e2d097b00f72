package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Writes a consistent backup of hosted groups, even while the groups exchange messages and are created, deleted or
 * moved. Consistent means that every message that was received in the backup was also sent in it, and every message
 * that was acknowledged was also received. An instance blocks the calling thread, and can be used only once.
 *
 * <ol>
 *   <li>Each group takes a snapshot, and retains the log entries after it. This step is repeated for groups that are
 *       new, or whose snapshot has become unavailable.
 *   <li>The backup chooses a barrier number (called a mark in the code) that no group has reached yet, and advances
 *       every group to that number. A group advances on its own if it first receives a message or an acknowledgment
 *       from a group that has passed the barrier. A {@link GroupCatalogueChangeDelayer} delays changes to the catalogue of
 *       groups during this step.
 *   <li>If the catalogue still lists the same groups, the backup stores each group's snapshot and its log entries
 *       before the barrier. Otherwise the steps are repeated, and the existing snapshots are reused.
 * </ol>
 */
public final class ConsistentBackupWriter {
    private static final int MAX_ROUNDS = 100;
    private static final int SNAPSHOTS_AT_ONCE = 8;

    /**
     * The initial backoff when a group is not running. It doubles with each round in which the same group is not
     * running.
     */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * The maximum number of times that a backup pauses to wait for a group that is not running.
     * {@code MAX_PAUSES_IF_CHANGED} applies instead if the group's metadata has changed during the backup, because such
     * a group is probably just starting.
     */
    private static final int MAX_PAUSES = 7;

    private static final int MAX_PAUSES_IF_CHANGED = 11;

    /**
     * The amount by which each deleted group raises the minimum barrier number of a backup. A backup's barrier number
     * must exceed those of all earlier backups. The minimum guarantees this after a deletion, even if a host cannot
     * report which numbers have been used.
     */
    private static final long MARKS_PER_DELETION = 1 << 20;

    private final BackupSourceClient hosts;
    private final GroupCatalogueState first;
    private final BackupGroupFilter selection;
    private final PerGroupBackupTracker parts;
    private final Map<GroupMetadata, Integer> pauses = new HashMap<>();
    private GroupCatalogueState catalogue;
    private boolean holding;

    /**
     * Prepares a backup.
     *
     * @param catalogue the current catalogue of groups, freshly read from the hosts
     * @param number an ID that distinguishes this backup from other backups of the same hosts
     */
    public ConsistentBackupWriter(
            BackupSourceClient hosts, GroupCatalogueState catalogue, BackupGroupFilter selection, long number) {
        this.hosts = hosts;
        this.first = catalogue;
        this.catalogue = catalogue;
        this.selection = selection;
        parts = new PerGroupBackupTracker(hosts, number);
    }

    /**
     * Writes a backup of the selected groups, in the format that {@link HostBackupHeader} describes. Leaves the stream
     * open.
     */
    public void write(OutputStream out) throws IOException, StorageException {
        try (parts) {
            HostBackupHeader head = cut();
            Consumer<String> doubts = hosts.doubts();
            if (doubts != null) {
                nameMissing(head.groups(), doubts);
            }
            head.write(parts::write, out);
        }
    }

    /**
     * Writes a backup in the single-group format, {@link GroupBackupFormat}. Exactly one group must have been selected.
     */
    public void writeGroup(OutputStream out) throws IOException, StorageException {
        try (parts) {
            parts.write(cut().groups().get(0), out);
        }
    }

    /**
     * Warns about groups that are missing from the backup but exchange messages with a group in the backup. Passes one
     * warning per missing group to {@code doubts}.
     *
     * <p>The method asks each backed-up group for its senders and recipients. It cannot rely on the catalogue, because
     * the catalogues of the reachable hosts may not list all groups.
     */
    private void nameMissing(List<String> groups, Consumer<String> doubts) throws IOException {
        Set<String> known = new HashSet<>(groups);
        for (String group : groups) {
            for (String partner : parts.partnersOf(group)) {
                for (String name : GroupNames.ofSet(partner, catalogue.shards().getOrDefault(partner, 0))) {
                    if (known.add(name)) {
                        doubts.accept("the backup lacks \"" + name + "\", a sender or recipient of \"" + group + "\"");
                    }
                }
            }
        }
    }

    private HostBackupHeader cut() throws IOException {
        try {
            HostBackupHeader head = selection.headOf(catalogue);
            int lastMissing = Integer.MAX_VALUE;
            for (int round = 0; round < MAX_ROUNDS; round++) {
                List<GroupMetadata> missing = head.groups().stream()
                        .filter(group -> !parts.has(group))
                        .map(catalogue::require)
                        .toList();
                if (maybeOpen(missing) && (selection.isSingle() || maybeMark())) {
                    return head;
                }
                // If groups keep being created or deleted, the backup might never finish. So ask the hosts to delay
                // such changes in two cases: only a few groups still need a snapshot, or the last round failed to halve
                // the number of those groups.
                holding |= missing.size() <= SNAPSHOTS_AT_ONCE || missing.size() > lastMissing / 2;
                lastMissing = missing.size();
                renewHold();
                head = readAgain();
            }
            throw new IOException("the groups changed during each of " + MAX_ROUNDS
                    + " attempts to take a consistent backup. Take the backup again");
        } finally {
            if (holding) {
                parts.tell(hosts.ids(), ConsistentBackupRequest.Step.RESUME);
            }
        }
    }

    private void renewHold() {
        if (holding) {
            parts.tell(hosts.ids(), ConsistentBackupRequest.Step.HOLD);
        }
    }

    private HostBackupHeader readAgain() throws IOException {
        catalogue = hosts.readCatalogue();
        parts.follow(catalogue);
        try {
            return selection.headOf(catalogue);
        } catch (IllegalArgumentException e) {
            throw new IOException("a group was deleted meanwhile: " + e.getMessage(), e);
        }
    }

    /**
     * Takes a snapshot of each of the given groups. If a group is not running, waits briefly and returns false, and the
     * caller must try again.
     */
    private boolean maybeOpen(List<GroupMetadata> groups) throws IOException {
        for (int from = 0; from < groups.size(); from += SNAPSHOTS_AT_ONCE) {
            if (!parts.maybeOpen(groups.subList(from, Math.min(groups.size(), from + SNAPSHOTS_AT_ONCE)))) {
                // Some snapshots could not be taken. If the cause is a catalogue change, such as a deleted group,
                // continue with the remaining groups. Starting over after each deletion could keep a backup of many
                // groups from ever finishing.
                parts.requireExplained(hosts.readCatalogue());
            }
            renewHold();
        }
        GroupMetadata absent = groups.stream()
                .filter(group -> !parts.has(group.name()))
                .findFirst()
                .orElse(null);
        if (absent == null) {
            return true;
        }
        int count = pauses.merge(absent, 1, Integer::sum);
        if (count > (absent.equals(first.group(absent.name())) ? MAX_PAUSES : MAX_PAUSES_IF_CHANGED)) {
            throw new IOException("no host that was asked runs the group \"" + absent.name()
                    + "\". Start its hosts with a release that has its type. Delete the group only if you no longer"
                    + " need its data. "
                    + HostBackupHeader.LEAVE_OUT);
        }
        SnapshotDownloadStream.await(hosts.pause(PAUSE_NANOS << (count - 1)));
        return false;
    }

    /**
     * Chooses the point in each group's log at which the backup ends, and returns whether these points are consistent
     * with each other. This method advances all groups to a new, numbered barrier, and each group's backup ends just
     * before that barrier. Groups that use no effects need no barrier.
     */
    private boolean maybeMark() throws IOException {
        long deleted = catalogue.deleted();
        return (holding || !parts.haveEffects())
                && parts.maybeProbe(deleted)
                && parts.maybeMark(Math.max(parts.highestMark() + 1, deleted * MARKS_PER_DELETION))
                && (!parts.haveEffects() || selection.isUnchanged(catalogue, hosts.readCatalogue()));
    }
}
