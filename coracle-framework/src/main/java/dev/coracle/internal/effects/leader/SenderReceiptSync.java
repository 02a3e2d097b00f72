package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.effects.state.DeliveryReceipt;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.OutboxAddress;
import dev.coracle.internal.request.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Logs which of this group's messages another group has received, before this group accepts a batch from that group.
 * The batch may return or answer a message whose receipt was lost. If that message were still pending, deleting the
 * other group would return it a second time. Thread-safe.
 */
public final class SenderReceiptSync {
    private final EffectState state;
    private final RecipientResolver addresses;
    private final EffectProposer proposals;
    private final LongSupplier readyTerm;

    /**
     * Creates the check for one group.
     *
     * @param readyTerm supplies the last term in which this member was the leader and had applied all entries of
     *     earlier leaders
     */
    public SenderReceiptSync(
            EffectState state, RecipientResolver addresses, EffectProposer proposals, LongSupplier readyTerm) {
        this.state = state;
        this.addresses = addresses;
        this.proposals = proposals;
        this.readyTerm = readyTerm;
    }

    /**
     * Binds the sender of a batch, and calls {@code next} once all messages that the sender had received before the
     * batch are acknowledged here.
     *
     * @param next receives the deadline for the batch's entries
     */
    void await(MessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        Runnable check = () ->
                addresses.bind(batch.senderName(), deadlineNanos, reply, () -> ask(batch, deadlineNanos, reply, next));
        if (readyTerm.getAsLong() == proposals.node().term() || isFromOwnSet(batch)) {
            check.run();
        } else {
            proposals.catchUp(deadlineNanos, ReplyCallbacks.onDone(reply, index -> check.run()));
        }
    }

    /**
     * Returns whether the sender is a shard of this group's own set. Such shards need no check, because they are
     * deleted together.
     */
    private boolean isFromOwnSet(MessageBatch batch) {
        return GroupNames.setOf(batch.senderName())
                .equals(GroupNames.setOf(state.origin().group()));
    }

    private void ask(MessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        OutboxAddress address = OutboxAddress.ofGroup(batch.senderName());
        // A host of level 7 sends no cluster ID, and does not support the receipt query.
        if (isFromOwnSet(batch) || batch.senderCluster() == 0 || !state.hasPending(address)) {
            next.accept(deadlineNanos);
            return;
        }
        RecipientResolver.Target target = addresses.targetOf(address);
        if (target == null) {
            reply.failed(ReplyCallbacks.refused("the recipient's host has not heard of the sender yet"));
            return;
        }
        // Report a timeout, which makes the sender retry with a longer deadline.
        Reply<DeliveryReceipt> answer = ReplyCallbacks.of(
                receipt -> acknowledge(address, receipt, deadlineNanos, reply, next),
                failure -> reply.failed(new Failure(
                        Failure.Kind.TIMED_OUT,
                        proposals.node().id(),
                        "the recipient cannot reach the sender: " + failure.text())));
        long index = batch.messages().get(batch.messages().size() - 1).id().index();
        EffectQueryTask<DeliveryReceipt> question =
                EffectQueryTask.receiptFor(address.name(), state.origin().identity(), index);
        new RetryingRequest<>(target.route(), question, deadlineNanos, answer).begin();
    }

    private void acknowledge(
            OutboxAddress address, DeliveryReceipt receipt, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        if (state.countUpTo(address, receipt.last()) == 0) {
            next.accept(deadlineNanos);
        } else {
            // Use a fresh deadline that may outlast the sender's attempt. Otherwise a slow state machine would start
            // each attempt with a newer receipt, and never finish one.
            proposals.propose(
                    new EffectEntry.Acknowledge(receipt.mark(), Map.of(address, receipt.last())),
                    ReplyCallbacks.onDone(
                            reply, applied -> next.accept(proposals.timing().requestDeadlineNanos())));
        }
    }
}
