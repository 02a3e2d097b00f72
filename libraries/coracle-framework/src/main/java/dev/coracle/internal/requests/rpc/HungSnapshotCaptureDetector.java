package dev.coracle.internal.requests.rpc;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.world.Caller;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/**
 * Detects a member whose state machine hangs while it captures (pins) its state for a snapshot. Backups and
 * verifications run this check before they start. Otherwise they would run the same application code on other members,
 * and make those hang too.
 */
public final class HungSnapshotCaptureDetector {
    private static final long MAX_PATIENCE_NANOS = Duration.ofSeconds(10).toNanos();

    /** The number of intervals into which the hang timeout is divided. The members are polled after each interval. */
    private static final int PAUSES = 20;

    /** The maximum timeout of one call, which limits the delay caused by an unresponsive member. */
    private static final long MAX_CALL_NANOS = Duration.ofMillis(700).toNanos();

    private final Caller caller;
    private final long clusterId;
    private final ObjLongConsumer<Runnable> scheduler;
    private final long pauseNanos;
    private final Duration callTimeout;

    /**
     * Creates a detector for one cluster.
     *
     * @param patienceNanos how long a state machine may take to capture its state for a snapshot before it is
     *     considered to hang
     */
    public HungSnapshotCaptureDetector(
            Caller caller, long clusterId, ObjLongConsumer<Runnable> scheduler, long patienceNanos) {
        this.caller = caller;
        this.clusterId = clusterId;
        this.scheduler = scheduler;
        this.pauseNanos = Math.max(1, Math.min(patienceNanos, MAX_PATIENCE_NANOS) / PAUSES);
        this.callTimeout = Duration.ofNanos(Math.min(4 * pauseNanos, MAX_CALL_NANOS));
    }

    /** Returns an error message that tells the operator what to do about a hanging member. */
    public static String describe(Member member) {
        return MemberIds.nameOf(member.id())
                + " hangs while capturing a snapshot, and other members might do the same. See its log, and restart or stop it";
    }

    /**
     * Polls the members for one whose state machine hangs while capturing its state for a snapshot. The future
     * completes with that member, or with an empty result as soon as no member is capturing its state. Unresponsive
     * members are ignored.
     */
    public CompletableFuture<Optional<Member>> find(List<Member> members) {
        CompletableFuture<Optional<Member>> found = new CompletableFuture<>();
        look(members, PAUSES, found);
        return found;
    }

    private void look(List<Member> suspects, int pausesLeft, CompletableFuture<Optional<Member>> found) {
        List<CompletableFuture<Optional<Member>>> replies = suspects.stream()
                .map(member -> RpcClientUtils.members(caller, clusterId, member.address(), callTimeout)
                        .handle((list, error) -> Optional.of(member).filter(asked -> error == null && list.pinning())))
                .toList();
        var unused = CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    List<Member> pinning = replies.stream()
                            .flatMap(reply -> reply.join().stream())
                            .toList();
                    if (pinning.isEmpty() || pausesLeft == 0) {
                        found.complete(pinning.stream().findFirst());
                    } else {
                        scheduler.accept(() -> look(pinning, pausesLeft - 1, found), pauseNanos);
                    }
                });
    }
}
