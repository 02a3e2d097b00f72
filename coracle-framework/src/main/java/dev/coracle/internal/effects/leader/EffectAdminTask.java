package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.PendingEffect;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.LeaderTaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An operator's request about a group's effects (outgoing events, messages and timers). Every action responds with the
 * resulting status.
 *
 * @param name the topic or group that the action applies to; otherwise empty
 * @param id the last event to drop. Other actions use only its index field, for a numeric argument such as the time in
 *     milliseconds for which the group is to refuse commands.
 * @param control performs the task on the leader; null in a client
 */
public record EffectAdminTask(
        Action action, String name, EffectId id, @Nullable EffectAdminRequestHandler control)
        implements LeaderTask<EffectsStatus> {
    /** The actions. The constants' names are part of the wire format. */
    public enum Action {
        STATUS,
        RELEASE,
        DROP,
        ACCEPT_GAP,
        MARK,
        /**
         * Checks for a gap in the messages to a group. Members of format level 7 do not support this action or those
         * declared after it.
         */
        COMPARE,
        /** Refuses commands, as the first step of a {@link GroupDeletionFence}. */
        REFUSE_COMMANDS,
        CLOSE,
        OPEN
    }

    /** Creates a task for a caller outside the group. */
    public static EffectAdminTask of(Action action, String name, long number) {
        return new EffectAdminTask(action, name, new EffectId(0, number, 0), null);
    }

    @Override
    public CallKind kind() {
        return CallKind.EFFECTS;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        PendingEffect.writeId(id, out.text(action.name()).text(name));
    }

    public static EffectAdminTask read(ByteReader in, EffectAdminRequestHandler control) throws MalformedException {
        String text = in.text("action");
        Action action = Stream.of(Action.values())
                .filter(known -> known.name().equals(text))
                .findFirst()
                .orElseThrow(() -> new MalformedException("action", "it is not known here, update this node"));
        return new EffectAdminTask(action, in.text("name"), PendingEffect.readId(in), control);
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<EffectsStatus> reply) {
        local.withMembership(
                deadlineNanos,
                reply,
                membership -> Objects.requireNonNull(control).perform(this, deadlineNanos, reply));
    }

    @Override
    public void writeResult(EffectsStatus status, ByteWriter out) {
        EffectReportCodec.write(status, out);
    }

    @Override
    public EffectsStatus readResult(ByteReader in) throws MalformedException {
        return EffectReportCodec.readStatus(in);
    }
}
