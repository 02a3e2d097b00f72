package dev.coracle.scenarios.bank;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.operations.BackupAttempt;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Records every booking of every simulated bank account. Also tracks which bookings must still exist after the operator
 * has restored, recovered or deleted groups. The {@link BankInvariantChecker} synchronizes all access.
 */
final class AccountHistoryTracker {
    /**
     * The {@link GroupIncarnation#moment} of a group that has lost no data since the last audit. A moment identifies the point in
     * time to which a restore or recovery has reset a group. Groups with the same moment must agree on which messages
     * were delivered between them.
     */
    private static final int PRESENT = 0;

    /** The expected contents of a backup. */
    private static final class Contents {
        /**
         * Each group's list of bookings when the backup began. Omits groups that were created, deleted, restored or
         * recovered during the backup.
         */
        final Map<String, List<Booking>> journals = new TreeMap<>();

        final Map<String, GroupIncarnation> lives = new TreeMap<>();

        /**
         * The groups that existed when the backup finished, by name. Groups that were being deleted at that time are
         * left out.
         */
        final Map<String, GroupIncarnation> lastLives = new TreeMap<>();

        /**
         * How many group lifetimes ({@link GroupIncarnation} objects) had begun when the backup finished. A lifetime begins
         * whenever a group is created, restored or recovered.
         */
        int begun;

        /**
         * Whether the backup is consistent across groups, so that senders and recipients agree on which messages were
         * delivered.
         */
        boolean agrees;

        /**
         * The number that identifies this backup's point in time. It is assigned whenever the whole cluster is restored
         * from this backup, and becomes the {@link GroupIncarnation#moment} of the restored groups.
         */
        int moment;
    }

    private final InvariantViolationCollector findings;
    private final List<GroupIncarnation> lives = new ArrayList<>();
    private final Map<Long, GroupIncarnation> byCluster = new HashMap<>();
    private final Map<String, GroupIncarnation> current = new TreeMap<>();
    private final Map<String, GroupLifecycleChange> changes = new TreeMap<>();

    private final Map<BackupAttempt, Contents> backups = new HashMap<>();

    /**
     * Maps each booking to the group that first recorded it. A restored or recovered group counts as a different group,
     * with its own {@code GroupIncarnation}.
     */
    private final Map<Booking, GroupIncarnation> authors = new LinkedHashMap<>();

    /** While the whole cluster is being restored, the names of the groups that have yet to be restored. */
    private final Set<String> awaited = new TreeSet<>();

    /** The backup from which the whole cluster was last restored; null if there has been no such restore. */
    private @Nullable Contents founding;

    private final Set<GroupIncarnation> reportedAsGone = new HashSet<>();
    private int moments;

    AccountHistoryTracker(InvariantViolationCollector findings) {
        this.findings = findings;
    }

    void beforeChange(String name, GroupLifecycleChange change) {
        changes.put(name, change);
        if (change instanceof GroupLifecycleChange.Restore restore && restore.isOfAll()) {
            contentsOf(restore.backup()).moment = ++moments;
        }
    }

    void afterChange(String name) {
        changes.remove(name);
        if (founding != null && awaited.remove(name) && !current.containsKey(name)) {
            Objects.requireNonNull(founding.lastLives.get(name)).isLeftBehind = true;
            if (founding.journals.containsKey(name)) {
                findings.add("the backup of all groups lacks " + name);
            }
        }
    }

    GroupIncarnation onReplica(World.Replica replica) {
        return byCluster.computeIfAbsent(replica.clusterId(), id -> begin(replica));
    }

    private GroupIncarnation begin(World.Replica replica) {
        GroupIncarnation life = new GroupIncarnation(
                replica.group(),
                changes.getOrDefault(replica.group(), new GroupLifecycleChange.Creation()),
                replica.key());
        GroupIncarnation before = current.get(life.name);
        lives.add(life);
        life.predecessor = before;
        if (life.origin instanceof GroupLifecycleChange.Recovery recovery) {
            Objects.requireNonNull(before).journal.stream()
                    .filter(line -> line.entry().index() <= recovery.commit())
                    .forEach(life.journal::add);
            life.isHeld = true;
            life.moment = ++moments;
        } else if (before != null && before.key > life.key) {
            // This replica belongs to an older restore of the group, which a newer restore has since replaced. Do not
            // make it the current group.
            return life;
        } else if (life.origin instanceof GroupLifecycleChange.Restore restore) {
            Contents contents = contentsOf(restore.backup());
            life.journal.addAll(contents.journals.getOrDefault(restore.source(), List.of()));
            life.isHeld = !restore.publishes();
            life.moment = contents.agrees && restore.isOfAll() ? contents.moment : ++moments;
        }

        current.put(life.name, life);
        return life;
    }

    GroupIncarnation onDeleted(String name) {
        GroupIncarnation life = Objects.requireNonNull(current.remove(name));
        life.isDeleted = true;
        return life;
    }

    /**
     * Checks whether a debit was restored from a backup although its recipient group has been deleted. The deletion
     * counts only once the operator's check for lost messages has reported it.
     */
    boolean isRestoredForGoneGroup(Booking debit) {
        return !isCurrent(authorOf(debit))
                && reportedAsGone.stream()
                        .anyMatch(life -> life.name.equals(debit.payment().to()));
    }

