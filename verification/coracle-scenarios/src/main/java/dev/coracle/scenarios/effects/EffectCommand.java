package dev.coracle.scenarios.effects;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import java.nio.ByteBuffer;

/**
 * A command for the {@link EffectCountingStateMachine} state machine.
 *
 * @param subject depends on the kind: a client command's idempotency key (or 0), a timer's name, or the number of the
 *     other group for a message or refund
 * @param sequence the sequence number among a group's timers, or among the messages of one kind between two groups
 * @param hops the maximum length of the chain of further timers and messages that this command may cause
 * @param seed the random seed that selects the command's effects
 */
public record EffectCommand(Kind kind, int subject, int sequence, int hops, int seed) {
    /** The kinds of command. Each is encoded as its ordinal. */
    public enum Kind {
        /** An ordinary client command. */
        WORK,
        /** A client command that produces effects and is then refused, so that they must all be discarded. */
        DOOMED,
        /**
         * A client command that sends a burst of messages to the next group; {@code sequence} gives their number. The
         * groups form a ring, and each one forwards the messages to its successor.
         */
        FLOOD,
        /** A client command that emits one event. */
        EVENT,
        TIMER,
        MESSAGE,
        /** A message that the recipient forwards to the next group. */
        RELAY,
        /**
         * A message that the recipient refuses. The seed decides whether command validation or the state machine
         * refuses it.
         */
        UNWANTED,
        /** The compensating command that the sender applies when its message is returned. */
        REFUND
    }

    public static final Codec<EffectCommand> CODEC = Codec.of(EffectCommand::encode, EffectCommand::decode);

    /** A command that has no effects. */
    public static final EffectCommand NOTHING = new EffectCommand(Kind.WORK, 0, 0, 0, 0);

    /** Validates this command, and refuses half of the commands of kind {@code UNWANTED}. */
    public void check() {
        if (kind == Kind.UNWANTED && seed % 2 == 0) {
            throw new CommandRefusedException("the check does not want it");
        }
    }

    @SuppressWarnings("EnumOrdinal") // Ordinals are safe here, because encoded commands are never kept beyond one run.
    private byte[] encode() {
        return ByteBuffer.allocate(5 * Integer.BYTES)
                .putInt(kind.ordinal())
                .putInt(subject)
                .putInt(sequence)
                .putInt(hops)
                .putInt(seed)
                .array();
    }

    private static EffectCommand decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new EffectCommand(Kind.values()[in.getInt()], in.getInt(), in.getInt(), in.getInt(), in.getInt());
    }
}
