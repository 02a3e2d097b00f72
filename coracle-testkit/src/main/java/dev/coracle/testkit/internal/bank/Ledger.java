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

/** What each account has ever booked, and which of that it must still have after the operator's changes. Guarded by the {@link Audit}. */
final class Ledger {
    /** The moment of groups that have lost nothing since the last audit. */
    private static final int PRESENT = 0;

    /** What a backup must have. */
    private static final class Contents {
        /** The journals at its beginning, of the groups that had no change until its end. */
        final Map<String, List<Booking>> journals = new TreeMap<>();

        final Map<String, Life> lives = new TreeMap<>();

        /** The groups at its end that were not being deleted. */
        final Map<String, Life> lastLives = new TreeMap<>();

        /** How many lives had begun by its end. */
        int begun;

        /** Whether all groups agreed about their messages while it was taken. */
        boolean agrees;

        /** That of its latest restore. */
        int moment;
    }

    private final Findings findings;
    private final List<Life> lives = new ArrayList<>();
    private final Map<Long, Life> byCluster = new HashMap<>();
    private final Map<String, Life> current = new TreeMap<>();
    private final Map<String, Change> changes = new TreeMap<>();

    private final Map<Backup, Contents> backups = new HashMap<>();

    /** Who has booked each line first. */
    private final Map<Booking, Life> authors = new LinkedHashMap<>();

    /** The groups that the restore of a whole cluster has yet to bring. */
    private final Set<String> awaited = new TreeSet<>();

    /** The backup of that restore; null before the first. */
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
            // A host has learnt late of a restore that was repeated since.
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

    /** Whether a restore has brought back a debit whose recipient a search for gaps has reported as gone. */
    boolean isRestoredForGoneGroup(Booking debit) {
        return !isCurrent(authorOf(debit))
                && reportedAsGone.stream()
                        .anyMatch(life -> life.name.equals(debit.payment().to()));
    }

    void onGoneGroups() {
        lives.stream().filter(life -> life.isDeleted).forEach(reportedAsGone::add);
    }

    /** Whether a group that had a line was deleted, and a search for gaps has said since that it cannot compare with such groups. */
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
            // A timer has fired in a released copy and in its original at the same index and time, so the lines cannot
            // be told apart.
            findings.excuse(line);
        }
        // A release with a mistake may book anything before it stops. The next audit reads what has counted.
        if (!findings.isInTrial()) {
            compare(life, journal, Math.min(life.journal.size(), journal.size()) - 1);
        }
    }

    /** Requires that a journal agrees with the known one from a place on, and adds its further lines. */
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

    /** Whether a restore or a recovery can be the reason why two groups disagree. */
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

    /** A journal without the lines that a copy has from its original. */
    List<Booking> ownLines(Life life) {
        return life.journal.stream()
                .filter(line -> authorOf(line).name.equals(life.name))
                .toList();
    }

    /** Whether a line is of an account that the operator has given up as a whole. Accounts differ in their first lines. */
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
