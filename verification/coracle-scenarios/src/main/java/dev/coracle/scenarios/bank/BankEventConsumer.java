package dev.coracle.scenarios.bank;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.Event;
import dev.coracle.effects.LastEvent;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Simulates the external system that receives and stores the bank's events. As Coracle's manual recommends, it drops an
 * event as a duplicate if the event's ID is not higher than the last ID from the same source. Not thread-safe; the
 * {@link BankInvariantChecker} synchronizes all access.
 */
final class BankEventConsumer {
    private record Stored(String source, Booking line) {}

    private final AccountHistoryTracker ledger;
    private final InvariantViolationCollector findings;
    private final Map<String, EffectId> greatest = new HashMap<>();
    private final Map<Stored, EffectId> stored = new HashMap<>();

    /** The bookings whose events have been delivered, or have been reported as dropped. */
    private final Set<Booking> accounted = new HashSet<>();

    BankEventConsumer(AccountHistoryTracker ledger, InvariantViolationCollector findings) {
        this.ledger = ledger;
        this.findings = findings;
    }

    void receive(Event<Booking> event) {
        Booking line = event.value();
        GroupIncarnation author = ledger.authorOf(line);
        // Check whether the group had produced effects before it was restored. If it had not, it counts as a new event
        // source, like a newly created group.
        boolean hadEffects = author.lastEvent != null
                || (!author.journal.isEmpty()
                        && !ledger.authorOf(author.journal.get(0)).equals(author));
        if (author.isHeld && hadEffects && ledger.isCurrent(author) && author.name.equals(event.group())) {
            findings.add(author + " was not released, and has published " + line);
        }
        if (event.id().isAfter(greatest.getOrDefault(event.source(), EffectId.NONE))) {
            greatest.put(event.source(), event.id());
            EffectId first = stored.put(new Stored(event.source(), line), event.id());
            if (first != null) {
                findings.add(
                        line,
                        "the event of " + line + " of " + author + " is stored twice, as " + first + " and as "
                                + event.id());
            }
        } else if (ledger.isCurrent(author)) {
            // The receiver drops this event as a duplicate, because its ID is not higher than the last ID received. Do
            // not count the event as delivered. (An event does count if it dates from before a restore of its group.)
            return;
        }
        if (author.name.equals(event.group())) {
            accounted.add(line);
        }
    }

    void onDropped(String group, EffectId first, EffectId last) {
        ledger.everBooked().stream()
                .filter(line -> ledger.authorOf(line).name.equals(group) && line.isBetween(first, last))
                .forEach(accounted::add);
    }

    /**
     * Checks the last event ID that a restore or recovery reported for a group, and returns the violations. The event
     * of a booking that survived must have at most that ID. The event of a lost booking must have a higher ID.
     */
    List<String> auditLastEvent(GroupIncarnation life) {
        LastEvent last = life.lastEvent;
        List<Booking> kept = ledger.ownLines(life).stream()
                .filter(line -> !ledger.authorOf(line).equals(life))
                .toList();
        if (last == null) {
            boolean isDue = life.origin instanceof GroupLifecycleChange.Restore && !life.isCopy() && !kept.isEmpty();
            return isDue ? List.of("the restore of " + life + " has told no last event") : List.of();
        }
        List<String> found = new ArrayList<>();
        for (Booking line : ledger.everBooked()) {
            EffectId id = stored.get(new Stored(last.source(), line));
            if (id != null
                    && !findings.excuses(line)
                    && (kept.contains(line)
                            ? id.isAfter(last.id())
                            : ledger.authorOf(line).equals(life.predecessor) && !id.isAfter(last.id()))) {
                found.add(life + (kept.contains(line) ? " has " : " lacks ") + line + " with the event " + id
                        + ", but was told: " + last);
            }
        }
        return found;
    }

    List<String> audit(GroupIncarnation life) {
        return ledger.ownLines(life).stream()
                .filter(line -> !accounted.contains(line) && !findings.excusesLoss(line))
                .map(line -> "the event of " + line + " of " + life + " has not arrived")
                .toList();
    }
}
