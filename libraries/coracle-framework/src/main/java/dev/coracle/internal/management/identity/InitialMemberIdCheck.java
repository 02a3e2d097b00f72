package dev.coracle.internal.management.identity;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.node.Clock;
import dev.coracle.node.text.Reason;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other initial members to confirm that this node's member ID belongs to its data directory. The node
 * participates in Raft only after a majority has confirmed this. Each member remembers the first directory that it
 * confirms for an ID, and refuses any other. Because any two majorities overlap, a node whose directory was emptied
 * cannot get its ID confirmed again, and so cannot vote twice in a term.
 */
public final class InitialMemberIdCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final Caller caller;
    private final World.Worker worker;
    private final Clock clock;
    private final ClusterIdentityFile file;
    private final List<Member> others;
    private final int needed;

    /**
     * The members that have confirmed that this node's member ID belongs to its data directory. Modified by the worker
     * thread and read by any thread.
     */
    private final Set<Long> agreed = ConcurrentHashMap.newKeySet();

    private final CompletableFuture<VoidResult> confirmed = new CompletableFuture<>();
    private final CompletableFuture<VoidResult> firstRound = new CompletableFuture<>();
    private volatile int lowestLevel;
    private int pendingCalls;
    private long lastLogNanos;

    private InitialMemberIdCheck(
            Caller caller, World.Worker worker, Clock clock, ClusterIdentityFile file, int ownLevel) {
        lowestLevel = ownLevel;
        this.caller = caller;
        this.worker = worker;
        this.clock = clock;
        this.file = file;
        others = file.firstMembers().stream()
                .filter(member -> member.id() != file.id())
                .toList();
        needed = others.isEmpty() ? 0 : others.size() / 2 + 1;
        lastLogNanos = clock.nanoTime();
    }

    /** Starts asking the other initial members to confirm this node's ID. The calls are made on the worker thread. */
    public static InitialMemberIdCheck begin(
            Caller caller, World.Worker worker, Clock clock, ClusterIdentityFile file, int ownLevel) {
        InitialMemberIdCheck check = new InitialMemberIdCheck(caller, worker, clock, file, ownLevel);
        worker.execute(check::round);
        return check;
    }

    /**
     * Returns a future that completes when a majority has confirmed and no call is pending, or fails with a
     * {@link StartException} if a member refuses first.
     */
    public CompletableFuture<VoidResult> confirmed() {
        return confirmed;
    }

    /**
     * Returns a future that completes once each other initial member has been asked once and has responded or failed.
     * It completes earlier if {@link #confirmed} does.
     */
    public CompletableFuture<VoidResult> firstRound() {
        return firstRound;
    }

    /** Returns the lowest level among this node and the members that have confirmed so far, or 0 if it is below 11. */
    public int lowestLevel() {
        return lowestLevel;
    }

    /** Returns a message that lists the members whose confirmation is still missing. May be called from any thread. */
    public String progress() {
        if (confirmed.isDone()) {
            return Reason.STARTING.words();
        }
        int all = others.size() + 1;
        return "a new cluster needs " + (needed == others.size() ? "all " : (needed + 1) + " of its ") + all
                + " initial members to start; waiting for "
                + remaining().stream()
                        .map(member -> MemberIds.nameOf(member.id()) + " at " + member.address())
                        .collect(Collectors.joining(", "));
    }

    private List<Member> remaining() {
        return others.stream().filter(member -> !agreed.contains(member.id())).toList();
    }

    private void round() {
        if (agreed.size() >= needed) {
            finish(null);
            return;
        }
        RemoteMemberIdentity request = new RemoteMemberIdentity(file.clusterId(), file.id(), file.incarnation());
        List<Member> remaining = remaining();
        pendingCalls = remaining.size();
        for (Member member : remaining) {
            var unused = MemberConnectionAdmission.CONFIRM_IDENTITY
                    .call(caller, 0, member.address(), request, CALL_TIMEOUT)
                    .whenComplete((reply, error) -> worker.execute(() -> onReply(member, reply, error)));
        }
    }

    private void onReply(Member member, MemberConnectionAdmission.Confirmation reply, @Nullable Throwable error) {
        pendingCalls--;
        if (error == null) {
            // Check the responder's ID, because a stale host name may resolve to a different member, whose confirmation
            // would then be counted twice.
            if (reply.id() == member.id()) {
                lowestLevel = Math.min(lowestLevel, Objects.requireNonNullElse(reply.level(), 0));
                agreed.add(member.id());
            }
        } else if (agreed.size() < needed && RpcClientUtils.is(CallException.Kind.REFUSED, error)) {
            finish(new StartException(
                    StartException.Kind.IDENTITY,
                    String.valueOf(RpcClientUtils.cause(error).getMessage())));
        }
        // Wait for the rest of the round, because a slower member may be one that runs an older release.
        if (agreed.size() >= needed && pendingCalls == 0) {
            finish(null);
        }
        if (pendingCalls == 0) {
            firstRound.complete(VoidResult.DONE);
            if (!confirmed.isDone()) {
                logProgress();
                worker.schedule(this::round, RETRY_NANOS);
            }
        }
    }

    private void logProgress() {
        long now = clock.nanoTime();
        if (now - lastLogNanos >= LOG_INTERVAL_NANOS) {
            lastLogNanos = now;
            LOG.info("{}: {}", MemberIds.nameOf(file.id()), progress());
        }
    }

    private void finish(@Nullable StartException refusal) {
        if (refusal == null) {
            confirmed.complete(VoidResult.DONE);
        } else {
            confirmed.completeExceptionally(refusal);
        }
        firstRound.complete(VoidResult.DONE);
    }
}
