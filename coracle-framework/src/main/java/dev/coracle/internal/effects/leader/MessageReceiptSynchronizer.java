package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.effects.state.DeliveryReceipt;
import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.OutboxAddress;
import dev.coracle.internal.request.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Before this group accepts a message batch from another group, logs which of its own messages that group has received.
 * This is needed because the batch may return or answer a message whose acknowledgement was lost. If that message
 * stayed pending here, deleting the other group would return it a second time. Thread-safe.
 */
public final class MessageReceiptSynchronizer {
    private final EffectState state;
    private final MessageRecipientSynchronizer addresses;
    private final EffectProposer proposals;
    private final LongSupplier readyTerm;

    /**
     * Creates the check for one group.
     *
     * @param readyTerm supplies the last term in which this member was the leader and had applied all entries of
     *     earlier leaders
     */
    public MessageReceiptSynchronizer(
            EffectState state,
            MessageRecipientSynchronizer addresses,
            EffectProposer proposals,
            LongSupplier readyTerm) {
        this.state = state;
        this.addresses = addresses;
        this.proposals = proposals;
        this.readyTerm = readyTerm;
    }

    /**
     * Prepares this group to accept a message batch. Records the batch's sender as a known group, and logs the
     * acknowledgement of all messages that the sender has received from this group. Then calls {@code next}.
     *
     * @param next receives the deadline for the batch's entries
     */
    void await(InterGroupMessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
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
    private boolean isFromOwnSet(InterGroupMessageBatch batch) {
        return GroupNames.setOf(batch.senderName())
                .equals(GroupNames.setOf(state.origin().group()));
    }

    private void ask(InterGroupMessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        OutboxAddress address = OutboxAddress.ofGroup(batch.senderName());
        // A sender on an older host (format level 7) sends no cluster ID, and cannot be asked which messages it has
        // received.
        if (isFromOwnSet(batch) || batch.senderCluster() == 0 || !state.hasPending(address)) {
            next.accept(deadlineNanos);
            return;
        }
        MessageRecipientSynchronizer.Target target = addresses.targetOf(address);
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
            // Use a new deadline, which may outlast the sender's attempt. With a slow state machine, every attempt
            // could otherwise use up its time on logging the latest acknowledgement, and the batch would never be
            // logged.
            proposals.propose(
                    new EffectLogEntry.Acknowledge(receipt.mark(), Map.of(address, receipt.last())),
                    ReplyCallbacks.onDone(
                            reply, applied -> next.accept(proposals.timing().requestDeadlineNanos())));
        }
    }
}
