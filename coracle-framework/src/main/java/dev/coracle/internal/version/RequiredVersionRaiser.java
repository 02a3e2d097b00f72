package dev.coracle.internal.version;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.request.LeaderTaskContext;
import dev.coracle.internal.settings.CompatibilityVersion;
import dev.coracle.internal.settings.MemberTiming;
import dev.coracle.internal.state.EntryEnvelope;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the minimum version that the cluster requires. The leader takes these steps:
 *
 * <ol>
 *   <li>It asks all members for their versions. If any is too old, nothing has changed, and a rollback is still
 *       possible.
 *   <li>It raises the {@link DirectoryMinimumVersion} of each member. After responding, a member no longer adds older nodes.
 *   <li>It commits a no-op entry, which settles every member addition that was proposed earlier.
 *   <li>It checks that no member was added. From here on, all present and future members have the floor.
 *   <li>It commits the requirement, which is now safe however late that happens and whichever member is the leader by
 *       then.
 * </ol>
 */
public final class RequiredVersionRaiser implements RequireVersionTask.Leader {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** A no-op entry: every release applies the update of a non-member without effect. */
    private static final EntryEnvelope.RecordMember BARRIER = new EntryEnvelope.RecordMember(RawNode.NONE, "", 0);

    private final DirectoryMinimumVersion floor;
    private final VersionCall calls;
    private final MemberTiming timing;

    /**
     * For each version that is being required, the requests that wait for the outcome, oldest first. The map is its own
     * lock.
     */
    private final Map<CompatibilityVersion, List<CompletableFuture<Optional<Failure>>>> running = new HashMap<>();

    public RequiredVersionRaiser(DirectoryMinimumVersion floor, VersionCall calls, MemberTiming timing) {
        this.floor = floor;
        this.calls = calls;
        this.timing = timing;
    }

    @Override
    public void require(
            CompatibilityVersion needed, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        if (local.identity().dialect() != Dialect.NATIVE) {
            reply.failed(ReplyCallbacks.refused("the command needs " + needed
                    + ", and a cluster of raft-rs's dialect cannot require versions: do not set commandVersion"));
            return;
        }
        CompletableFuture<Optional<Failure>> outcome = shared(needed, local);
        Failure late = ReplyCallbacks.failure(
                Failure.Kind.CHANGE_PENDING, "not all members have confirmed " + needed + " yet");
        local.timer()
                .schedule(
                        () -> outcome.complete(Optional.of(late)),
                        Math.max(0, Math.min(timing.requestNanos(), deadlineNanos - timing.nanoTime())));
        var unused = outcome.thenAccept(
                failure -> failure.ifPresentOrElse(reply::failed, () -> reply.done(VoidResult.DONE)));
    }

    /**
     * Joins the attempt to require this version that is in progress, or starts one. The future completes with the
     * failure, or empty on success.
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
            // Complete the requests in order. A single shared future would release the newest command first.
            waiting.forEach(request -> request.complete(failure));
        };
        new Round(
                        needed,
                        local,
                        ReplyCallbacks.of(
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
            LongFunction<CompletableFuture<VersionCall.Answer>> ask =
                    id -> id == local.node().id()
                            ? floor.raise(newFloor)
                            : calls.ask(id, local.contacts().addressOf(id), newFloor);
            calls.collect(members, ask, deadlineNanos, answers -> {
                String obstacles = VersionCall.obstacles(answers, needed);
                if (obstacles.isEmpty()) {
                    next.run();
                } else {
                    reply.failed(VersionGate.refusal(needed, obstacles));
                }
            });
        }

        private void finish(Set<Long> raised) {
            commit(BARRIER.encode(), () -> {
                if (!raised.containsAll(
                        local.replica().membership().table().members().keySet())) {
                    begin();
                    return;
                }
                commit(new EntryEnvelope.RequireVersion(needed).encode(), () -> {
                    LOG.info("the cluster requires {} from now on", needed);
                    reply.done(VoidResult.DONE);
                });
            });
        }

        private void commit(byte[] entry, Runnable next) {
            local.node().propose(entry, deadlineNanos, ReplyCallbacks.onDone(reply, result -> next.run()));
        }
    }
}
