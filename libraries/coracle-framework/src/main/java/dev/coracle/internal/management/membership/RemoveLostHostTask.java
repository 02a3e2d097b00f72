package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Removes a host that has permanently lost its data, without waiting for its replicas to move elsewhere. The task is
 * refused if the host responds.
 */
public record RemoveLostHostTask(long id) implements DeclaredTask<RemoveLostHostTask, VoidResult> {
    public static final Rpc<RemoveLostHostTask, VoidResult> RPC = Rpc.of(
                    74,
                    Role.ADMINISTRATOR,
                    Purpose.MEMBER_CHANGE,
                    fieldsOf(RemoveLostHostTask.class).exact("removal"),
                    NOTHING)
            .retried(Rpc.Retry.ON_FAILURE);

    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(2);

    @Override
    public Rpc<RemoveLostHostTask, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        String address = local.contacts().addressOrEmpty(id);
        long nanos =
                Math.max(1, Math.min(PROBE_NANOS, (deadlineNanos - local.clock().nanoTime()) / 2));
        var unused = local.call(MemberRpcs.IDENTIFY, address, VoidResult.DONE, Duration.ofNanos(nanos))
                .whenComplete((found, silence) -> {
                    if (id == local.node().id() || (silence == null && found.id() == id)) {
                        reply.failed(ReplyCallbackFactory.refused(
                                MemberIds.nameOf(id) + " answers, so it is not lost: remove it without --lost"));
                    } else {
                        local.withMembership(
                                deadlineNanos,
                                reply,
                                members -> remove(members.configuration(), local, deadlineNanos, reply));
                    }
                });
    }

    /** Removes the member without probing it, provided that the configuration is still {@code current}. */
    void remove(ConfState current, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        if (!current.contains(id)) {
            reply.done(VoidResult.DONE);
            return;
        }
        MembershipChangeRunner.Goal goal = new MembershipChangeRunner.Goal(
                List.of(new ConfChangeSingle(ConfChangeType.REMOVE_NODE, id)),
                Map.of(),
                ConfChangeTransition.AUTO,
                NewVoterQuorumCheck.Need.MAJORITY,
                List.of(id));
        new MembershipChangeRunner(local, goal, deadlineNanos, reply).advance(current);
    }
}
