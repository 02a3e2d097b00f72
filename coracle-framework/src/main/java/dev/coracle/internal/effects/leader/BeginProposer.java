package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Origin;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Logs the entry with which a group's effects begin, and holds requests back until it is applied. Thread-safe. */
final class BeginProposer {
    /** Makes sure that all members can apply the entry. */
    interface VersionCheck {
        void pass(long deadlineNanos, Reply<?> reply, Runnable next);
    }

    private final EffectState state;
    private final Proposals proposals;
    private final RequestTimer timer;
    private final VersionCheck versions;
    private final Supplier<EffectEntry.Begin> entries;
    private final String group;
    private final boolean active;

    /** The requests that share the round in progress, oldest first. Guarded by itself. */
    private final Deque<CompletableFuture<Optional<Failure>>> waiting = new ArrayDeque<>();

    /** True while {@link #waiting} has requests, or they are being released. */
    private volatile boolean running;

    /** @param active whether the commands are to have effects, or the group only needs an identity */
    BeginProposer(
            EffectState state,
            Proposals proposals,
            RequestTimer timer,
            VersionCheck versions,
            GroupIdentity identity,
            String group,
            boolean active) {
        this.state = state;
        this.proposals = proposals;
        this.timer = timer;
        this.versions = versions;
        this.group = group;
        this.active = active;
        // A cluster's id may follow from its settings, and be the same again after it was wiped. An incarnation is
        // random.
        entries = () -> new EffectEntry.Begin(
                new SplittableRandom(identity.clusterId() ^ identity.incarnation()).nextLong() | 1,
                group,
                active,
                identity.clusterId());
    }

    boolean isApplied() {
        Origin origin = state.origin();
        return origin.hasBegunAs(group) && (origin.active() || !active);
    }

    /** Whether a request may go on without overtaking one that has waited. */
    boolean isDone() {
        return !running && isApplied();
    }

    /** Runs {@code next} once the entry is applied, or fails {@code reply} with a certain outcome. */
    void await(long deadlineNanos, Reply<?> reply, Runnable next) {
        if (isDone()) {
            next.run();
            return;
        }
        CompletableFuture<Optional<Failure>> outcome = new CompletableFuture<>();
        var unused = outcome.thenAccept(failure -> failure.ifPresentOrElse(reply::failed, next));
        Failure late = Replies.failure(Failure.Kind.NO_LEADER, "the leader has not begun the group's effects in time");
        long leftNanos = Math.max(0, deadlineNanos - proposals.timing().nanoTime());
        timer.schedule(
                () -> outcome.complete(Optional.of(late)),
                Math.min(leftNanos, 2 * proposals.timing().requestNanos()));
        boolean first;
        synchronized (waiting) {
            waiting.add(outcome);
            first = !running;
            running = true;
        }
        if (first) {
            runRound();
        }
    }

    /** Catches up first, so that a member whose machine does not fit the log stops before it can propose anything. */
    private void runRound() {
        long deadlineNanos = proposals.timing().requestDeadlineNanos();
        Reply<@Nullable Object> end = Replies.<@Nullable Object>of(
                applied -> release(Optional.empty()), failure -> release(Optional.of(certain(failure))));
        proposals.catchUp(deadlineNanos, Replies.onDone(end, index -> {
            if (isApplied()) {
                release(Optional.empty());
            } else {
                versions.pass(deadlineNanos, end, () -> proposals.propose(entries.get(), deadlineNanos, end));
            }
        }));
    }

    /** The waiting requests were not proposed, whatever became of the entry. */
    private static Failure certain(Failure failure) {
        return failure.certainty() == Failure.Certainty.UNKNOWN
                ? new Failure(
                        Failure.Kind.NO_LEADER,
                        failure.leader(),
                        "the group's effects have not begun: " + failure.text())
                : failure;
    }

    private void release(Optional<Failure> outcome) {
        while (true) {
            CompletableFuture<Optional<Failure>> request;
            synchronized (waiting) {
                request = waiting.poll();
                running = request != null;
            }
            if (request == null) {
                return;
            }
            request.complete(outcome);
        }
    }
}
