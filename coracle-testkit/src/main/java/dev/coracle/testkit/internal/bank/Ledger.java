package dev.coracle.testkit.internal.bank;

import dev.coracle.World;
import dev.coracle.testkit.internal.operations.Backup;
import dev.coracle.testkit.internal.operations.Change;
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
 * Records every booking of every account, and tracks which bookings must survive the operator's restores, recoveries
 * and deletions. Guarded by the {@link Audit}.
 */
final class Ledger {
    /** The value of {@link Life#moment} for groups that have lost no data since the last audit. */
    private static final int PRESENT = 0;

    /** The expected contents of a backup. */
    private static final class Contents {
        /**
         * Each group's journal when the backup began. Omits groups that were created, deleted, restored or recovered
         * during the backup.
         */
        final Map<String, List<Booking>> journals = new TreeMap<>();

        final Map<String, Life> lives = new TreeMap<>();

        /** The groups that existed when the backup finished, except those that were being deleted. */
        final Map<String, Life> lastLives = new TreeMap<>();

        /** The number of group incarnations ({@link Life}) that had been created when the backup finished. */
        int begun;

        /** Whether all groups agreed on the messages between them while the backup was taken. */
        boolean agrees;

        /** The {@link Life#moment} that was assigned to the latest restore of this backup. */
        int moment;
    }

    private final Findings findings;
    private final List<Life> lives = new ArrayList<>();
    private final Map<Long, Life> byCluster = new HashMap<>();
    private final Map<String, Life> current = new TreeMap<>();
    private final Map<String, Change> changes = new TreeMap<>();

    private final Map<Backup, Contents> backups = new HashMap<>();

    /** For each journal line, the group incarnation that first booked it. */
    private final Map<Booking, Life> authors = new LinkedHashMap<>();

    /** The groups that a restore of the whole cluster has not restored yet. */
    private final Set<String> awaited = new TreeSet<>();

    /** The backup from which the whole cluster was last restored; null if there has been no such restore. */
    private @Nullable Contents founding;

    private final Set<Life> reportedAsGone = new HashSet<>();
    private int moments;

    Ledger(Findings findings) {
        this.findings = findings;
    }

