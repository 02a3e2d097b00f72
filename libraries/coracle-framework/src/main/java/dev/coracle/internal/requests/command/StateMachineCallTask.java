package dev.coracle.internal.requests.command;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import org.jspecify.annotations.Nullable;

/**
 * A request that is passed directly to the {@code DecidingStateMachine} on the leader, instead of being proposed as a
 * command.
 *
 * @param receiver handles the request on the leader; null if this task was created in a client, or if the state machine
 *     accepts no such requests
 */
public record StateMachineCallTask<R extends @Nullable Object>(
        byte[] request, Mode mode, Codec<R> results, StateMachineCallTask.@Nullable Receiver<R> receiver)
        implements StateMachineRequest<R> {
    /** The request is decoded on the state machine's thread. */
    public static final Rpc<byte[], byte[]> CALL = Rpc.of(84, Role.CLIENT, Purpose.STATE_ACCESS, REST, REST);

    public static final Rpc<byte[], byte[]> ADMINISTER = Rpc.of(85, Role.ADMINISTRATOR, Purpose.OPERATION, REST, REST);

    /** Handles calls to the state machine on the leader. */
    public interface Receiver<R extends @Nullable Object> {
        void submit(StateMachineCallTask<R> call, long deadlineNanos, Reply<R> reply);
    }

    @Override
    public Rpc<?, ?> rpc() {
        return mode == Mode.ADMINISTRATION ? ADMINISTER : CALL;
    }

    @Override
    public boolean isIdempotent() {
        return mode == Mode.REPEATABLE;
    }

    @Override
    public boolean hasTryTimeout() {
        return isIdempotent();
    }

    @Override
    public boolean isRepeatedAsQuery() {
        return isIdempotent();
    }

    @Override
    public boolean isSlowAt(MemberList member) {
        return isIdempotent() && member.slowQuery() == MemberList.fingerprint(request);
    }

    @Override
    public boolean isBundled() {
        return mode != Mode.ADMINISTRATION;
    }

    @Override
    public void write(ByteWriter out) {
        out.rest(request);
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<R> reply) {
        if (receiver == null) {
            reply.failed(ReplyCallbackFactory.refused(
                    Reason.NO_CALLS,
                    Reason.NO_CALLS.words()
                            + ", because its state machine is not a DecidingStateMachine; propose a command instead"));
        } else {
            receiver.submit(this, deadlineNanos, reply);
        }
    }
}
