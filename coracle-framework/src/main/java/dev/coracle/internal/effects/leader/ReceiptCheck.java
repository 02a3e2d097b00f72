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
import java.util.function.LongConsumer;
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

    /**
     * Binds the sender of a batch, and calls {@code next} when no message is pending that the sender had received before the batch.
     *
     * @param next takes the deadline for the batch's entries
     */
    void await(MessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        Runnable check = () ->
                addresses.bind(batch.senderName(), deadlineNanos, reply, () -> ask(batch, deadlineNanos, reply, next));
        if (readyTerm.getAsLong() == proposals.node().term() || isFromOwnSet(batch)) {
            check.run();
        } else {
            proposals.catchUp(deadlineNanos, Replies.onDone(reply, index -> check.run()));
        }
    }

    /** The shards of one set are deleted together. */
    private boolean isFromOwnSet(MessageBatch batch) {
        return GroupNames.setOf(batch.senderName())
                .equals(GroupNames.setOf(state.origin().group()));
    }

    private void ask(MessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        Address address = Address.ofGroup(batch.senderName());
        // A host of level 7 names no cluster, and does not know the question.
        if (isFromOwnSet(batch) || batch.senderCluster() == 0 || !state.hasPending(address)) {
            next.accept(deadlineNanos);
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
        long index = batch.messages().get(batch.messages().size() - 1).id().index();
        InquiryTask<Receipt> question =
                InquiryTask.receiptFor(address.name(), state.origin().identity(), index);
        new Attempt<>(target.route(), question, deadlineNanos, answer).begin();
    }

    private void acknowledge(Address address, Receipt receipt, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        if (state.countUpTo(address, receipt.last()) == 0) {
            next.accept(deadlineNanos);
        } else {
            // This may outlast the sender's try. Otherwise a slow state machine would begin each try with a newer
            // receipt, and end none.
            proposals.propose(
                    new EffectEntry.Acknowledge(receipt.mark(), Map.of(address, receipt.last())),
                    Replies.onDone(
                            reply, applied -> next.accept(proposals.timing().requestDeadlineNanos())));
        }
    }
}
