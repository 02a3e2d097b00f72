package dev.coracle.internal.delivery;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effect.Address;
import dev.coracle.internal.effect.EffectEntry;
import dev.coracle.internal.effect.EffectState;
import dev.coracle.internal.effect.Message;
import dev.coracle.internal.effect.Receipt;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.OptionalInt;

/** Delivers messages to the leaders of other groups. */
public final class Couriers implements Carrier {
    /** Begins the problem of two groups that disagree about the last message between them. */
    static final String GAP = "the two groups are from different moments";

    private final Recipients recipients;
    private final Proposals proposals;
    private final VersionGate gate;
    private final Limits limits;

    public Couriers(Recipients recipients, Proposals proposals, VersionGate gate, Limits limits) {
        this.recipients = recipients;
        this.proposals = proposals;
        this.gate = gate;
        this.limits = limits;
    }

    @Override
    public void carry(EffectState.Batch batch, Reply<Receipt> reply) {
        String name = batch.address().name();
        boolean resolved = batch.address().kind() == Address.Kind.GROUP;
        Route route = resolved ? recipients.routeTo(name) : null;
        OptionalInt shards = resolved ? OptionalInt.empty() : recipients.shardsOf(name);
        if (route != null) {
            deliver(batch, route, reply);
        } else if (shards.isPresent()) {
            proposals.propose(
                    new EffectEntry.Resolve(name, shards.getAsInt()),
                    Replies.onDone(reply, applied -> reply.done(Receipt.NONE)));
        } else {
            reply.failed(Replies.refused("the hosts have no such group; declare it"));
        }
    }

    private void deliver(EffectState.Batch batch, Route route, Reply<Receipt> reply) {
        Delivery delivery = new Delivery(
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
            reply.failed(Replies.refused(GAP + ": this one has delivered up to " + batch.predecessor()
                    + ", and that one has received up to " + receipt.last()
                    + ". Restore both from one backup, or go on with `cluster effects --accept-gap`"));
        }
    }
}
