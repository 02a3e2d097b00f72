package dev.coracle.entities.simulation;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.Event;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Follows each entry that a replica applies, and checks the {@link Promise}s. No operation excuses anything within a shard. Thread-safe. */
final class Audit {
    final Lives lives = new Lives();
    final Deliveries deliveries = new Deliveries(lives);
    final TaskHistory tasks = new TaskHistory(this);
    private final Consumer<String> diary;
    private final Duration keyTime;
    private final Set<String> seen;
    private final List<String> findings = new ArrayList<>();
    private final Map<Long, Run> runs = new HashMap<>();
    private final Map<Long, Past> byDigest = new HashMap<>();
    private final Map<String, Step> jobs = new HashMap<>();
    private final Set<Step> refusedOrDiscarded = new HashSet<>();

    /** The messages that were sent without a compensating command. */
    final Set<Step> uncompensated = ConcurrentHashMap.newKeySet();

    /** How many tries of each call have not failed for certain. */
    private final Map<Step, Integer> tries = new HashMap<>();

    private final Map<Step, List<Run>> appliedCalls = new HashMap<>();

    /** All runs of calls, by their entity and request key. */
    private final Map<List<String>, List<Run>> byRequestKey = new HashMap<>();

    /** The pasts that each shard has had, in the order of time. */
    private final Map<String, List<Past>> timelines = new HashMap<>();

    /** The printed commands that an operator has retried, or their entities if the leader could not decode them. */
    private final Set<String> retried = new HashSet<>();

    private boolean hasPausedAutomatically;
    private long lastId;

    /** @param seen gets the names of the cases that have occurred */
    Audit(Consumer<String> diary, Duration keyTime, Set<String> seen) {
        this.diary = diary;
        this.keyTime = keyTime;
        this.seen = seen;
        byDigest.put(0L, lives.empty);
    }

    synchronized void require(boolean holds, Promise promise, String format, Object... values) {
        if (!holds) {
            findings.add(promise + ": " + format.formatted(values));
        }
    }

    synchronized List<String> findings() {
        return List.copyOf(findings);
    }

    synchronized void saw(String name) {
        seen.add(name);
    }

    synchronized long nextId() {
        return ++lastId;
    }

    synchronized Life lifeOf(World.Replica replica) {
        Life life = lives.of(replica);
        if (!life.hasEnded) {
            timeline(life.name).add(life.latest());
        }
        return life;
    }

    synchronized Run begin(Step step, String key, Instant now, Life life) {
        Run run = new Run(nextId(), step, key, now, life);
        runs.put(run.id, run);
        jobs.put(step.toString(), step);
        if (step.kind() == Step.Kind.CALL) {
            withKeyOf(key, step).add(run);
        }
        require(
                life == null || !life.isHeldCopy || step.kind() == Step.Kind.CALL,
                Promise.RESTORES,
                "%s does not wait for the release",
                run);
        return run;
    }

    private List<Run> withKeyOf(String key, Step call) {
        return byRequestKey.computeIfAbsent(List.of(key, call.requestKey()), absent -> new ArrayList<>());
    }

    /** Whether the entity has applied or refused another command with the request key of a call. */
    synchronized boolean isKeyTaken(String key, Step call) {
        return withKeyOf(key, call).stream()
                .anyMatch(run -> !run.step.equals(call) && (run.index > 0 || mayBeGone(run.step)));
    }

    /** The step that an operator sees as a text, if it has ever run. */
    synchronized Optional<Step> stepOf(String text) {
        return Optional.ofNullable(jobs.get(text));
    }

    synchronized void onRefusedOrDiscarded(Step step) {
        refusedOrDiscarded.add(step);
    }

    synchronized boolean mayBeGone(Step step) {
        return refusedOrDiscarded.contains(step);
    }

    private boolean mayBeGone(Mail mail) {
        return !mail.hasRefund() && mayBeGone(mail.step());
    }

    /** Returns the past of a replica after it has applied an entry. */
    synchronized Past onApplied(Life life, Past before, ShardRequest input, long index) {
        Past after;
        if (input instanceof Letter letter) {
            Past.Received received = Past.Received.of(letter);
            Mail mail = received.mail();
            require(
                    life.isCopy() ? !Account.isCard(mail.to()) : life.name.equals(Account.shardOf(mail.to())),
                    Promise.MESSAGES,
                    "%s has got %s",
                    life,
                    mail);
            if (received.isReturnOfCards()) {
                require(lives.hasDeletedCards, Promise.MESSAGES, "%s has got %s without a deletion", life, received);
                seen.add(received.code());
            } else if (mail.isBetweenTypes() && !mail.mayBounce()) {
                seen.add(mail.step().kind() + " between types");
            }
            after = before.then(received, mail.to(), model -> model.inbox.add(mail));
        } else {
            after = onBatch(life, before, (Batch) input, index);
        }
        advance(life, after, index, after.length - before.length);
        return after;
    }

    synchronized void onRetry(ParkedWork work) {
        retried.add(work.command().startsWith("0x") ? work.key() : work.command());
    }

