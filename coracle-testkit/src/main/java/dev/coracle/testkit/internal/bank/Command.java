package dev.coracle.testkit.internal.bank;

/** What an account is told. */
public sealed interface Command {
    /** Pays at once, and needs a version of the application. */
    record Pay(Payment payment, int version) implements Command {}

    /** Pays when a timer fires. */
    record Order(Payment payment, int delayMillis) implements Command {}

    record Cancel(Payment payment) implements Command {}

    /** A credit or a refund. */
    record Settle(Booking.Kind kind, Booking debit) implements Command {}

    /** The query for the journal. */
    record Read() implements Command {}
}