    void beforeChange(String name, Change change) {
        changes.put(name, change);
        if (change instanceof Change.Restore restore && restore.isOfAll()) {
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

    Life onReplica(World.Replica replica) {
        return byCluster.computeIfAbsent(replica.clusterId(), id -> begin(replica));
    }

    private Life begin(World.Replica replica) {
        Life life =
                new Life(replica.group(), changes.getOrDefault(replica.group(), new Change.Creation()), replica.key());
        Life before = current.get(life.name);
        lives.add(life);
        life.predecessor = before;
        if (life.origin instanceof Change.Recovery recovery) {
            Objects.requireNonNull(before).journal.stream()
                    .filter(line -> line.entry().index() <= recovery.commit())
                    .forEach(life.journal::add);
            life.isHeld = true;
            life.moment = ++moments;
        } else if (before != null && before.key > life.key) {
            // A host is starting a replica from an earlier restore that a newer one has replaced. Keep the newer one
            // current.
            return life;
        } else if (life.origin instanceof Change.Restore restore) {
            Contents contents = contentsOf(restore.backup());
            life.journal.addAll(contents.journals.getOrDefault(restore.source(), List.of()));
            life.isHeld = !restore.publishes();
            life.moment = contents.agrees && restore.isOfAll() ? contents.moment : ++moments;
        }

        current.put(life.name, life);
        return life;
    }

    Life onDeleted(String name) {
        Life life = Objects.requireNonNull(current.remove(name));
        life.isDeleted = true;
        return life;
    }

    /**
     * Checks whether a restore brought back this debit although a message gap check has reported its recipient as
     * deleted.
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
     * Checks whether a group that contained this journal line was deleted, and a later message gap check reported that
     * it cannot check deleted groups.
     */
    boolean wasDeleted(Booking line) {
        Life author = authorOf(line);
        return !author.isLeftBehind
                && lives.stream()
                        .anyMatch(life -> reportedAsGone.contains(life)
                                && life.name.equals(author.name)
                                && life.journal.contains(line));
    }

    void onBooked(Life life, List<Booking> journal) {
        Booking line = journal.get(journal.size() - 1);
        if (authors.putIfAbsent(line, life) == null) {
            findings.onNewLine(life.name, line);
            if (life.isHeld && life.isCopy()) {
                findings.add(life + " is a copy that was not released, and has booked " + line);
            }
        } else if (authorOf(line).isCopy() && !authorOf(line).name.equals(life.name)) {
            // The same timer fired in a restored copy of a group and in the original, at the same log index and time.
            // The two journal lines are indistinguishable, so exclude them from the audit.
            findings.excuse(line);
        }
        // Skip the comparison while a faulty release is on trial, because it may book anything before it stops. The
        // next audit reads the journal that actually took effect.
        if (!findings.isInTrial()) {
            compare(life, journal, Math.min(life.journal.size(), journal.size()) - 1);
        }
    }

    /**
     * Checks that {@code journal} matches the group's recorded journal from position {@code first} on, and records any
     * additional lines.
     */
    void compare(Life life, List<Booking> journal, int first) {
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

    void beforeBackup(Backup backup) {
        Contents contents = new Contents();
        contents.lives.putAll(current);
        current.forEach((name, life) -> contents.journals.put(name, List.copyOf(life.journal)));
        contents.agrees = backup.isOfOneMoment() && allAgree();
        backups.put(backup, contents);
    }

    void afterBackup(Backup backup) {
        Contents contents = contentsOf(backup);
        contents.journals
                .keySet()
                .removeIf(name ->
                        changes.containsKey(name) || !Objects.equals(contents.lives.get(name), current.get(name)));
        contents.agrees &= allAgree();
        contents.begun = lives.size();
        contents.lastLives.putAll(current);
        contents.lastLives.keySet().removeIf(name -> changes.get(name) instanceof Change.Deletion);
    }

    private boolean allAgree() {
        return current.values().stream().allMatch(life -> life.moment == PRESENT);
    }

    void onClusterLost(Backup backup) {
        Contents contents = contentsOf(backup);
        lives.subList(contents.begun, lives.size()).forEach(life -> life.isLeftBehind = true);
        founding = contents;
        awaited.addAll(contents.lastLives.keySet());
        current.clear();
        byCluster.clear();
    }

    private Contents contentsOf(Backup backup) {
        return Objects.requireNonNull(backups.get(backup));
    }

    /** Checks whether a restore or a recovery could explain why two groups disagree on the messages between them. */
    boolean mayDisagree(String sender, String recipient) {
        return momentOf(sender) != momentOf(recipient);
    }

    private int momentOf(String name) {
        Life life = current.get(name);
        return life == null ? PRESENT : life.moment;
    }

    void onWarned(String name) {
        Objects.requireNonNull(current.get(name)).moment = ++moments;
    }

    void onAudited() {
        current.values().forEach(life -> life.moment = PRESENT);
    }

    Map<String, Life> current() {
        return current;
    }

    boolean isCurrent(Life life) {
        return life.equals(current.get(life.name));
    }

    Set<Booking> everBooked() {
        return authors.keySet();
    }

    Life authorOf(Booking line) {
        return Objects.requireNonNull(authors.get(line), line::toString);
    }

    /**
     * Returns a group's journal, without the lines that the group inherited by being restored as a copy of another
     * group.
     */
    List<Booking> ownLines(Life life) {
        return life.journal.stream()
                .filter(line -> authorOf(line).name.equals(life.name))
                .toList();
    }

    /**
     * Checks whether a journal line belongs to an account that the operator has discarded entirely. Accounts with the
     * same name are distinguished by their first lines.
     */
    boolean isOfClosedAccount(Booking line) {
        Life author = authorOf(line);
        Life now = current.get(author.name);
        return !author.isLeftBehind
                && (now == null
                        || !ownLines(now).stream()
                                .findFirst()
                                .equals(ownLines(author).stream().findFirst()));
    }
}
