package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.MembershipChangePolicy;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The leader's membership policy in Coracle's native dialect: member IDs are reserved through the log and are never
 * reused.
 */
public class ReservedIdMembershipPolicy implements MembershipChangePolicy {
    @Override
    public void reserveId(
            LeaderTaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        byte[] command = new EntryEnvelope.ReserveId(address, incarnation).encode();
        local.node()
                .propose(
                        command,
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(reply, id -> reply.done(Objects.requireNonNull((Long) id))));
    }

    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        return members.table().removed().contains(id)
                ? MemberIds.nameOf(id) + " was removed, and its ID cannot be reused"
                : null;
    }

    @Override
    public boolean waitsForSilentVoters() {
        return true;
    }
}
