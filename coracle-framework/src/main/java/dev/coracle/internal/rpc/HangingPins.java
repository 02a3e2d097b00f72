package dev.coracle.internal.rpc;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.base.Ids;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/**
 * Finds a member that hangs while it pins its state. The same code would hang the others, so backups and verifications look
 * first: otherwise each repetition of such a call would cost one more member.
 */
public final class HangingPins {
    private static final long MAX_PATIENCE_NANOS = Duration.ofSeconds(10).toNanos();

    /** The patience is divided among so many pauses. */
    private static final int PAUSES = 20;

    /** A silent member delays the search by this long at most. */
    private static final long MAX_CALL_NANOS = Duration.ofMillis(700).toNanos();

    private final Caller caller;
    private final long clusterId;
    private final ObjLongConsumer<Runnable> scheduler;
    private final long pauseNanos;
    private final Duration callTimeout;

    /** @param patienceNanos how long a pin may take before it counts as hanging */
    public HangingPins(Caller caller, long clusterId, ObjLongConsumer<Runnable> scheduler, long patienceNanos) {
        this.caller = caller;
        this.clusterId = clusterId;
        this.scheduler = scheduler;
        this.pauseNanos = Math.max(1, Math.min(patienceNanos, MAX_PATIENCE_NANOS) / PAUSES);
        this.callTimeout = Duration.ofNanos(Math.min(4 * pauseNanos, MAX_CALL_NANOS));
    }

    /** The advice for an operator whose call has found such a member. */
    public static String describe(Member member) {
        return Ids.nameOf(member.id()) + " hangs while it pins its state, and other members might do the same. See its"
                + " log, and restart or stop it";
    }

    /** Completes with such a member, or empty as soon as there is none. Members that do not answer do not count. */
    public CompletableFuture<Optional<Member>> find(List<Member> members) {
        CompletableFuture<Optional<Member>> found = new CompletableFuture<>();
        look(members, PAUSES, found);
        return found;
    }

    private void look(List<Member> suspects, int pausesLeft, CompletableFuture<Optional<Member>> found) {
        List<CompletableFuture<Optional<Member>>> replies = suspects.stream()
                .map(member -> Calls.members(caller, clusterId, member.address(), callTimeout)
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
