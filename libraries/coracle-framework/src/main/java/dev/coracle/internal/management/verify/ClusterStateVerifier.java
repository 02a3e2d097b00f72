package dev.coracle.internal.management.verify;

import dev.coracle.Member;
import dev.coracle.SessionId;
import dev.coracle.Verification;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.command.CloseSessionTask;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.HungSnapshotCaptureDetector;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that all members have the same state. The verifier runs on a member or a client. It notifies each member,
 * appends a marker entry to the log, and then polls the members for their digests. Each member captures its state and
 * computes the digest when it applies the marker entry. The marker is encoded as a command to close a nonexistent
 * client session, so older releases apply it as a no-op.
 *
 * <p>If the application's code for capturing the state hangs, the marker entry would make all members hang at once.
 * That code is therefore tested on one member first.
 */
public final class ClusterStateVerifier {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final LeaderRequestRouter route;
    private final Caller caller;
    private final @Nullable LocalStateDigester local;
    private final long clusterId;
    private final long deadlineNanos;
    /**
     * The timeout for each single step of a verification. Such steps include committing the marker entry, the log entry
     * at which all members compute their digests, and waiting for an unresponsive member. The value is shorter than the
     * overall timeout, so that time remains for the later steps.
     */
    private final long patienceNanos;
    /** Identifies this verification. The value only needs to differ from those of other verifications. */
    private final long nonce;

    /**
     * Prepares a verification.
     *
     * @param local the verifying member's own digest service, or null on a client
     * @param clusterId the ID of the cluster to call, as for {@link RpcClientUtils#send}
     */
    public ClusterStateVerifier(
            PendingRequestTracker requests,
            Caller caller,
            @Nullable LocalStateDigester local,
            long clusterId,
            long deadlineNanos) {
        this.route = requests.route();
        this.caller = caller;
        this.local = local;
        this.clusterId = clusterId;
        this.deadlineNanos = deadlineNanos;
        this.patienceNanos = Math.min(requests.deadline(requests.timeout()) - route.nanoTime(), leftNanos() / 2);
        this.nonce = route.nanoTime();
    }

    /**
     * Runs the verification. {@code reply} fails only if the log entry at which the states are compared cannot be
     * committed, or if the local member or client stops. Other problems are reported in the result.
     */
    public void run(List<Member> members, Reply<Verification> reply) {
        Consumer<Map<Long, StateDigestResponse>> report = replies -> {
            if (route.hasStopped()) {
                reply.failed(route.notRunning());
            } else {
                reply.done(StateDigestComparison.of(replies));
            }
        };
        List<Member> candidates = members.stream()
                .filter(member -> members.size() > 1)
                .sorted(Comparator.comparing(member -> member.role() == Member.Role.LEADER))
                .toList();
        Consumer<String> refuse = reason -> {
            Map<Long, StateDigestResponse> replies = MemberIds.byId();
            members.forEach(member -> replies.put(member.id(), StateDigestResponse.failed(reason)));
            report.accept(replies);
        };
        var unused = new HungSnapshotCaptureDetector(caller, clusterId, route::schedule, patienceNanos / 2)
                .find(candidates)
                .thenAccept(hanging -> hanging.map(HungSnapshotCaptureDetector::describe)
                        .ifPresentOrElse(
                                refuse, () -> tryPin(candidates, () -> compare(members, report, reply), refuse)));
    }

    /**
     * Asks one of the candidates to capture its state as for a snapshot, to test that the application's capturing code
     * does not hang. The next candidate is tried if a member is down, is busy with other application code, or runs a
     * version that does not support the test.
     */
    private void tryPin(List<Member> candidates, Runnable next, Consumer<String> onSilence) {
        if (candidates.isEmpty()) {
            next.run();
            return;
        }
        Member member = candidates.get(0);
        Runnable tryOthers = () -> tryPin(candidates.subList(1, candidates.size()), next, onSilence);
        long startNanos = Math.max(1, patienceNanos / 8);
        var probe = MemberRpcs.AwaitApplied.at(member.id(), 0, startNanos);
        var unused = MemberRpcs.AWAIT_APPLIED
                .call(caller, clusterId, member.address(), probe, Duration.ofNanos(startNanos))
                .whenComplete((responds, stuck) -> {
                    if (stuck != null) {
                        tryOthers.run();
                        return;
                    }
                    var request = new MemberRpcs.Timeout(startNanos, member.id());
                    Duration timeout = Duration.ofNanos(Math.max(1, leftNanos() / 2));
                    var unusedTrial = LocalStateDigester.TRY_PIN
                            .call(caller, clusterId, member.address(), request, timeout)
                            .whenComplete((answer, error) -> {
                                if (error == null) {
                                    next.run();
                                } else if (RpcClientUtils.failure(error, member.id())
                                                .certainty()
                                        == Failure.Certainty.UNKNOWN) {
                                    onSilence.accept(MemberIds.nameOf(member.id())
                                            + " was the first to capture its state, and has not returned; other members might hang too: "
                                            + RpcClientUtils.text(error));
                                } else {
                                    tryOthers.run();
                                }
                            });
                });
    }