    void onGoneGroups() {
        lives.stream().filter(life -> life.isDeleted).forEach(reportedAsGone::add);
    }

    /**
     * Checks whether a booking belonged to a group that has since been deleted. A deletion is ignored until the
     * operator's check for lost messages has warned about deleted groups.
     */
    boolean wasDeleted(Booking line) {
        GroupIncarnation author = authorOf(line);
        return !author.isLeftBehind
                && lives.stream()
                        .anyMatch(life -> reportedAsGone.contains(life)
                                && life.name.equals(author.name)
                                && life.journal.contains(line));
    }

    void onBooked(GroupIncarnation life, List<Booking> journal) {
        Booking line = journal.get(journal.size() - 1);
        if (authors.putIfAbsent(line, life) == null) {
            findings.onNewLine(life.name, line);
            if (life.isHeld && life.isCopy()) {
                findings.add(life + " is a copy that was not released, and has booked " + line);
            }
        } else if (authorOf(line).isCopy() && !authorOf(line).name.equals(life.name)) {
            // A timer has fired both in a group and in a restored copy of that group, at the same log index and time.
            // The two resulting bookings are equal, so the audit cannot tell them apart and must ignore them.
            findings.excuse(line);
        }
        // Do not compare the replicas' bookings while a deliberately faulty release is deployed, because that release
        // may make arbitrary bookings before it is stopped. The next audit reads the resulting bookings instead.
        if (!findings.isInTrial()) {
            compare(life, journal, Math.min(life.journal.size(), journal.size()) - 1);
        }
    }

    /**
     * Compares the bookings in {@code journal} with those already recorded for the group, starting at position
     * {@code first}. Reports a violation if they differ, and records any additional bookings.
     */
    void compare(GroupIncarnation life, List<Booking> journal, int first) {
        for (int place = Math.max(0, first); place < journal.size(); place++) {
            if (place == life.journal.size()) {
                life.journal.add(journal.get(place));
            } else if (!life.journal.get(place).equals(journal.get(place))) {
                findings.add("the past of " + life + " has changed: " + journal.get(place) + " stands in the place of "
                        + life.journal.get(place));
                return;
            }
        }
    }

    void beforeBackup(BackupAttempt backup) {
        Contents contents = new Contents();
        contents.lives.putAll(current);
        current.forEach((name, life) -> contents.journals.put(name, List.copyOf(life.journal)));
        contents.agrees = backup.isOfOneMoment() && allAgree();
        backups.put(backup, contents);
    }

    void afterBackup(BackupAttempt backup) {
        Contents contents = contentsOf(backup);
        contents.journals
                .keySet()
                .removeIf(name ->
                        changes.containsKey(name) || !Objects.equals(contents.lives.get(name), current.get(name)));
        contents.agrees &= allAgree();
        contents.begun = lives.size();
        contents.lastLives.putAll(current);
        contents.lastLives.keySet().removeIf(name -> changes.get(name) instanceof GroupLifecycleChange.Deletion);
    }

    private boolean allAgree() {
        return current.values().stream().allMatch(life -> life.moment == PRESENT);
    }

    void onClusterLost(BackupAttempt backup) {
        Contents contents = contentsOf(backup);
        lives.subList(contents.begun, lives.size()).forEach(life -> life.isLeftBehind = true);
        founding = contents;
        awaited.addAll(contents.lastLives.keySet());
        current.clear();
        byCluster.clear();
    }

    private Contents contentsOf(BackupAttempt backup) {
        return Objects.requireNonNull(backups.get(backup));
    }

    /**
     * Checks whether two groups may legitimately disagree on which messages were delivered between them. That is the
     * case if a restore or a recovery has left them at different points in time.
     */
    boolean mayDisagree(String sender, String recipient) {
        return momentOf(sender) != momentOf(recipient);
    }

    private int momentOf(String name) {
        GroupIncarnation life = current.get(name);
        return life == null ? PRESENT : life.moment;
    }

    void onWarned(String name) {
        Objects.requireNonNull(current.get(name)).moment = ++moments;
    }

    void onAudited() {
        current.values().forEach(life -> life.moment = PRESENT);
    }

    Map<String, GroupIncarnation> current() {
        return current;
    }

    boolean isCurrent(GroupIncarnation life) {
        return life.equals(current.get(life.name));
    }

    Set<Booking> everBooked() {
        return authors.keySet();
    }

    GroupIncarnation authorOf(Booking line) {
        return Objects.requireNonNull(authors.get(line), line::toString);
    }

    /**
     * Returns a group's bookings. If the group was restored as a copy of another group, the inherited bookings are left
     * out.
     */
    List<Booking> ownLines(GroupIncarnation life) {
        return life.journal.stream()
                .filter(line -> authorOf(line).name.equals(life.name))
                .toList();
    }

    /**
     * Checks whether a booking belongs to an account that the operator has discarded entirely. A newer account may have
     * the same name. It counts as a different account if its first booking is different.
     */
    boolean isOfClosedAccount(Booking line) {
        GroupIncarnation author = authorOf(line);
        GroupIncarnation now = current.get(author.name);
        return !author.isLeftBehind
                && (now == null
                        || !ownLines(now).stream()
                                .findFirst()
                                .equals(ownLines(author).stream().findFirst()));
    }
}