    /** All timers and messages have the same class, so any pause of commands covers them. */
    synchronized void onAppliedWhilePaused(Batch batch, List<ShardCountersAndCursors.Suspicion> pauses) {
        hasPausedAutomatically |= pauses.stream().anyMatch(ShardCountersAndCursors.Suspicion::isAutomaticPause);
        batch.writes().stream()
                .filter(write -> write.value() != null)
                .flatMap(write -> runOf(write.key()))
                .forEach(run -> require(
                        run.step.kind() == Step.Kind.CALL
                                || retried.contains(run.step.toString())
                                || retried.contains(run.key),
                        Promise.PAUSES,
                        "%s counts despite %s",
                        run,
                        pauses));
    }

    synchronized boolean lacksCards() {
        return lives.lacksCards();
    }

    synchronized boolean hasPause(String shard) {
        return lives.current.get(shard).hasPause;
    }

    synchronized boolean hasPausedAutomatically() {
        return hasPausedAutomatically;
    }

    private Past onBatch(Life life, Past before, Batch batch, long index) {
        List<Run> applied = batch.writes().stream()
                .filter(write -> write.value() != null)
                .flatMap(write -> runOf(write.key()))
                .sorted(Comparator.comparingLong(run -> run.id))
                .toList();
        List<Mail> sent = batch.messages().stream()
                .map(send -> Mail.of((Letter) ShardRequest.CODEC.decode(send.letter())))
                .toList();
        List<Long> events = batch.events().stream()
                .map(emit -> Account.BOOKED.codec().decode(emit.event()))
                .toList();
        require(
                sent.stream()
                                .filter(mail -> !mail.isRefund())
                                .toList()
                                .equals(applied.stream()
                                        .flatMap(run -> run.mail.stream())
                                        .toList())
                        && events.equals(applied.stream()
                                .filter(run -> run.emits)
                                .map(run -> run.id)
                                .toList()),
                Promise.ATOMIC,
                "%s have the effects %s and %s",
                applied,
                sent,
                events);
        boolean isUncommitted = life.origin instanceof GroupLifecycleChange.Recovery recovery
                && index > recovery.commit()
                && index < life.firstOwnIndex;
        Past past = before;
        for (Mail mail : sent) {
            past = past.then(new Past.Sent(mail), mail.from(), model -> {
                deliveries.onSent(life, mail, isUncommitted);
                require(
                        !mail.isRefund()
                                || (model.inbox.remove(mail.reversed())
                                        && mayBeGone(mail.reversed().step())),
                        Promise.MESSAGES,
                        "%s sends %s without a reason",
                        life,
                        mail);
            });
            if (index >= life.firstOwnIndex) {
                deliveries.onDecided(life, mail);
            }
        }
        for (Run run : applied) {
            Past basis = past;
            past = past.then(run, run.key, model -> {
                require(run.index == 0, Promise.LINEARIZABLE, "%s is applied to a second state", run);
                run.index = index;
                if (isUncommitted) {
                    deliveries.accounted.add(run);
                }
                replay(run, basis, model);
            });
        }
        return past;
    }

    private Stream<Run> runOf(byte[] row) {
        if (row[0] != RowKeys.OWNED) {
            return Stream.empty();
        }
        byte[] journal = RowKeys.table(RowKeys.entityOf(row), RowKeys.numberOf(row), Account.JOURNAL.name());
        return Arrays.mismatch(journal, row) == journal.length
                ? Stream.of(runs.get(RowKeys.numberAt(row, journal.length)))
                : Stream.empty();
    }

    private void replay(Run run, Past basis, Model model) {
        seen.add(run.step.kind().name());
        require(run.hasSucceeded, Promise.ATOMIC, "%s has failed, and counts", run);
        switch (run.step.kind()) {
            case CALL -> {
                List<Run> earlier = withKeyOf(run.key, run.step).stream()
                        .filter(other -> !other.equals(run))
                        .toList();
                require(
                        earlier.stream()
                                .noneMatch(other -> other.now.plus(keyTime).isAfter(run.now)
                                        && basis.facts(Run.class).anyMatch(other::equals)),
                        Promise.ONCE,
                        "%s repeats %s",
                        run,
                        earlier);
                appliedCalls
                        .computeIfAbsent(run.step, absent -> new ArrayList<>())
                        .add(run);
                countTries(run.step, 0);
            }
            case TIMER ->
                require(
                        model.timers
                                .values()
                                .removeIf(timer -> timer.step().equals(run.step)
                                        && !timer.time().isAfter(run.now)),
                        Promise.TIMERS,
                        "%s is not due: %s",
                        run,
                        model.timers);
            case MESSAGE, REFUND -> take(run, model.inbox);
            case RESULT ->
                require(model.tasks.values().remove(run.step), Promise.TASK_RESULTS, "%s has no task that waits", run);
        }
        run.script.forEach(action -> action.accept(model));
    }