    private void compare(
            List<Member> members, Consumer<Map<Long, StateDigestResponse>> report, Reply<Verification> reply) {
        prepare(members, route.nanoTime() + patienceNanos / 2, prepared -> {
            if (prepared.values().stream().allMatch(one -> one.stage() == StateDigestResponse.Stage.FAILED)) {
                report.accept(prepared);
                return;
            }
            Reply<VoidResult> collect = ReplyCallbackFactory.onDone(
                    reply,
                    done -> askAll(
                            members,
                            member -> {
                                CompletableFuture<StateDigestResponse> result = new CompletableFuture<>();
                                onReply(
                                        member,
                                        Objects.requireNonNull(prepared.get(member.id())),
                                        route.nanoTime(),
                                        result);
                                return result;
                            },
                            report));
            CloseSessionTask mark = new CloseSessionTask(new SessionId(ReplicatedState.MARK_SESSION, nonce));
            new RetryingRequest<>(route, mark, route.nanoTime() + Math.min(patienceNanos, leftNanos()), collect)
                    .begin();
        });
    }

    /**
     * Tells each member that a verification is about to begin. Then waits until no member is writing a snapshot, or
     * until {@code untilNanos}, and passes the members' responses to {@code next}.
     */
    private void prepare(List<Member> members, long untilNanos, Consumer<Map<Long, StateDigestResponse>> next) {
        askAll(members, member -> ask(member, true).exceptionally(ClusterStateVerifier::failure), prepared -> {
            if (prepared.containsValue(StateDigestResponse.WRITING)
                    && !route.hasStopped()
                    && untilNanos - route.nanoTime() > POLL_NANOS) {
                route.schedule(() -> prepare(members, untilNanos, next), POLL_NANOS);
            } else {
                next.accept(prepared);
            }
        });
    }

    private static void askAll(
            List<Member> members,
            Function<Member, CompletableFuture<StateDigestResponse>> ask,
            Consumer<Map<Long, StateDigestResponse>> next) {
        Map<Long, StateDigestResponse> replies = Collections.synchronizedMap(MemberIds.byId());
        var unused = CompletableFuture.allOf(members.stream()
                        .map(member -> ask.apply(member).thenAccept(reply -> replies.put(member.id(), reply)))
                        .toArray(CompletableFuture[]::new))
                .thenRun(() -> next.accept(replies));
    }

    /**
     * Handles a member's report of its progress in the verification. Completes {@code result} if the member has
     * finished or failed, and otherwise polls the member again.
     *
     * @param sinceNanos the time at which the verification's marker entry was committed, or at which the member last
     *     reported that it was computing its digest
     */
    private void onReply(
            Member member, StateDigestResponse reply, long sinceNanos, CompletableFuture<StateDigestResponse> result) {
        switch (reply.stage()) {
            case DONE, FAILED -> result.complete(reply);
            case WRITING ->
                poll(
                        member,
                        StateDigestResponse.failed("it has not written its snapshot in time; raise the timeout"),
                        route.nanoTime(),
                        result);
            case WAITING ->
                poll(
                        member,
                        StateDigestResponse.failed("it is behind, or has caught up from a snapshot; try again"),
                        sinceNanos,
                        result);
        }
    }

    /**
     * Asks a member for its state digest again after a delay. If the wait for this member has timed out, completes
     * {@code result} with the fallback response {@code otherwise} instead.
     */
    private void poll(
            Member member,
            StateDigestResponse otherwise,
            long sinceNanos,
            CompletableFuture<StateDigestResponse> result) {
        if (route.hasStopped() || leftNanos() <= 2 * POLL_NANOS || route.nanoTime() - sinceNanos > patienceNanos) {
            result.complete(otherwise);
            return;
        }
        route.schedule(
                () -> {
                    var unused = ask(member, false).whenComplete((reply, error) -> {
                        if (error == null) {
                            onReply(member, reply, sinceNanos, result);
                        } else {
                            poll(member, failure(error), sinceNanos, result);
                        }
                    });
                },
                POLL_NANOS);
    }

    private CompletableFuture<StateDigestResponse> ask(Member member, boolean prepare) {
        StateDigestRequest request = new StateDigestRequest(member.id(), nonce, prepare, leftNanos());
        if (local != null && local.id() == member.id()) {
            return CompletableFuture.completedFuture(local.answer(request));
        }
        Duration timeout = Duration.ofNanos(Math.max(1, Math.min(patienceNanos / 2, request.leftNanos())));
        return LocalStateDigester.DIGEST.call(caller, clusterId, member.address(), request, timeout);
    }

    private static StateDigestResponse failure(Throwable error) {
        String text = RpcClientUtils.text(error);
        if (!RpcClientUtils.is(CallException.Kind.REFUSED, error)) {
            return StateDigestResponse.failed("it does not answer: " + text);
        }
        if (RpcClientUtils.isOtherCluster(error)) {
            return StateDigestResponse.failed("its replica is not running at its address");
        }
        return StateDigestResponse.failed("it refuses: " + text);
    }

    private long leftNanos() {
        return deadlineNanos - route.nanoTime();
    }
}
