package dev.coracle.internal.requests.read;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Waits until all members have applied the log up to a given index. Each member is sent a request, and responds once it
 * has reached the index.
 */
final class AppliedIndexBarrier {
    private final DeferredRaftNodeReference node;
    private final MembershipAndLeaderTracker view;
    private final Caller caller;
    private final MemberTiming timing;
    private final long index;
    private final long deadlineNanos;
    private final Reply<VoidResult> reply;
    private final AtomicBoolean failed = new AtomicBoolean();

    AppliedIndexBarrier(
            DeferredRaftNodeReference node,
            MembershipAndLeaderTracker view,
            Caller caller,
            MemberTiming timing,
            long index,
            long deadlineNanos,
            Reply<VoidResult> reply) {
        this.node = node;
        this.view = view;
        this.caller = caller;
        this.timing = timing;
        this.index = index;
        this.deadlineNanos = deadlineNanos;
        this.reply = reply;
    }

    void start() {
        node.readAt(index, deadlineNanos, ReplyCallbackFactory.onDone(reply, applied -> awaitOthers()));
    }

    /**
     * Waits for the other members. Runs after this member has applied the index, because only then does it know the
     * membership at that index.
     */
    private void awaitOthers() {
        List<Member> others = view.members().stream()
                .filter(member -> member.id() != node.id())
                .toList();
        AtomicInteger pending = new AtomicInteger(others.size());
        if (others.isEmpty()) {
            reply.done(VoidResult.DONE);
        }
        for (Member other : others) {
            long leftNanos = Math.max(1, deadlineNanos - timing.nanoTime());
            var request = MemberRpcs.AwaitApplied.at(other.id(), index, RetryingRequest.forwardedTimeout(leftNanos));
            var unused = MemberRpcs.AWAIT_APPLIED
                    .call(caller, 0, other.address(), request, Duration.ofNanos(leftNanos))
                    .whenComplete((response, error) -> {
                        if (error != null) {
                            fail(other, RpcClientUtils.failure(error, RawNode.NONE));
                        } else if (pending.decrementAndGet() == 0) {
                            reply.done(VoidResult.DONE);
                        }
                    });
        }
    }

    private void fail(Member other, Failure failure) {
        if (failed.compareAndSet(false, true)) {
            reply.failed(new Failure(
                    failure.kind(), failure.leader(), MemberIds.nameOf(other.id()) + ": " + failure.text()));
        }
    }
}
