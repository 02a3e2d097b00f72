package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.effects.PendingEffect;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.Reply;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An operator's request to inspect or change a group's effects. The response is the status of the effects after the
 * request.
 *
 * @param name the topic or group that the action applies to, or the empty string if the action needs none
 * @param id for {@code DROP}, the last event to drop. For other actions, {@code id.index()} carries a numeric argument,
 *     such as a duration in milliseconds
 * @param control the handler that performs the task on the leader; null in a client
 */
public record OutboxAdminTask(
        Action action, String name, EffectId id, @Nullable OutboxAdminRequestHandler control)
        implements DeclaredTask<OutboxAdminTask, EffectsStatus> {
    public static final Rpc<OutboxAdminTask, EffectsStatus> RPC = Rpc.of(
                    82,
                    Role.ADMINISTRATOR,
                    Purpose.OPERATION,
                    new WireFormat<>(OutboxAdminTask::writeAction, OutboxAdminTask::read),
                    EffectReportCodec.STATUS)
            .retried(Rpc.Retry.ON_TIMEOUT);

    /** The actions. The constants' names are part of the wire format. */
    public enum Action {
        STATUS,
        RELEASE,
        DROP,
        ACCEPT_GAP,
        MARK,
        /**
         * Checks whether any messages to a group have been lost.
         */
        COMPARE,
        /**
         * Makes the group refuse new commands. This is the first step of preparing a group for deletion; see
         * {@link GroupDeletionFence}.
         */
        REFUSE_COMMANDS,
        CLOSE,
        OPEN
    }

    /** Creates a task for a client to send to the group's leader. {@code number} is the action's numeric argument. */
    public static OutboxAdminTask of(Action action, String name, long number) {
        return new OutboxAdminTask(action, name, new EffectId(0, number, 0), null);
    }

    @Override
    public Rpc<OutboxAdminTask, EffectsStatus> rpc() {
        return RPC;
    }

    public OutboxAdminTask handledBy(OutboxAdminRequestHandler handler) {
        return new OutboxAdminTask(action, name, id, handler);
    }

    private void writeAction(ByteWriter out) {
        PendingEffect.writeId(id, out.text(action.name()).text(name));
    }

    private static OutboxAdminTask read(ByteReader in) throws MalformedException {
        String text = in.text("action");
        Action action = Stream.of(Action.values())
                .filter(known -> known.name().equals(text))
                .findFirst()
                .orElseThrow(() -> new MalformedException("action", "unsupported by this version; update this node"));
        return new OutboxAdminTask(action, in.text("name"), PendingEffect.readId(in), null);
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<EffectsStatus> reply) {
        local.withMembership(deadlineNanos, reply, membership -> {
            OutboxAdminRequestHandler handler = Objects.requireNonNull(control);
            if (action == Action.RELEASE && membership.table().isRehearsal(handler.clusterId())) {
                local.node()
                        .propose(
                                new EntryEnvelope.Rehearsal(0).encode(),
                                deadlineNanos,
                                ReplyCallbackFactory.<@Nullable Object>of(
                                        ended -> handler.perform(this, deadlineNanos, reply), reply::failed));
            } else {
                handler.perform(this, deadlineNanos, reply);
            }
        });
    }
}
