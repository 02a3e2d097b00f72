package dev.coracle.scenarios.bank;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.Gap;
import dev.coracle.effects.LastEvent;
import dev.coracle.effects.PendingTimer;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.operations.AdminOperationListener;
import dev.coracle.scenarios.operations.BackupAttempt;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the simulated bank's invariant: no money is created or lost, and every event is delivered. A loss is allowed
 * only if an administrative operation or the cluster's status has reported it. Thread-safe.
 *
 * <p>Each report excuses these losses:
 *
 * <ul>
 *   <li>A restore: whatever the group booked after the backup began.
 *   <li>A recovery: whatever the group booked after the index in the report, and a missing event or settlement for a
 *       booking that was never committed.
 *   <li>A gap in the messages: the unsettled messages from that sender to that recipient. Groups that were restored
 *       from the same point in time must have no gap.
 *   <li>A deletion: the group's money, and the events, messages and timers that the deletion lists. If the deletion
 *       could not list them, or its response was lost, all of the group's effects.
 *   <li>Dropped events: the events with the reported IDs.
 *   <li>A warning that effects differ from the log: the payments that the group booked while an incompatible release
 *       was deployed.
 * </ul>
 */
final class BankInvariantChecker implements AdminOperationListener {
    /** A deleted group, with the pending effects that the deletion reported as dropped. */
    private record Deleted(GroupIncarnation life, List<EffectsStatus.Backlog> backlogs, long timers) {}

    private final Consumer<String> diary;
    private final InvariantViolationCollector findings = new InvariantViolationCollector();
    private final AccountHistoryTracker ledger = new AccountHistoryTracker(findings);
    private final MoneyTransferChecker transfers = new MoneyTransferChecker(ledger, findings);
    private final BankEventConsumer statements = new BankEventConsumer(ledger, findings);
    private final Set<Booking> acknowledged = new LinkedHashSet<>();
    private final Map<String, List<Booking>> read = new TreeMap<>();
    private final Map<String, LastEvent> lastEvents = new HashMap<>();
    private final List<Deleted> deleted = new ArrayList<>();
    private final Set<String> deletedInDoubt = new HashSet<>();

    BankInvariantChecker(Consumer<String> diary) {
        this.diary = diary;
    }

    /**
     * Registers a replica that is starting, and returns a callback. After each new booking, the replica must pass its
     * full list of bookings to that callback.
     */
    synchronized Consumer<List<Booking>> onReplica(World.Replica replica) {
        GroupIncarnation life = ledger.onReplica(replica);
        return journal -> onBooked(life, journal);
    }

    private synchronized void onBooked(GroupIncarnation life, List<Booking> journal) {
        Booking line = journal.get(journal.size() - 1);
        if (!ledger.everBooked().contains(line)) {
            diary.accept(life + " books " + line);
        }
        ledger.onBooked(life, journal);
    }

    synchronized void onAcknowledged(List<Booking> lines) {
        acknowledged.addAll(lines);
    }

    synchronized void onEvents(List<Event<Booking>> events) {
        events.forEach(statements::receive);
    }

    synchronized void onRead(String group, List<Booking> journal) {
        read.put(group, journal);
        ledger.compare(Objects.requireNonNull(ledger.current().get(group)), journal, 0);
    }

    @Override
    public synchronized void beforeChange(String group, GroupLifecycleChange change) {
        diary.accept(group + " gets a " + change.getClass().getSimpleName());
        ledger.beforeChange(group, change);
    }

    @Override
    public synchronized void afterChange(String group) {
        ledger.afterChange(group);
        LastEvent last = lastEvents.remove(group);
        GroupIncarnation life = ledger.current().get(group);
        if (last != null && life != null) {
            life.lastEvent = last;
            // The group was recovered from a surviving replica. The recovery has reported that bookings after the
            // replica's commit index may lose their events and messages, so such losses are not violations.
            life.journal.stream()
                    .filter(line -> line.entry().index() > last.committedIndex()
                            && line.entry().index() <= last.id().index()
                            && ledger.authorOf(line).equals(life))
                    .forEach(findings::excuseLoss);
        }
    }

    @Override
    public synchronized void onDeleted(String group, @Nullable EffectsStatus dropped) {
        List<EffectsStatus.Backlog> backlogs = dropped == null ? List.of() : dropped.backlogs();
        deleted.add(new Deleted(ledger.onDeleted(group), backlogs, dropped == null ? 0 : dropped.timers()));
        transfers.onMessagesDropped(
                group, addressee -> backlogs.stream().anyMatch(backlog -> addressee.startsWith(backlog.name())));
        backlogs.forEach(backlog -> beforeDrop(group, backlog.name(), backlog.oldest(), backlog.newest()));
    }

    @Override
    public synchronized void onDeletedInDoubt(String group) {
        transfers.onMessagesDropped(group, addressee -> true);
        deletedInDoubt.add(group);
        ledger.onDeleted(group);
    }

    @Override
    public synchronized void onLastEvent(LastEvent last) {
        diary.accept(last.toString());
        lastEvents.put(last.group(), last);
    }

