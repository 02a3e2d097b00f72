package dev.coracle.entities.simulation;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.schema.EntitySchema;

/** A message or a refund. */
record Mail(Step step, String from, String to, boolean hasRefund) {
    static Mail of(Letter letter) {
        return new Mail(
                (Step) EntitySchema.of(Account.TYPE)
                        .requests()
                        .values()
                        .decode(new SchemaTaggedValue(letter.command()).value()),
                letter.from(),
                letter.to(),
                letter.refund() != null);
    }

    boolean isRefund() {
        return step.kind() == Step.Kind.REFUND;
    }

    /** The refund of a message, or the message of a refund. */
    Mail reversed() {
        return new Mail(step.as(isRefund() ? Step.Kind.MESSAGE : Step.Kind.REFUND), to, from, isRefund());
    }

    /** Whether it is a message that the framework may return, or the refund of one. */
    boolean mayBounce() {
        return step.bug() > 0 || to.equals(Account.NOBODY) || from.equals(Account.NOBODY);
    }

    boolean isBetweenTypes() {
        return Account.isCard(from) != Account.isCard(to);
    }

    boolean goes(String sender, String recipient) {
        return Account.shardOf(from).equals(sender) && Account.shardOf(to).equals(recipient);
    }
}
