package dev.coracle.scenarios.bank;

/** A command or query for the state machine of a simulated bank account. */
public sealed interface Command {
    /** A command that makes a payment immediately, and that requires the given application version. */
    record Pay(PaymentRequest payment, int version) implements Command {}

    /** A command that schedules a timer, which makes the payment after a delay. */
    record Order(PaymentRequest payment, int delayMillis) implements Command {}

    record Cancel(PaymentRequest payment) implements Command {}

    /**
     * A command that completes a payment after the sender's account was debited. It either credits the recipient or
     * refunds the sender.
     */
    record Settle(Booking.Kind kind, Booking debit) implements Command {}

    /** A query that returns the account's journal. */
    record Read() implements Command {}
}