    @Override
    public synchronized void beforeTrial() {
        findings.beforeTrial();
    }

    @Override
    public synchronized void afterTrial(Set<String> warned) {
        diary.accept("the trial ends, with warnings of " + warned);
        findings.afterTrial(warned);
        warned.forEach(ledger::onWarned);
    }

    @Override
    public synchronized void onTimers(String group, List<PendingTimer> timers) {
        for (PendingTimer timer : timers) {
            if (!timer.name().contains("return")
                    && ledger.everBooked().stream()
                            .noneMatch(line -> line.kind() == Booking.Kind.ORDER
                                    && line.payment().timer().equals(timer.name())
                                    && line.entry().index() == timer.id().index())) {
                findings.add(group + " lists a timer that no order has scheduled: " + timer);
            }
        }
    }

    @Override
    public synchronized void beforeBackup(BackupAttempt backup) {
        diary.accept("a backup begins");
        ledger.beforeBackup(backup);
    }

    @Override
    public synchronized void afterBackup(BackupAttempt backup) {
        diary.accept("a backup ends");
        ledger.afterBackup(backup);
    }

    @Override
    public synchronized void onClusterLost(BackupAttempt backup) {
        ledger.onClusterLost(backup);
    }

    @Override
    public synchronized void onGap(Gap gap) {
        diary.accept(gap.toString());
        if (!ledger.mayDisagree(gap.sender(), gap.recipient()) && !deletedInDoubt.contains(gap.recipient())) {
            findings.add("two groups of one moment have a " + gap);
        }
        transfers.onGap(gap.sender(), gap.recipient());
    }

    @Override
    public synchronized void onGoneGroups() {
        ledger.onGoneGroups();
    }

    @Override
    public synchronized void beforeRelease(String group) {
        Optional.ofNullable(ledger.current().get(group)).ifPresent(life -> life.isHeld = false);
    }

    @Override
    public synchronized void beforeDrop(String group, String topic, EffectId first, EffectId last) {
        if (topic.equals(BankBusinessLogic.BOOKINGS.name())) {
            statements.onDropped(group, first, last);
        }
    }

    synchronized List<String> findings() {
        return findings.list();
    }

    synchronized List<String> run() {
        List<String> found = new ArrayList<>();
        for (GroupIncarnation life : ledger.current().values()) {
            List<Booking> journal = read.getOrDefault(life.name, List.of());

            if (journal.size() < life.journal.size()) {
                found.add(life + " has lost " + life.journal.get(journal.size()));
            }
            requestsOf(life).forEach(lines -> found.add(life + " has booked one request as " + lines));
            found.addAll(statements.auditLastEvent(life));
            found.addAll(statements.audit(life));
        }
        for (Booking line : acknowledged) {
            GroupIncarnation author = ledger.authorOf(line);
            if (ledger.isCurrent(author) && !author.journal.contains(line) && !findings.excuses(line)) {
                found.add(author + " has lost the acknowledged " + line);
            }
        }
        found.addAll(transfers.audit());
        deleted.forEach(group -> found.addAll(auditDeletion(group)));
        read.clear();
        if (found.isEmpty()) {
            ledger.onAudited();
            acknowledged.clear();
            deleted.clear();
        }
        return found;
    }

    /**
     * Checks that the deletion of a group reported enough dropped timers to explain all lost work, and returns the
     * violations. Each incomplete request needs one dropped timer. So does each undelivered transfer that was not
     * reported as a dropped message, because a timer may have been about to return that transfer to its sender.
     */
    private List<String> auditDeletion(Deleted group) {
        List<String> found = new ArrayList<>(statements.audit(group.life));
        List<Booking> timers = Stream.concat(
                        requestsOf(group.life).stream().map(lines -> lines.get(0)),
                        transfers.unsent(group.life).stream()
                                .filter(debit -> group.backlogs.stream()
                                        .noneMatch(
                                                backlog -> debit.payment().to().startsWith(backlog.name())
                                                        && debit.isBetween(backlog.oldest(), backlog.newest()))))
                .toList();
        if (timers.size() > group.timers) {
            found.add("a deletion has dropped " + timers + ", and has only said " + group);
        }
        return found;
    }

    /**
     * Returns the requests that are incomplete or were applied twice, each as its list of bookings. A request must be
     * applied once per idempotency key, and its timer, if any, must either fire once or be canceled.
     */
    private List<List<Booking>> requestsOf(GroupIncarnation life) {
        List<List<Booking.Kind>> right = List.of(
                List.of(Booking.Kind.DEBIT),
                List.of(Booking.Kind.ORDER, Booking.Kind.DEBIT),
                List.of(Booking.Kind.ORDER, Booking.Kind.CANCELLATION));
        return life.journal.stream()
                .filter(line -> !line.settles() && !findings.excuses(line))
                .collect(Collectors.groupingBy(Booking::payment, LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .filter(lines ->
                        !right.contains(lines.stream().map(Booking::kind).toList()))
                .toList();
    }
}
