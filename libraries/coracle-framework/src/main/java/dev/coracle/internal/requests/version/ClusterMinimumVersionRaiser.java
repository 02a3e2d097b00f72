package dev.coracle.internal.requests.version;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the minimum version that the cluster requires. The leader takes these steps:
 *
 * <ol>
 *   <li>It asks all members for their versions. If any member runs a version below the new minimum, the request fails
 *       and nothing has changed.
 *   <li>It has each member record the new minimum in its data directory; see {@link DataDirectoryDowngradeGuard}. From then
 *       on, that member can neither be rolled back nor add older nodes to the cluster.
 *   <li>It commits a no-op entry, so that every earlier proposal to add a member is either committed or lost.
 *   <li>It checks that no member was added in the meantime. All present and future members now have the required
 *       version.
 *   <li>It commits an entry with the new minimum version. This is safe however late the entry is committed, and
 *       whichever member is the leader by then.
 * </ol>
 *
 * <p>Level 10, the lowest that serves, takes only the first and the last step, and a member that does not respond does
 * not block it. If such a member runs an older release, it stops at the entry.
 */
public final class ClusterMinimumVersionRaiser implements RaiseMinimumVersionTask.Leader {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * A log entry that serves as a no-op. It updates the address of a member that does not exist, so every release can
     * apply it, and it changes nothing.
     */
    private static final EntryEnvelope.RecordMember BARRIER = new EntryEnvelope.RecordMember(RawNode.NONE, "", 0);

    private final DataDirectoryDowngradeGuard downgradeGuard;
    private final MemberVersionRpc calls;
    private final MemberTiming timing;

    /**
     * The attempts in progress to raise the cluster's minimum version. Each target version is mapped to the futures of
     * the requests that wait for that attempt, oldest first. Guarded by the map itself.
     */
    private final Map<CompatibilityVersion, List<CompletableFuture<Optional<Failure>>>> running = new HashMap<>();

    public ClusterMinimumVersionRaiser(
            DataDirectoryDowngradeGuard downgradeGuard, MemberVersionRpc calls, MemberTiming timing) {
        this.downgradeGuard = downgradeGuard;
        this.calls = calls;
        this.timing = timing;
    }

    @Override
    public void require(
            CompatibilityVersion needed, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        if (local.identity().dialect() != Dialect.NATIVE) {
            reply.failed(ReplyCallbackFactory.refused("the command needs " + needed
                    + ", and a cluster of raft-rs's dialect cannot require versions: do not set commandVersion"));
            return;
        }
        CompletableFuture<Optional<Failure>> outcome = shared(needed, local);
        Failure late = ReplyCallbackFactory.failure(
                Failure.Kind.CHANGE_PENDING,
                "not all members have confirmed their support for " + needed.features() + " yet");
        local.timer()
                .schedule(
                        () -> outcome.complete(Optional.of(late)),
                        Math.max(0, Math.min(timing.requestNanos(), deadlineNanos - timing.nanoTime())));
        var unused = outcome.thenAccept(
                failure -> failure.ifPresentOrElse(reply::failed, () -> reply.done(VoidResult.DONE)));
    }

