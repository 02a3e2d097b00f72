package dev.coracle.scenarios.bank;

import dev.coracle.Codec;
import dev.coracle.effects.EffectId;
import java.util.List;

/**
 * One line of an account's journal, which is also published as an event. The account's balance is the sum of its lines.
 *
 * @param entry the log entry that created this line
 * @param debit for a credit or a refund, the log entry of the matching debit; otherwise equal to {@code entry}
 */
public record Booking(Kind kind, PaymentRequest payment, Stamp entry, Stamp debit) {
    public static final Codec<Booking> CODEC = Codec.records(Booking.class);
    static final Codec<List<Booking>> LIST = Codec.list(CODEC);

    public enum Kind {
        ORDER,
        CANCELLATION,
        DEBIT,
        CREDIT,
        REFUND,
        /**
         * The refund of a payment whose recipient group was deleted. The refund is doubtful because the recipient may
         * have credited the payment before it was deleted.
         */
        DOUBTFUL_REFUND
    }

    /**
     * Identifies a log entry. The timestamp distinguishes entries that had the same index before and after a restore.
     */
    public record Stamp(long index, long timeMillis) {}

    /** Returns the original debit of the payment. This booking must be the payment's credit or refund. */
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
