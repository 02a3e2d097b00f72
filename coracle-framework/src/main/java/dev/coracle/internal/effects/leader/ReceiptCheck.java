package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.effects.state.Address;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Receipt;
import dev.coracle.internal.request.Attempt;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Logs which of this group's messages another group has received, before this one takes that group's messages. These may return or
 * answer a message whose receipt was lost. If it were still pending, a deletion of the other group would return it too. Thread-safe.
 */
public final class ReceiptCheck {
    private final EffectState state;
    private final AddressBook addresses;
    private final Proposals proposals;
    private final LongSupplier readyTerm;

    /** @param readyTerm the last term in which this member has led, and applied the entries of all earlier leaders */
    public ReceiptCheck(EffectState state, AddressBook addresses, Proposals proposals, LongSupplier readyTerm) {
        this.state = state;
        this.addresses = addresses;
        this.proposals = proposals;
        this.readyTerm = readyTerm;
    }

    /** Runs {@code next} when no message is pending that the sender of a batch had received before it sent the batch. */
    void await(MessageBatch batch, long deadlineNanos, Reply<?> reply, Runnable next) {
        String group = batch.senderName();
        // A host of level 7 does not know the question, and the shards of one set are deleted together.
        if (batch.senderCluster() == 0
                || GroupNames.setOf(group)
                        .equals(GroupNames.setOf(state.origin().group()))) {
            next.run();
        } else if (readyTerm.getAsLong() == proposals.node().term()) {
            ask(group, deadlineNanos, reply, next);
        } else {
            proposals.catchUp(deadlineNanos, Replies.onDone(reply, index -> ask(group, deadlineNanos, reply, next)));
        }
    }

    private void ask(String group, long deadlineNanos, Reply<?> reply, Runnable next) {
        Address address = Address.ofGroup(group);
        if (!state.hasPending(address)) {
            next.run();
            return;
        }
        AddressBook.Target target = addresses.targetOf(address);
        if (target == null) {
            reply.failed(Replies.refused("the recipient's host has not heard of the sender yet"));
            return;
        }
        // With this kind of failure, the sender tries again and allows more time.
        Reply<Receipt> answer = Replies.of(
                receipt -> acknowledge(address, receipt, deadlineNanos, reply, next),
                failure -> reply.failed(new Failure(
                        Failure.Kind.TIMED_OUT,
                        proposals.node().id(),
                        "the recipient cannot reach the sender: " + failure.text())));
        new Attempt<>(
                        target.route(),
                        InquiryTask.receiptFor(group, state.origin().identity()),
                        deadlineNanos,
                        answer)
                .begin();
    }

    private void acknowledge(Address address, Receipt receipt, long deadlineNanos, Reply<?> reply, Runnable next) {
        if (state.countUpTo(address, receipt.last()) == 0) {
            next.run();
        } else {
            proposals.propose(
                    new EffectEntry.Acknowledge(receipt.mark(), Map.of(address, receipt.last())),
                    deadlineNanos,
                    Replies.onDone(reply, applied -> next.run()));
        }
    }
}
