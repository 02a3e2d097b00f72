package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Routes a member's own requests to the leader. A leader performs each request locally, and a follower forwards it. */
public final class MemberToLeaderRequestRouter extends LeaderRequestRouter {
    private final DeferredRaftNodeReference node;
    private final Supplier<@Nullable LeaderTaskContext> context;
    private final NonCoracleLeaderRequestForwarder foreign;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;
    private final Executor codecs;
    private final ResultDecoder results;

    /** Supplies the reason why this member would misread the results of its leader, or null. */
    private final Supplier<@Nullable String> schemaRefusal;

    public MemberToLeaderRequestRouter(
            DeferredRaftNodeReference node,
            Supplier<@Nullable LeaderTaskContext> context,
            NonCoracleLeaderRequestForwarder foreign,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing,
            Executor codecs,
            ResultDecoder results,
            Supplier<@Nullable String> schemaRefusal) {
        super(new RequestRetryQueue());
        this.node = node;
        this.context = context;
        this.foreign = foreign;
        this.timer = timer;
        this.timing = timing;
        this.codecs = codecs;
        this.results = results;
        this.schemaRefusal = schemaRefusal;
    }

    @Override
    public long nanoTime() {
        return timing.nanoTime();
    }

    @Override
    public long firstTryNanos() {
        return 2 * timing.electionNanos();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        timer.schedule(task, delayNanos);
    }

    @Override
    public boolean hasStopped() {
        return node.hasStopped();
    }

    @Override
    public Failure notRunning() {
        return node.notRunning();
    }

    @Override
    public boolean knowsLeader(long expected) {
        return node.leader() == expected && expected != node.id();
    }

    @Override
    public <T extends @Nullable Object> void send(RetryingRequest<T> attempt, long leftNanos) {
        LeaderTaskContext local = context.get();
        if (local == null) {
            attempt.failed(notRunning());
            return;
        }

        long leader = local.node().view().leader();
        attempt.onLeader(leader);
        if (leader == node.id() || leader == RawNode.NONE) {
            // Perform the task locally. If no leader is known, the local Raft node keeps the request waiting until one
            // is elected.
            attempt.task().perform(local, attempt.tryDeadlineNanos(), attempt);
        } else {
            forward(attempt, local, leader, leftNanos);
        }
    }

    /**
     * Forwards a request from a client or a joining node to the leader, and returns the response in {@link LeaderTaskCodec}'s
     * format. This method does not retry, because the sender can do that better: it can switch to another member if
     * this member is partitioned.
     */
    public CompletableFuture<byte[]> relay(LeaderTask<?> task, LeaderTaskContext local, long leftNanos) {
        long leader = node.leader();
        String address = leader == RawNode.NONE ? null : local.contacts().addressOf(leader);
        if (address == null) {
            return CompletableFuture.completedFuture(LeaderTaskCodec.failure(
                    new Failure(Failure.Kind.NO_LEADER, leader, MemberIds.nameOf(node.id()) + " knows no leader")));
        }
        return LeaderTaskSender.send(local.caller(), 0, address, task, false, leftNanos)
                .exceptionally(error -> LeaderTaskCodec.failure(RpcClientUtils.leaderFailure(error, leader)));
    }

    private <T extends @Nullable Object> void forward(
            RetryingRequest<T> attempt, LeaderTaskContext local, long leader, long leftNanos) {
        String address = local.contacts().addressOf(leader);
        if (address == null) {
            attempt.failed(new Failure(
                    Failure.Kind.NO_LEADER,
                    leader,
                    "the address of " + MemberIds.nameOf(leader) + " is not known yet"));
            return;
        }
        String refusal = attempt.task().rpc().usesCodecs() ? schemaRefusal.get() : null;
        if (refusal != null) {
            attempt.giveUp(ReplyCallbackFactory.refused(refusal));
            return;
        }
        if (foreign.forward(attempt, leader, address)) {
            return;
        }
        CompletableFuture<byte[]> sent =
                LeaderTaskSender.send(local.caller(), 0, address, attempt.task(), false, leftNanos);
        new RemoteResponseHandler(codecs) {
            @Override
            protected void onReply(byte[] reply) {
                results.decode(attempt, reply, leader);
            }

            @Override
            protected void onError(Throwable error) {
                if (foreign.recognize(error, address)) {
                    attempt.begin();
                } else {
                    attempt.failed(RpcClientUtils.leaderFailure(error, leader));
                }
            }
        }.expect(sent);
    }
}
