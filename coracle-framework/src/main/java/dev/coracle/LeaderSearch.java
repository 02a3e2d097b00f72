package dev.coracle;

import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Looks for the other members as long as no leader is known: at the addresses that the start named, and where they were
 * last. So a cluster whose members have all moved finds itself. And a member asks those that answer to have the leader note
 * where it listens, from which it learns, too, that it was removed while it was down.
 */
final class LeaderSearch {
    /** How many election timeouts without a leader pass between two searches. */
    private static final int PAUSE = 3;

    /** After how long without a leader an operator is warned for the first time; then after twice as long, up to a limit. */
    private static final long FIRST_WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long LONGEST_WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Engine<?, ?, ?> engine;

    /** Addresses that the start named, whatever the directory remembers. */
    private final List<String> named;

    private final AtomicBoolean reporting = new AtomicBoolean();

    /** How many looks in a row found no leader. The worker's. */
    private int without;

    /** Since when there is no leader, and when that is logged next. The worker's. */
    private long sinceNanos;

    private long warningNanos;
    private long warningPauseNanos;

    LeaderSearch(Engine<?, ?, ?> engine, List<String> named) {
        this.engine = engine;
        this.named = named;
    }

    /** Looks now and then, until the node ends. */
    void watch() {
        if (engine.hasStopped()) {
            return;
        }
        if (engine.leader() != RawNode.NONE) {
            without = 0;
        } else {
            if (without == 0) {
                sinceNanos = engine.nanoTime();
                warningPauseNanos = FIRST_WARNING_NANOS;
                warningNanos = sinceNanos + warningPauseNanos;
            }
            if (without++ % PAUSE == 0) {
                search();
            }
        }
        engine.schedule(this::watch, engine.electionNanos());
    }

    private void search() {
        Set<String> addresses = new LinkedHashSet<>(engine.contacts().others());
        addresses.addAll(named);
        addresses.remove(engine.file().address());
        Map<String, CompletableFuture<Long>> answers = new LinkedHashMap<>();
        addresses.forEach(address -> answers.put(address, engine.contacts().memberAt(address)));
        CompletableFuture<?> all = CompletableFuture.allOf(answers.values().toArray(CompletableFuture[]::new));
        var unused = all.thenRun(() -> engine.worker().execute(() -> warn(found(answers))));
        // A silent address must not delay the use of those that have answered.
        engine.schedule(
                () -> {
                    if (!all.isDone()) {
                        found(answers);
                    }
                },
                StaggeredCalls.STEP_NANOS);
    }

    /** Uses the answers that have come so far; returns the members that gave them. */
    private Set<Long> found(Map<String, CompletableFuture<Long>> answers) {
        List<String> answering = new ArrayList<>();
        Set<Long> known = new LinkedHashSet<>();
        answers.forEach((address, answer) -> {
            long member = answer.getNow(RawNode.NONE);
            if (member != RawNode.NONE && member != engine.id()) {
                answering.add(address);
                // Those that are where they were come first.
                if (known.add(member)) {
                    engine.contacts().learnFromMember(member, address);
                }
            }
        });
        boolean isMember = engine.replica().membership().table().member(engine.id()) != null;
        if (isMember
                && !answering.isEmpty()
                && engine.leader() == RawNode.NONE
                && reporting.compareAndSet(false, true)) {
            ClusterFile file = engine.file();
            var unused = RelayedRequest.begin(
                            engine.network(),
                            engine.worker(),
                            engine.clock(),
                            answering,
                            new MemberTasks.Announce(file.id(), file.address(), file.incarnation()),
                            engine.requestDeadlineNanos())
                    .whenComplete((done, failure) -> reported(failure));
        }
        return known;
    }

    /** Says now and then that there is no leader, and which voters do not answer. */
    private void warn(Set<Long> answering) {
        long now = engine.nanoTime();
        if (without == 0 || engine.leader() != RawNode.NONE || now - warningNanos < 0) {
            return;
        }
        warningPauseNanos = Math.min(2 * warningPauseNanos, LONGEST_WARNING_PAUSE_NANOS);
        warningNanos = now + warningPauseNanos;
        String silent = engine.replica().membership().configuration().voters().stream()
                .filter(voter -> voter != engine.id() && !answering.contains(voter))
                .map(voter -> Member.nameOf(voter) + " at " + engine.contacts().addressOf(voter))
                .collect(Collectors.joining(", "));
        Engine.LOG.warn(
                "{} has known no leader for {} s, and takes no writes: {}",
                Member.nameOf(engine.id()),
                TimeUnit.NANOSECONDS.toSeconds(now - sinceNanos),
                silent.isEmpty()
                        ? "all voters answer; if this lasts, their clocks or disks may be too slow for elections"
                        : "no answer from " + silent + ". A majority of the voters must run and reach each other");
    }

    private void reported(@Nullable Throwable failure) {
        reporting.set(false);
        String text = failure == null ? "" : String.valueOf(failure.getMessage());
        if (text.endsWith(MemberTasks.Announce.noMember(engine.id()))) {
            engine.forgotten(text);
        }
    }
}
