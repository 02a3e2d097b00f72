package dev.coracle.testkit.internal.effects;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import java.nio.ByteBuffer;

/**
 * A command of the {@link Tally}.
 *
 * @param subject the key of a client's order, or 0; the name of a timer; or the other group of a message or refund
 * @param sequence counts the timers of a group, or the messages of one kind between two groups
 * @param hops how many generations of effects may follow
 * @param seed chooses the effects
 */
public record Order(Kind kind, int subject, int sequence, int hops, int seed) {
    /** Their order is their encoding. */
    public enum Kind {
        /** From a client. */
        WORK,
        /** From a client. It has effects and is then refused, so none of them may count. */
        DOOMED,
        /** From a client. It sends as many messages as its sequence says to the next group, which go round. */
        FLOOD,
        /** From a client. It emits one event. */
        EVENT,
        TIMER,
        MESSAGE,
        /** A message that goes on to the next group. */
        RELAY,
        /** A message that the recipient's check or machine refuses, as its seed says. */
        UNWANTED,
        /** What a returned message becomes. */
        REFUND
    }

    public static final Codec<Order> CODEC = Codec.of(Order::encode, Order::decode);

    /** An order without effects. */
    public static final Order NOTHING = new Order(Kind.WORK, 0, 0, 0, 0);

    /** The check of commands. */
    public void check() {
        if (kind == Kind.UNWANTED && seed % 2 == 0) {
            throw new CommandRefusedException("the check does not want it");
        }
    }

    @SuppressWarnings("EnumOrdinal") // Nothing outlasts a run.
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