    /** Asks all members, and returns whether each has level 11 and has reached the end of its {@link RollbackWindow}. */
    public CompletableFuture<Boolean> haveWindowsEnded(LeaderTaskContext local) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        calls.collect(
                local.replica().membership().table().members().keySet(),
                id -> ask(local, id, CompatibilityVersion.NONE),
                timing.requestDeadlineNanos(),
                answers -> ended.complete(answers.values().stream()
                        .allMatch(answer -> answer.version().covers(CompatibilityVersion.LEVEL_11)
                                && answer.rollbackMillis() == 0)));
        return ended;
    }

    private CompletableFuture<MemberVersionRpc.Answer> ask(
            LeaderTaskContext local, long id, CompatibilityVersion newFloor) {
        return id == local.node().id()
                ? downgradeGuard.raise(newFloor)
                : calls.ask(id, local.contacts().addressOf(id), newFloor);
    }

    /**
     * Starts an attempt to make the cluster require the given version, or joins the attempt that is already in
     * progress. The future completes with the failure, or with an empty result on success.
     */
    private CompletableFuture<Optional<Failure>> shared(CompatibilityVersion needed, LeaderTaskContext local) {
        CompletableFuture<Optional<Failure>> outcome = new CompletableFuture<>();
        List<CompletableFuture<Optional<Failure>>> waiting;
        synchronized (running) {
            waiting = running.computeIfAbsent(needed, version -> new ArrayList<>());
            waiting.add(outcome);
            if (waiting.size() > 1) {
                return outcome;
            }
        }
        Consumer<Optional<Failure>> end = failure -> {
            synchronized (running) {
                running.remove(needed);
            }
            // Complete the waiting requests oldest first, so that their commands keep their order. With one shared
            // future, the callbacks would run newest first.
            waiting.forEach(request -> request.complete(failure));
        };
        new Round(
                        needed,
                        local,
                        ReplyCallbackFactory.of(
                                done -> end.accept(Optional.empty()), failure -> end.accept(Optional.of(failure))))
                .begin();
        return outcome;
    }

    private final class Round {
        private final CompatibilityVersion needed;
        private final LeaderTaskContext local;
        private final Reply<VoidResult> reply;
        private final long deadlineNanos = timing.requestDeadlineNanos();

        Round(CompatibilityVersion needed, LeaderTaskContext local, Reply<VoidResult> reply) {
            this.needed = needed;
            this.local = local;
            this.reply = reply;
        }

        void begin() {
            CompatibilityVersion required = local.replica().required();
            if (required.covers(needed)) {
                reply.done(VoidResult.DONE);
            } else if (required.max(CompatibilityVersion.LEVEL_10).covers(needed)) {
                requireLowestLevel();
            } else {
                requireOfAll();
            }
        }

        private void requireLowestLevel() {
            Set<Long> members = local.replica().membership().table().members().keySet();
            calls.collect(members, id -> ask(local, id, CompatibilityVersion.NONE), deadlineNanos, answers -> {
                answers.values().removeIf(answer -> !answer.isOlderThan(CompatibilityVersion.LEVEL_10));
                unlessBlocked(
                        answers, CompatibilityVersion.LEVEL_10, () -> commitRequirement(CompatibilityVersion.LEVEL_10));
            });
        }

        private void requireOfAll() {
            local.withMembership(deadlineNanos, reply, membership -> {
                Set<Long> members = membership.table().members().keySet();
                if (membership.table().required().covers(needed)) {
                    reply.done(VoidResult.DONE);
                } else {
                    askAll(members, CompatibilityVersion.NONE, () -> askAll(members, needed, () -> finish(members)));
                }
            });
        }

        private void askAll(Set<Long> members, CompatibilityVersion newFloor, Runnable next) {
            calls.collect(
                    members,
                    id -> ask(local, id, newFloor),
                    deadlineNanos,
                    answers -> unlessBlocked(answers, needed, next));
        }

        private void unlessBlocked(
                SortedMap<Long, MemberVersionRpc.Answer> answers, CompatibilityVersion version, Runnable next) {
            String obstacles = MemberVersionRpc.obstacles(answers, version);
            if (obstacles.isEmpty()) {
                next.run();
            } else {
                boolean isOlder = answers.values().stream().anyMatch(answer -> answer.isOlderThan(version));
                String advice = isOlder
                        ? "Upgrade all members, and try again"
                        : "Try again when all members are ready, or remove the lost ones";
                reply.failed(CommandVersionGate.refusal(needed, obstacles, advice));
            }
        }

        private void finish(Set<Long> raised) {
            commit(BARRIER.encode(), () -> {
                if (!raised.containsAll(
                        local.replica().membership().table().members().keySet())) {
                    begin();
                    return;
                }
                commitRequirement(needed);
            });
        }

        private void commitRequirement(CompatibilityVersion version) {
            commit(new EntryEnvelope.RequireVersion(version).encode(), () -> {
                LOG.info("the cluster now requires {}", version);
                reply.done(VoidResult.DONE);
            });
        }

        private void commit(byte[] entry, Runnable next) {
            local.node().propose(entry, deadlineNanos, ReplyCallbackFactory.onDone(reply, result -> next.run()));
        }
    }
}
