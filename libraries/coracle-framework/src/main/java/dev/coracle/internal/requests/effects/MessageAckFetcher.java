package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Brings this group's message acknowledgements up to date before it accepts messages from another group. It asks the
 * other group which messages that group has received, and records the response in the log. Thread-safe.
 *
 * <p>Suppose that group A sends a message to group B, and the acknowledgement is lost. B then answers the message, or
 * returns it as refused. Without this class, A would still list the message as pending. If B were then deleted, A would
 * get the message back as undeliverable, although B has already handled it.
 */
public final class MessageAckFetcher {
    private final EffectState state;
    private final MessageRecipientIdRecorder addresses;
    private final EffectEntryProposer proposals;
    private final LongSupplier readyTerm;

    /**
     * Creates the fetcher for one group.
     *
     * @param readyTerm supplies the last term in which this member was the leader and had applied all entries of
     *     earlier leaders
     */
    public MessageAckFetcher(
            EffectState state,
            MessageRecipientIdRecorder addresses,
            EffectEntryProposer proposals,
            LongSupplier readyTerm) {
        this.state = state;
        this.addresses = addresses;
        this.proposals = proposals;
        this.readyTerm = readyTerm;
    }

    /**
     * Prepares this group to accept a batch of messages, and then calls {@code next}. First records the sending group's
     * ID in the log. Then asks the sending group which messages it has received from this group, and records those as
     * delivered.
     *
     * @param next receives the deadline for appending the batch's messages to the log
     */
    void await(InterGroupMessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        Runnable check = () ->
                addresses.bind(batch.senderName(), deadlineNanos, reply, () -> ask(batch, deadlineNanos, reply, next));
        if (readyTerm.getAsLong() == proposals.node().term() || isFromOwnSet(batch)) {
            check.run();
        } else {
            proposals.catchUp(deadlineNanos, ReplyCallbackFactory.onDone(reply, index -> check.run()));
        }
    }

    /**
     * Returns whether the sender and this group are shards of the same shard set. Such shards are always deleted
     * together, so their acknowledgements need not be synchronized.
     */
    private boolean isFromOwnSet(InterGroupMessageBatch batch) {
        return GroupNames.setOf(batch.senderName())
                .equals(GroupNames.setOf(state.origin().group()));
    }

    private void ask(InterGroupMessageBatch batch, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        OutboxQueueId address = OutboxQueueId.ofGroup(batch.senderName());
        if (isFromOwnSet(batch) || !state.hasPending(address)) {
            next.accept(deadlineNanos);
            return;
        }
        MessageRecipientIdRecorder.Target target = addresses.targetOf(address);
        if (target == null) {
            reply.failed(ReplyCallbackFactory.refused("the recipient's host does not know the sender yet"));
            return;
        }
        // If the query to the sender fails, report the failure as a timeout. The sender then retries its messages with
        // a longer deadline.
        Reply<DeliveryReceipt> answer = ReplyCallbackFactory.of(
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
            OutboxQueueId address, DeliveryReceipt receipt, long deadlineNanos, Reply<?> reply, LongConsumer next) {
        if (state.countUpTo(address, receipt.last()) == 0) {
            next.accept(deadlineNanos);
        } else {
            // Log the acknowledgement, and then give the incoming messages a new deadline. With a slow state machine,
            // applying the acknowledgement could use up the original deadline on every retry, and the messages would
            // never be appended.
            proposals.propose(
                    new EffectLogEntry.Acknowledge(receipt.mark(), Map.of(address, receipt.last())),
                    ReplyCallbackFactory.onDone(
                            reply, applied -> next.accept(proposals.timing().requestDeadlineNanos())));
        }
    }
}