    private void take(Run run, List<Mail> inbox) {
        int place = inbox.stream().map(Mail::step).toList().indexOf(run.step);
        require(place >= 0, Promise.MESSAGES, "%s has no message that waits", run);
        if (place >= 0) {
            Mail mail = inbox.remove(place);
            inbox.subList(0, place).removeIf(earlier -> {
                boolean isPassed = !mail.isRefund()
                        && !earlier.isRefund()
                        && earlier.from().equals(mail.from());
                require(!isPassed || mayBeGone(earlier), Promise.MESSAGES, "%s overtakes %s", run, earlier);
                return isPassed;
            });
        }
    }

    private void advance(Life life, Past past, long index, int newFacts) {
        if (index > life.pasts.lastKey()) {
            List<Past> added = past.chain().limit(newFacts).toList();
            added.forEach(each -> diary.accept(life.name + " has at entry " + index + ": " + each.fact));
            added.stream()
                    .filter(each -> !life.hasEnded && each.length >= life.inherited.length)
                    .forEach(timeline(life.name)::add);
        }
        require(
                life.pasts.computeIfAbsent(index, absent -> past).equals(past),
                Promise.EQUAL_ROWS,
                "the replicas of %s have other pasts at entry %d",
                life,
                index);
    }

    /** A leader decides only after all entries that its group has inherited. */
    synchronized void onTurn(Life life, long index) {
        life.firstOwnIndex = Math.min(life.firstOwnIndex, index + 1);
    }

    synchronized void onRows(Life life, Past past, long index, long digest) {
        byDigest.putIfAbsent(digest, past);
        require(
                life.digests.computeIfAbsent(index, absent -> digest) == digest,
                Promise.EQUAL_ROWS,
                "the replicas of %s differ at entry %d",
                life,
                index);
    }

    /** Returns the past of the rows that a replica has loaded. */
    synchronized Past onLoaded(Life life, long index, long digest) {
        require(byDigest.containsKey(digest), Promise.EQUAL_ROWS, "%s has loaded rows that nobody had", life);
        Past past = byDigest.getOrDefault(digest, lives.empty);
        advance(life, past, index, 1);
        return past;
    }

    synchronized void onEvents(List<Event<Long>> events) {
        events.forEach(event -> require(
                deliveries.onEvent(event, runs.get(event.value())), Promise.EVENTS, "%s has had another id", event));
    }

    synchronized void onDropped(String group, EffectId first, EffectId last) {
        runs.values().stream()
                .filter(run -> run.index > 0
                        && run.index >= first.index()
                        && run.index <= last.index()
                        && run.author.name.equals(group))
                .forEach(deliveries.accounted::add);
    }

    synchronized void countTries(Step call, int change) {
        require(
                tries.merge(call, change, Integer::sum) > 0
                        || appliedCalls.getOrDefault(call, List.of()).stream()
                                .noneMatch(run -> lives.isCurrent(run.author)),
                Promise.LINEARIZABLE,
                "%s has failed for certain, and counts",
                call);
    }

    /** The pasts that a shard has had since a request began. */
    interface Window {
        boolean has(Predicate<Past> wanted);
    }

    synchronized Window open(String shard) {
        List<Past> first = lives.named(shard)
                .filter(life -> !life.hasEnded)
                .map(Life::latest)
                .toList();
        List<Past> timeline = timeline(shard);
        int begin = timeline.size();
        return wanted -> {
            synchronized (this) {
                return first.stream().anyMatch(wanted)
                        || timeline.subList(begin, timeline.size()).stream().anyMatch(wanted);
            }
        };
    }

    private List<Past> timeline(String shard) {
        return timelines.computeIfAbsent(shard, absent -> new ArrayList<>());
    }

    /** The lives that may answer for a shard. */
    synchronized List<Life> serving(String shard) {
        return lives.named(shard).filter(life -> !life.hasEnded).toList();
    }

    /** The timers, messages and tasks that a shard has yet to run. */
    synchronized List<String> pending(String shard) {
        return Account.KEYS.stream()
                .map(lives.current.get(shard).latest()::of)
                .flatMap(model -> Stream.<Stream<?>>of(
                        model.timers.values().stream().filter(timer -> !mayBeGone(timer.step())),
                        model.inbox.stream().filter(mail -> !mayBeGone(mail)),
                        model.tasks.values().stream().filter(result -> !mayBeGone(result))))
                .flatMap(work -> work)
                .map(work -> shard + " has " + work)
                .toList();
    }

    synchronized List<String> atRest() {
        List<String> found = deliveries.audit();
        for (Life life : lives.current.values()) {
            require(
                    life.applied().chain().anyMatch(life.inherited::equals),
                    Promise.RESTORES,
                    "%s lacks %s",
                    life,
                    life.inherited.fact);
            life.leftovers.forEach(row -> found.add(Promise.NO_LEFTOVERS + ": " + life + " keeps the row " + row));
        }
        if (found.isEmpty()) {
            lives.current.values().forEach(life -> life.moment = null);
        }
        return found;
    }
}
