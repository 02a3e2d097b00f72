package dev.coracle.cli.bank.entities;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that what leaves a shard arrives once, unless the operator was told otherwise. Guarded by the {@link Audit}. */
final class Deliveries {
    private final Lives lives;
    private final Map<Mail, Life> senders = new HashMap<>();
    private final Set<Mail> reported = new HashSet<>();
    private final Map<String, EffectId> greatest = new HashMap<>();
    private final Set<String> stored = new HashSet<>();

    /** The runs whose events have arrived, or were said to be lost. */
    final Set<Run> accounted = new HashSet<>();

    Deliveries(Lives lives) {
        this.lives = lives;
    }

    /** A recovery says that the effects of entries that were never committed may not arrive. */
    void onSent(Life life, Mail mail, boolean isUncommitted) {
        senders.put(mail, life);
        if (isUncommitted) {
            reported.add(mail);
        }
    }

    /** Drops repetitions as the manual says, and returns false if the event is stored twice nevertheless. */
    boolean onEvent(Event<Long> event, Run run) {
        boolean isNew = event.id().isAfter(greatest.getOrDefault(event.source(), EffectId.NONE));
        // Only what a restore has brought back may be older than the receiver's last event.
        if (run.author.name.equals(event.group()) && (isNew || !lives.isCurrent(run.author))) {
            accounted.add(run);
        }
        if (isNew) {
            greatest.put(event.source(), event.id());
        }
        return !isNew || stored.add(event.source() + " " + run.id);
    }

    /** A gap names the mail that one of its ends has lost, and that which a restored sender has not delivered. */
    void onGap(String sender, String recipient) {
        Set<Mail> received = latest(recipient).received().collect(Collectors.toSet());
        Stream.of(
                        lost(sender, Past.Sent.class).map(Past.Sent::mail),
                        lost(recipient, Past.Received.class).map(Past.Received::mail),
                        latest(sender)
                                .sent()
                                .filter(mail -> !received.contains(mail) && !lives.isCurrent(senders.get(mail))))
                .flatMap(mail -> mail)
                .filter(mail -> mail.goes(sender, recipient))
                .forEach(reported::add);
        // The skipping of an entry and its return do not show in the recipient's past.
        senders.keySet().stream()
                .filter(mail -> mail.step().bug() > 0 && (mail.goes(sender, recipient) || mail.goes(recipient, sender)))
                .forEach(reported::add);
    }

    private <T> Stream<T> lost(String shard, Class<T> type) {
        Set<Past> kept = latest(shard).chain().collect(Collectors.toSet());
        return lives.named(shard)
                .flatMap(life -> life.latest().chain())
                .filter(past -> !kept.contains(past) && type.isInstance(past.fact))
                .map(past -> type.cast(past.fact));
    }

    private Past latest(String shard) {
        return lives.current.get(shard).latest();
    }

    List<String> audit() {
        List<String> found = new ArrayList<>();
        List<Mail> sent =
                Account.SHARDS.stream().flatMap(shard -> latest(shard).sent()).toList();
        List<Mail> received = Account.SHARDS.stream()
                .flatMap(shard -> latest(shard).received())
                .toList();
        Map<String, List<Mail>> expected = byWay(sent.stream().filter(mail -> mail.hasRefund() || !mail.mayBounce()));
        Map<String, List<Mail>> actual =
                byWay(received.stream().map(mail -> mail.mayBounce() && mail.isRefund() ? mail.reversed() : mail));
        Stream.concat(expected.keySet().stream(), actual.keySet().stream())
                .distinct()
                .filter(way -> !Objects.equals(expected.get(way), actual.get(way)))
                .forEach(way ->
                        found.add(Promise.MESSAGES + ": " + expected.get(way) + " have arrived as " + actual.get(way)));
        lives.current
                .values()
                .forEach(life -> life.latest()
                        .facts(Run.class)
                        .filter(run -> run.emits && run.author.name.equals(life.name) && !accounted.contains(run))
                        .forEach(run -> found.add(Promise.EVENTS + ": the event of " + run + " has not arrived")));
        return found;
    }

    /** Returns have no order. */
    private Map<String, List<Mail>> byWay(Stream<Mail> all) {
        return all.filter(mail -> !reported.contains(mail))
                .collect(Collectors.groupingBy(
                        mail -> mail.mayBounce() ? mail.toString() : mail.from() + " " + mail.to(),
                        TreeMap::new,
                        Collectors.toList()));
    }
}
