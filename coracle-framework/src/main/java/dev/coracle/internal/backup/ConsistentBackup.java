package dev.coracle.internal.backup;

import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.GroupRow;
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
 * Writes a consistent backup of hosted groups while they exchange messages, and are created, deleted and moved. The
 * backup contains no message that was received but not sent, and none that was acknowledged but not received. Blocks
 * the calling thread, and can be used only once.
 *
 * <ol>
 *   <li>Each group takes a snapshot, and retains the log entries after it. Further rounds repeat this for groups that
 *       are new, or whose snapshot has become unavailable.
 *   <li>Each group is advanced to a barrier number (a mark) that no group had reached when the catalogue was read. A
 *       group advances earlier if it receives a message or an acknowledgment from a group that has passed the barrier.
 *       A {@link CatalogueChangeDelayer} delays catalogue changes during this step.
 *   <li>If the catalogue still lists the same groups, each group's part of the backup is its snapshot and its entries
 *       before the barrier. Otherwise another round follows, which reuses the existing snapshots.
 * </ol>
 */
public final class ConsistentBackup {
    private static final int MAX_ROUNDS = 100;
    private static final int SNAPSHOTS_AT_ONCE = 8;

    /**
     * The initial backoff when a group is not running. It doubles with each round in which the same group is not
     * running.
     */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * The maximum number of backoffs for a group that is not running. A group that has changed during the backup is
     * probably starting, and gets the higher limit below.
     */
    private static final int MAX_PAUSES = 7;

    private static final int MAX_PAUSES_IF_CHANGED = 11;

    /**
     * The minimum barrier number for each deleted group. This keeps a new barrier above those that other backups chose
     * before a deletion, even if a host cannot report its current barrier.
     */
    private static final long MARKS_PER_DELETION = 1 << 20;

    private final ConsistentBackupHosts hosts;
    private final CatalogueState first;
    private final GroupSelection selection;
    private final ConsistentBackupParts parts;
    private final Map<GroupRow, Integer> pauses = new HashMap<>();
    private CatalogueState catalogue;
    private boolean holding;

    /**
     * Prepares a backup.
     *
     * @param catalogue the catalogue, which must have just been read
     * @param number distinguishes this backup from others on the same hosts
     */
    public ConsistentBackup(
            ConsistentBackupHosts hosts, CatalogueState catalogue, GroupSelection selection, long number) {
        this.hosts = hosts;
        this.first = catalogue;
        this.catalogue = catalogue;
        this.selection = selection;
        parts = new ConsistentBackupParts(hosts, number);
    }

    /** Writes the selected groups as a {@link HostBackupHeader}, and leaves the stream open. */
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

    /** Writes the only selected group as a {@link GroupBackupFormat}. */
    public void writeGroup(OutputStream out) throws IOException, StorageException {
        try (parts) {
            parts.write(cut().groups().get(0), out);
        }
    }

    /**
     * Reports each group that exchanges messages with a backed-up group but is missing from the backup. The groups
     * themselves are asked, because they also know partners that no responsive host has in its catalogue.
     */
    private void nameMissing(List<String> groups, Consumer<String> doubts) throws IOException {
        Set<String> known = new HashSet<>(groups);
        for (String group : groups) {
            List<String> partners = parts.partnersOf(group);
            if (partners == null) {
                doubts.accept("the backup may lack senders or recipients of \"" + group
                        + "\", whose host is too old to tell");
                continue;
            }
            for (String partner : partners) {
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
                List<GroupRow> missing = head.groups().stream()
                        .filter(group -> !parts.has(group))
                        .map(catalogue::require)
                        .toList();
                if (maybeOpen(missing) && (selection.isSingle() || maybeMark())) {
                    return head;
                }
                // Start holding back catalogue changes once few groups are missing, or once the rounds no longer halve
                // their number.
                holding |= missing.size() <= SNAPSHOTS_AT_ONCE || missing.size() > lastMissing / 2;
                lastMissing = missing.size();
                renewHold();
                head = readAgain();
            }
            throw new IOException("the groups have changed during each of " + MAX_ROUNDS
                    + " tries to back them up at one moment. Upgrade all hosts, or take the backup again");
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
     * Takes a snapshot of each of the given groups. Returns false, after a backoff, if a group is not running and
     * another round is needed.
     */
    private boolean maybeOpen(List<GroupRow> rows) throws IOException {
        for (int from = 0; from < rows.size(); from += SNAPSHOTS_AT_ONCE) {
            if (!parts.maybeOpen(rows.subList(from, Math.min(rows.size(), from + SNAPSHOTS_AT_ONCE)))) {
                // Check the failure against the catalogue and continue. If each deleted group aborted the round, a long
                // round would never finish.
                parts.requireExplained(hosts.readCatalogue());
            }
            renewHold();
        }
        GroupRow absent =
                rows.stream().filter(row -> !parts.has(row.name())).findFirst().orElse(null);
        if (absent == null || hosts.older() != null) {
            return true;
        }
        int count = pauses.merge(absent, 1, Integer::sum);
        if (count > (absent.equals(first.group(absent.name())) ? MAX_PAUSES : MAX_PAUSES_IF_CHANGED)) {
            throw new IOException(
                    "no host that was asked runs the group \"" + absent.name() + "\". " + HostBackupHeader.LEAVE_OUT);
        }
        SnapshotDownloadStream.await(hosts.pause(PAUSE_NANOS << (count - 1)));
        return false;
    }

    /**
     * Sets a common barrier in all groups, and returns whether their parts are now consistent with each other. Groups
     * without effects exchange no messages, and are always consistent.
     */
    private boolean maybeMark() throws IOException {
        long deleted = catalogue.deleted();
        return (holding || !parts.haveEffects())
                && parts.maybeProbe(deleted)
                && parts.maybeMark(Math.max(parts.highestMark() + 1, deleted * MARKS_PER_DELETION))
                && (!parts.haveEffects() || selection.isUnchanged(catalogue, hosts.readCatalogue()));
    }
}
