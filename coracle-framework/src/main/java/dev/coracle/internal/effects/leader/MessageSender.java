package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Message;
import dev.coracle.internal.effects.state.Receipt;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;

/** Delivers messages to the leaders of other groups. */
public final class MessageSender implements BatchSender {
    static final String HELD =
            "this group is a copy, and holds its events, timers and messages. `cluster effects --release` lets them go, and so repeats what the original has done";

    private final AddressBook addresses;
    private final Proposals proposals;
    private final VersionGate gate;
    private final Limits limits;
    private final Gaps gaps;

    public MessageSender(AddressBook addresses, Gaps gaps, Proposals proposals, VersionGate gate, Limits limits) {
        this.addresses = addresses;
        this.proposals = proposals;
        this.gate = gate;
        this.gaps = gaps;
        this.limits = limits;
    }

    @Override
    public void send(EffectState.Batch batch, Reply<Receipt> reply) {
        AddressBook.Target target = addresses.targetOf(batch.address());
        if (batch.origin().isHeldCopy()) {
            reply.failed(Replies.refused(HELD));
        } else if (target == null) {
            addresses.update(batch, reply);
        } else {
            deliver(batch, target, reply);
        }
    }

    private void deliver(EffectState.Batch batch, AddressBook.Target target, Reply<Receipt> reply) {
        MessageBatch delivery = new MessageBatch(
                batch.origin().identity(),
                batch.origin().group(),
                batch.mark(),
                batch.acceptsGap() ? null : batch.predecessor(),
                limits.fill(),
                batch.items(),
                target.senderCluster(),
                target.recipientCluster());
        int version = batch.items().stream()
                .mapToInt(item -> Message.versionOf(item.payload()))
                .max()
                .orElse(0);
        long deadlineNanos = proposals.timing().requestDeadlineNanos();
        Reply<Receipt> checked = Replies.onDone(reply, receipt -> check(batch, target, receipt, reply));
        // Require the messages' version first, because an older leader of the recipient could not decode them and would
        // return them.
        gate.pass(
                version <= 0 ? Version.NONE : new Version(Version.EFFECTS.level(), false, version),
                deadlineNanos,
                reply,
                new Attempt<>(target.route(), new DeliverTask(delivery, null), deadlineNanos, checked)::begin);
    }

    private void check(EffectState.Batch batch, AddressBook.Target target, Receipt receipt, Reply<Receipt> reply) {
        if (!batch.items().get(0).id().isAfter(receipt.last())) {
            reply.done(receipt);
        } else if (batch.acceptsGap() || receipt.last().equals(batch.predecessor())) {
            reply.failed(Replies.failure(Failure.Kind.LOST, "the first message has not reached its log"));
        } else {
            gaps.note(batch.address().name(), target, receipt);
            reply.failed(Replies.refused(Gaps.describe(batch.predecessor(), receipt.last())));
        }
    }
}
