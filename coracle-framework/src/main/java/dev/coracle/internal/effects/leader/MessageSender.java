package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Message;
import dev.coracle.internal.effects.state.Receipt;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;

/** Delivers messages to the leaders of other groups. */
public final class MessageSender implements BatchSender {
    /** Begins the problem of two groups that disagree about the last message between them. */
    static final String GAP = "the two groups are from different moments";

    private final AddressBook addresses;
    private final Proposals proposals;
    private final VersionGate gate;
    private final Limits limits;

    public MessageSender(AddressBook addresses, Proposals proposals, VersionGate gate, Limits limits) {
        this.addresses = addresses;
        this.proposals = proposals;
        this.gate = gate;
        this.limits = limits;
    }

    @Override
    public void send(EffectState.Batch batch, Reply<Receipt> reply) {
        Route route = addresses.routeFor(batch);
        if (route == null) {
            addresses.update(batch, reply);
        } else {
            deliver(batch, route, reply);
        }
    }

    private void deliver(EffectState.Batch batch, Route route, Reply<Receipt> reply) {
        MessageBatch delivery = new MessageBatch(
                batch.origin().identity(),
                batch.origin().group(),
                batch.mark(),
                batch.acceptsGap() ? null : batch.predecessor(),
                limits.fill(),
                batch.items());
        int version = batch.items().stream()
                .mapToInt(item -> Message.versionOf(item.payload()))
                .max()
                .orElse(0);
        long deadlineNanos = proposals.timing().requestDeadlineNanos();
        Reply<Receipt> checked = Replies.onDone(reply, receipt -> check(batch, receipt, reply));
        // An older leader of the recipient could not decode a newer command, and would return it.
        gate.pass(
                version <= 0 ? Version.NONE : new Version(Version.EFFECTS.level(), false, version),
                deadlineNanos,
                reply,
                new Attempt<>(route, new DeliverTask(delivery, null), deadlineNanos, checked)::begin);
    }

    private static void check(EffectState.Batch batch, Receipt receipt, Reply<Receipt> reply) {
        if (!batch.items().get(0).id().isAfter(receipt.last())) {
            reply.done(receipt);
        } else if (batch.acceptsGap() || receipt.last().equals(batch.predecessor())) {
            reply.failed(Replies.failure(Failure.Kind.LOST, "the first message has not reached its log"));
        } else {
            reply.failed(Replies.refused(GAP
                    + (batch.predecessor().equals(EffectId.NONE)
                            ? ": this one knows of no earlier message, since it was restored or that one was deleted"
                            : ": this one has delivered up to " + batch.predecessor())
                    + ", and that one has received up to " + receipt.last()
                    + ". Restore both from one backup, or go on with `cluster effects --accept-gap`"));
        }
    }
}
