package dev.coracle.testkit.internal.effects;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import java.nio.ByteBuffer;

/**
 * A command for the {@link Tally} state machine.
 *
 * @param subject the idempotency key of a client's command, or 0; for a timer, its name; for a message or refund, the
 *     number of the other group
 * @param sequence the sequence number among a group's timers, or among the messages of one kind between two groups
 * @param hops how many further generations of effects this command may cause
 * @param seed the random seed that selects the command's effects
 */
public record Order(Kind kind, int subject, int sequence, int hops, int seed) {
    /** The kinds of command. Each is encoded as its ordinal. */
    public enum Kind {
        /** An ordinary client command. */
        WORK,
        /** A client command that produces effects and is then refused. All of its effects must be discarded. */
        DOOMED,
        /**
         * A client command that sends {@code sequence} messages to the next group. The groups form a ring, and each one
         * forwards the messages to its successor.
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

    public static final Codec<Order> CODEC = Codec.of(Order::encode, Order::decode);

    /** A command that has no effects. */
    public static final Order NOTHING = new Order(Kind.WORK, 0, 0, 0, 0);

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

    private static Order decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new Order(Kind.values()[in.getInt()], in.getInt(), in.getInt(), in.getInt(), in.getInt());
    }
}
