package dev.coracle.testkit.internal.bank;

import dev.coracle.Codec;
import dev.coracle.effects.EffectId;
import java.util.List;

/**
 * A line of an account's journal, and the event that tells of it. The balance is the sum of the lines.
 *
 * @param entry where it was booked
 * @param debit for a credit or a refund, where its debit was booked; otherwise the same as {@code entry}
 */
public record Booking(Kind kind, Payment payment, Stamp entry, Stamp debit) {
    public static final Codec<Booking> CODEC = Codec.records(Booking.class);
    static final Codec<List<Booking>> LIST = Codec.list(CODEC);

    public enum Kind {
        ORDER,
        CANCELLATION,
        DEBIT,
        CREDIT,
        REFUND,
        /** The refund of a message whose return says that a deleted group may have applied it. */
        DOUBTFUL_REFUND
    }

    /** An entry of a log. The time tells apart the entries that had one index before and after a restore. */
    public record Stamp(long index, long timeMillis) {}

    /** The debit that this credit or refund settles. */
    Booking cause() {
        return new Booking(Kind.DEBIT, payment, debit, debit);
    }

    boolean isBetween(EffectId first, EffectId last) {
        return first.index() <= entry.index && entry.index <= last.index();
    }

    boolean isRefund() {
        return kind == Kind.REFUND || kind == Kind.DOUBTFUL_REFUND;
    }

    boolean settles() {
        return kind == Kind.CREDIT || isRefund();
    }

    @Override
    public String toString() {
        return kind + " of payment " + payment.number() + " (" + payment.cents() + " cents to " + payment.to()
                + ") at entry " + entry.index;
    }
}
