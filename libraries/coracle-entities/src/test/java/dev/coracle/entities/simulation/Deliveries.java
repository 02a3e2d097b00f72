package dev.coracle.entities.simulation;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.Event;
import dev.coracle.entities.Refusal;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that what leaves a shard arrives once, unless the operator was told otherwise. Guarded by the {@link Audit}. */
final class Deliveries {
    /**
     * A deleted shard of cards.
     *
     * @param others the shards that agreed with it about their messages
     * @param hasDropped whether the deletion has said that its messages to a shard may be lost
     */
    private record Deleted(Life life, List<Life> others, Predicate<String> hasDropped) {}

    private final Lives lives;
    private final List<Deleted> deleted = new ArrayList<>();

    /** The mail of deleted shards, which only the first audit after the deletion checks. */
    private final Set<Mail> retired = new HashSet<>();

    private final Map<Mail, Life> senders = new HashMap<>();

    /** The mail that a later life has sent again from the same past, so that its first sending is in no lost past. */
    private final Set<Mail> retraced = new HashSet<>();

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
        // A released copy reaches the cards beside its original, and gets their refunds.
        if (life.isCopy() && mail.isBetweenTypes()) {
            reported.add(mail);
            reported.add(mail.reversed());
        }
    }

    void onDecided(Life life, Mail mail) {
        if (!life.equals(senders.get(mail))) {
            retraced.add(mail);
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

    void onDeleted(Life life, Predicate<String> hasDropped) {
        deleted.add(new Deleted(
                life,
                lives.current.values().stream()
                        .filter(other -> !Account.isCard(other.name) && Objects.equals(other.moment, life.moment))
                        .toList(),
                hasDropped));
    }

    /** A shard that replaces a later set of its name has another identity, so no gap names what that has sent. */
    void onGoneGroups() {
        if (lives.hasDeletedCards) {
            Account.shardsOf(Account.CARDS)
                    .forEach(shard ->
                            lost(shard, Past.Sent.class).map(Past.Sent::mail).forEach(reported::add));
        }
    }

    /** A gap names the mail that one of its ends has lost, and that which a restored sender has not delivered. */
    void onGap(String sender, String recipient) {
        Set<Mail> received = latest(recipient).received().collect(Collectors.toSet());
        Stream.of(
                        lost(sender, Past.Sent.class).map(Past.Sent::mail),
                        retraced.stream(),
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
        deleted.forEach(shard -> auditDeletion(shard, received, found));
        auditReturns(found);
        Map<String, List<Mail>> expected = byWay(sent.stream().filter(mail -> mail.hasRefund() || !mail.mayBounce()));
        Map<String, List<Mail>> actual =
                byWay(received.stream().map(mail -> mail.mayBounce() && mail.isRefund() ? mail.reversed() : mail));
        Stream.concat(expected.keySet().stream(), actual.keySet().stream())
                .distinct()
                .filter(way -> !Objects.equals(expected.get(way), actual.get(way)))
                .forEach(way ->
                        found.add(Promise.MESSAGES + ": " + expected.get(way) + " have arrived as " + actual.get(way)));
        Stream.concat(lives.current.values().stream(), deleted.stream().map(Deleted::life))
                .forEach(life -> life.latest()
                        .facts(Run.class)
                        .filter(run -> run.emits && run.author.name.equals(life.name) && !accounted.contains(run))
                        .forEach(run -> found.add(Promise.EVENTS + ": the event of " + run + " has not arrived")));
        if (found.isEmpty()) {
            deleted.clear();
        }
        return found;
    }

    private void auditDeletion(Deleted shard, List<Mail> received, List<String> found) {
        Past last = shard.life.latest();
        List<Mail> taken =
                last.received().filter(mail -> !reported.contains(mail)).toList();
        Life successor = lives.current.get(shard.life.name);
        for (Life other : shard.others.stream().filter(lives::isCurrent).toList()) {
            List<Past.Received> arrived =
                    other.latest().facts(Past.Received.class).toList();
            last.sent()
                    .filter(mail -> mail.goes(shard.life.name, other.name)
                            && shard.life.equals(senders.get(mail))
                            && !mail.mayBounce()
                            && !reported.contains(mail))
                    .forEach(mail -> {
                        long count = arrived.stream()
                                .filter(each -> each.mail().equals(mail) && !each.isReturnOfCards())
                                .count();
                        if (count == 0
                                ? !shard.hasDropped.test(other.name)
                                : count > 1 && successor.origin instanceof GroupLifecycleChange.Creation) {
                            found.add(Promise.DELETIONS + ": " + mail + " has arrived " + count + " times");
                        }
                    });
            taken.stream()
                    .filter(mail -> other.equals(senders.get(mail)) && !mail.mayBounce())
                    .filter(mail -> arrived.contains(new Past.Received(mail.reversed(), Refusal.UNDELIVERED))
                            || (successor.origin instanceof GroupLifecycleChange.Creation && received.contains(mail)))
                    .forEach(mail -> found.add(
                            Promise.DELETIONS + ": " + mail + " counts as undelivered, but " + shard.life + " had it"));
        }
        lives.named(shard.life.name)
                .filter(life -> lives.all.indexOf(life) <= lives.all.indexOf(shard.life))
                .flatMap(life ->
                        Stream.concat(life.latest().sent(), life.latest().received()))
                .forEach(mail -> {
                    retired.add(mail);
                    if (mail.mayBounce()) {
                        retired.add(mail.reversed());
                    }
                });
        // The return of a message without a refund leaves no trace.
        senders.keySet().stream()
                .filter(mail -> !mail.hasRefund()
                        && Account.isCard(mail.to())
                        && mail.isBetweenTypes()
                        && !received.contains(mail))
                .forEach(retired::add);
    }

    /** A message comes back once, and then has reached no shard that was created since. */
    private void auditReturns(List<String> found) {
        Set<Mail> returned = new HashSet<>();
        Account.SHARDS.stream()
                .flatMap(shard -> latest(shard).facts(Past.Received.class))
                .filter(Past.Received::isReturnOfCards)
                .map(refund -> refund.mail().reversed())
                .forEach(mail -> {
                    Life recipient = lives.current.get(Account.shardOf(mail.to()));
                    if (!returned.add(mail)
                            || (lives.isCurrent(senders.get(mail))
                                    && recipient.origin instanceof GroupLifecycleChange.Creation
                                    && recipient.latest().received().anyMatch(mail::equals))) {
                        found.add(Promise.DELETIONS + ": " + mail + " has come back, and counts again");
                    }
                    retired.addAll(List.of(mail, mail.reversed()));
                });
    }

    /** Returns have no order. */
    private Map<String, List<Mail>> byWay(Stream<Mail> all) {
        return all.filter(mail -> !reported.contains(mail) && !retired.contains(mail))
                .collect(Collectors.groupingBy(
                        mail -> mail.mayBounce() ? mail.toString() : mail.from() + " " + mail.to(),
                        TreeMap::new,
                        Collectors.toList()));
    }
}
