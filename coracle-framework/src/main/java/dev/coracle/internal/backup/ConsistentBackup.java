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
 * Writes a backup of groups while they send each other messages, and are created, deleted and moved. It has no message that was received
 * but not sent, and none that was acknowledged but not received. Blocks the calling thread, and is used once.
 *
 * <ol>
 *   <li>Each group takes a snapshot, and keeps the log behind it. Further rounds do that for the groups that are new or have lost their part.
 *   <li>Each group is brought to a mark that none had when the catalogue was read. Messages and acknowledgements bring it there
 *       earlier if their sender has it. A {@link ChangeHold} is in force meanwhile.
 *   <li>If the catalogue still has the same groups, a group's part is its snapshot, and its entries before that mark. Otherwise another
 *       round follows, with the snapshots that there are.
 * </ol>
 */
public final class ConsistentBackup {
    private static final int MAX_ROUNDS = 100;
    private static final int SNAPSHOTS_AT_ONCE = 8;

    /** Doubles with each round in which the same group does not run. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A group that has changed during the backup is probably starting, and gets more. */
    private static final int MAX_PAUSES = 7;

    private static final int MAX_PAUSES_IF_CHANGED = 11;

    /** Keeps a mark above those that other backups chose before a deletion, also where a host cannot tell its current one. */
    private static final long MARKS_PER_DELETION = 1 << 20;

    private final CutHosts hosts;
    private final CatalogueState first;
    private final GroupSelection selection;
    private final CutParts parts;
    private final Map<GroupRow, Integer> pauses = new HashMap<>();
    private CatalogueState catalogue;
    private boolean holding;

    /**
     * @param catalogue just read
     * @param number tells this backup from others on the same hosts
     */
    public ConsistentBackup(CutHosts hosts, CatalogueState catalogue, GroupSelection selection, long number) {
        this.hosts = hosts;
        this.first = catalogue;
        this.catalogue = catalogue;
        this.selection = selection;
        parts = new CutParts(hosts, number);
    }

    /** Writes a {@link HostBackup}. The stream stays open. */
    public void write(OutputStream out) throws IOException, StorageException {
        try (parts) {
            HostBackup head = cut();
            Consumer<String> doubts = hosts.doubts();
            if (doubts != null) {
                nameMissing(head.groups(), doubts);
            }
            head.write(parts::write, out);
        }
    }

    /** Writes the {@link Backup} of the only group. */
    public void writeGroup(OutputStream out) throws IOException, StorageException {
        try (parts) {
            parts.write(cut().groups().get(0), out);
        }
    }

    /** The groups themselves know their senders and recipients, also those of which no host that answers has heard. */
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

    private HostBackup cut() throws IOException {
        try {
            HostBackup head = selection.headOf(catalogue);
            int lastMissing = Integer.MAX_VALUE;
            for (int round = 0; round < MAX_ROUNDS; round++) {
                List<GroupRow> missing = head.groups().stream()
                        .filter(group -> !parts.has(group))
                        .map(catalogue::require)
                        .toList();
                if (maybeOpen(missing) && (selection.isSingle() || maybeMark())) {
                    return head;
                }
                // Changes go on for as long as the rounds gain on them.
                holding |= missing.size() <= SNAPSHOTS_AT_ONCE || missing.size() > lastMissing / 2;
                lastMissing = missing.size();
                renewHold();
                head = readAgain();
            }
            throw new IOException("the groups have changed during each of " + MAX_ROUNDS
                    + " tries to back them up at one moment. Upgrade all hosts, or take the backup again");
        } finally {
            if (holding) {
                parts.tell(hosts.ids(), CutRequest.Step.RESUME);
            }
        }
    }

    private void renewHold() {
        if (holding) {
            parts.tell(hosts.ids(), CutRequest.Step.HOLD);
        }
    }

    private HostBackup readAgain() throws IOException {
        catalogue = hosts.readCatalogue();
        parts.follow(catalogue);
        try {
            return selection.headOf(catalogue);
        } catch (IllegalArgumentException e) {
            throw new IOException("a group was deleted meanwhile: " + e.getMessage(), e);
        }
    }

    /** Returns whether each of the groups has its part now. */
    private boolean maybeOpen(List<GroupRow> rows) throws IOException {
        for (int from = 0; from < rows.size(); from += SNAPSHOTS_AT_ONCE) {
            if (!parts.maybeOpen(rows.subList(from, Math.min(rows.size(), from + SNAPSHOTS_AT_ONCE)))) {
                // A deletion must not cost the later groups their turn, or a long round would never end.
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
                    "no host that was asked runs the group \"" + absent.name() + "\". " + HostBackup.LEAVE_OUT);
        }
        FetchedData.await(hosts.pause(PAUSE_NANOS << (count - 1)));
        return false;
    }

    /** Returns whether the parts are of one moment now. Those without effects have met no other group. */
    private boolean maybeMark() throws IOException {
        long deleted = catalogue.deleted();
        return (holding || !parts.haveEffects())
                && parts.maybeProbe(deleted)
                && parts.maybeMark(Math.max(parts.highestMark() + 1, deleted * MARKS_PER_DELETION))
                && (!parts.haveEffects() || selection.isUnchanged(catalogue, hosts.readCatalogue()));
    }
}
