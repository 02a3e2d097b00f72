package dev.coracle.internal.read;

import dev.coracle.Caller;
import dev.coracle.Member;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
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
final class AppliedEverywhere {
    private final NodeSlot node;
    private final MemberView view;
    private final Caller caller;
    private final Timing timing;
    private final long index;
    private final long deadlineNanos;
    private final Reply<Done> reply;
    private final AtomicBoolean failed = new AtomicBoolean();

    AppliedEverywhere(
            NodeSlot node,
            MemberView view,
            Caller caller,
            Timing timing,
            long index,
            long deadlineNanos,
            Reply<Done> reply) {
        this.node = node;
        this.view = view;
        this.caller = caller;
        this.timing = timing;
        this.index = index;
        this.deadlineNanos = deadlineNanos;
        this.reply = reply;
    }

    void start() {
        node.readAt(index, deadlineNanos, Replies.onDone(reply, applied -> awaitOthers()));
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
            reply.done(Done.DONE);
        }
        for (Member other : others) {
            long leftNanos = Math.max(1, deadlineNanos - timing.nanoTime());
            byte[] request = Calls.awaitAppliedRequest(other.id(), index, Attempt.forwardedTimeout(leftNanos));
            try {
                var unused = caller.call(
                                other.address(), CallKind.AWAIT_APPLIED.number(), request, Duration.ofNanos(leftNanos))
                        .whenComplete((response, error) -> {
                            if (error != null) {
                                fail(other, Calls.failure(error, RawNode.NONE));
                            } else if (pending.decrementAndGet() == 0) {
                                reply.done(Done.DONE);
                            }
                        });
            } catch (IllegalArgumentException e) {
                fail(other, Replies.refused(String.valueOf(e.getMessage())));
            }
        }
    }

    private void fail(Member other, Failure failure) {
        if (failed.compareAndSet(false, true)) {
            reply.failed(new Failure(failure.kind(), failure.leader(), Ids.nameOf(other.id()) + ": " + failure.text()));
        }
    }
}
