package dev.coracle.internal.membership;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.request.LeaderRules;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The leader's membership policy in Coracle's native dialect: member IDs are reserved through the log and are never
 * reused.
 */
public class NativeLeaderRules implements LeaderRules {
    @Override
    public void reserveId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        byte[] command = new Envelope.ReserveId(address, incarnation).encode();
        local.node()
                .propose(
                        command,
                        deadlineNanos,
                        Replies.onDone(reply, id -> reply.done(Objects.requireNonNull((Long) id))));
    }

    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        return members.table().removed().contains(id)
                ? Ids.nameOf(id) + " was removed, and its id is not used again"
                : null;
    }

    @Override
    public boolean waitsForSilentVoters() {
        return true;
    }
}
