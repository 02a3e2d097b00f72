package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;

/** Delivers messages to the leaders of other groups. */
public final class InterGroupMessageSender implements OutboxBatchSender {
    static final String HELD =
            "this group is a copy, and holds its events, timers, messages and tasks. `cluster effects"
                    + " --release --group NAME` releases them, which duplicates what the original has done";

    private final MessageRecipientIdRecorder addresses;
    private final EffectEntryProposer proposals;
    private final CommandVersionGate gate;
    private final EffectMemoryLimits limits;
    private final MessageGapTracker gaps;

    public InterGroupMessageSender(
            MessageRecipientIdRecorder addresses,
            MessageGapTracker gaps,
            EffectEntryProposer proposals,
            CommandVersionGate gate,
            EffectMemoryLimits limits) {
        this.addresses = addresses;
        this.proposals = proposals;
        this.gate = gate;
        this.gaps = gaps;
        this.limits = limits;
    }

    @Override
    public void send(EffectState.Batch batch, Reply<DeliveryReceipt> reply) {
        MessageRecipientIdRecorder.Target target = addresses.targetOf(batch.address());
        if (batch.origin().isHeldCopy()) {
            reply.failed(ReplyCallbackFactory.refused(HELD));
        } else if (target == null) {
            addresses.update(batch, reply);
        } else {
            deliver(batch, target, reply);
        }
    }

    private void deliver(
            EffectState.Batch batch, MessageRecipientIdRecorder.Target target, Reply<DeliveryReceipt> reply) {
        InterGroupMessageBatch delivery = new InterGroupMessageBatch(
                batch.origin().identity(),
                batch.origin().group(),
                batch.mark(),
                batch.acceptsGap() ? null : batch.predecessor(),
                limits.fill(),
                batch.items(),
                target.senderCluster(),
                target.recipientCluster());
        int version = batch.items().stream()
                .mapToInt(item -> MessagePayload.versionOf(item.payload()))
                .max()
                .orElse(0);
        long deadlineNanos = proposals.timing().requestDeadlineNanos();
        Reply<DeliveryReceipt> checked =
                ReplyCallbackFactory.onDone(reply, receipt -> check(batch, target, receipt, reply));
        // Send the messages only if all hosts run the application version that the messages need. A recipient with an
        // older version could not decode them, and would return them to the sender.
        gate.pass(
                version <= 0
                        ? CompatibilityVersion.NONE
                        : new CompatibilityVersion(CompatibilityVersion.EFFECTS.level(), false, version),
                deadlineNanos,
                reply,
                new RetryingRequest<>(target.route(), new DeliverMessagesTask(delivery, null), deadlineNanos, checked)
                        ::begin);
    }

    private void check(
            EffectState.Batch batch,
            MessageRecipientIdRecorder.Target target,
            DeliveryReceipt receipt,
            Reply<DeliveryReceipt> reply) {
        if (!batch.items().get(0).id().isAfter(receipt.last())) {
            reply.done(receipt);
        } else if (batch.acceptsGap() || receipt.last().equals(batch.predecessor())) {
            reply.failed(ReplyCallbackFactory.failure(Failure.Kind.LOST, "the first message has not reached its log"));
        } else {
            gaps.note(batch.address().name(), target, receipt);
            reply.failed(ReplyCallbackFactory.refused(MessageGapTracker.describe(batch.predecessor(), receipt.last())));
        }
    }
}
