package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.Gap;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the message gaps that this leader has found. A gap means that this group and a recipient disagree about which
 * of this group's messages was delivered last. Thread-safe.
 */
public final class MessageGapTracker {
    private static final String GAP = "the two groups are from different points in time";

    static final String RECIPIENT_GONE =
            GAP + ": the sender was restored or recovered, and the recipient is gone. Restore the recipient"
                    + " from the same backup, or have the messages returned with `cluster effects --accept-gap`";

    static final String DELETED_IN_DOUBT =
            "the recipient was deleted before it could confirm which messages it had applied. Check the pending messages"
                    + " against your data, and then have them returned with `cluster effects --accept-gap`";

    private record Found(long recipientCluster, EffectLogEntry.CloseGap ends) {}

    private final EffectState state;
    private final MessageRecipientIdRecorder addresses;
    private final EffectEntryProposer proposals;

    /**
     * The message gaps that this leader has found, by recipient name. In a gap, this group and the recipient disagree
     * about which message was delivered last. The map may still contain gaps that have since been resolved.
     */
    private final Map<String, Found> found = new ConcurrentSkipListMap<>();

    public MessageGapTracker(EffectState state, MessageRecipientIdRecorder addresses, EffectEntryProposer proposals) {
        this.state = state;
        this.addresses = addresses;
        this.proposals = proposals;
    }

    static String describe(EffectId delivered, EffectId received) {
        return GAP
                + (delivered.equals(EffectId.NONE)
                        ? ": the sender knows of no earlier message, since it was restored or the recipient was deleted"
                        : ": the sender has delivered up to " + delivered)
                + ", and the recipient has received up to " + received
                + (delivered.isAfter(received)
                        ? ". The messages in between are lost"
                        : ". The messages in between were applied, and the sender has no record of them. Earlier ones"
                                + " that were pending here count as delivered, so check those too")
                + ". Restore both from one backup, or continue with `cluster effects --accept-gap`";
    }

    /** Asks a recipient for the last message that it received from this group, and records whether there is a gap. */
    void compare(String group, long deadlineNanos, Reply<?> reply, Runnable next) {
        if (!state.origin().hasBegun() || addresses.awaitsOperator(group)) {
            next.run();
            return;
        }
        addresses.bind(group, deadlineNanos, reply, () -> {
            MessageRecipientIdRecorder.Target target = addresses.targetOf(OutboxQueueId.ofGroup(group));
            if (target == null) {
                reply.failed(ReplyCallbackFactory.refused("group: the leader's host does not know \"" + group + "\""));
                return;
            }
            EffectId before = state.lastMessageUpTo(group, EffectId.NONE);
            new RetryingRequest<>(
                            target.route(),
                            EffectQueryTask.receiptFor(group, state.origin().identity()),
                            deadlineNanos,
                            ReplyCallbackFactory.<DeliveryReceipt>onDone(reply, receipt -> {
                                EffectId delivered = state.lastMessageUpTo(group, receipt.last());
                                // Messages are still delivered while the query is in flight, so an exact match cannot
                                // be required. "before" and "delivered" are this group's last delivered message before
                                // and after the query. There is a gap only if the recipient's last message is outside
                                // that range.
                                if (before.isAfter(receipt.last())
                                        || receipt.last().isAfter(delivered)) {
                                    note(group, target, receipt);
                                } else {
                                    found.remove(group);
                                }
                                next.run();
                            }))
                    .begin();
        });
    }

    void note(String group, MessageRecipientIdRecorder.Target target, DeliveryReceipt receipt) {
        found.put(
                group,
                new Found(
                        target.recipientCluster(),
                        new EffectLogEntry.CloseGap(group, state.lastMessageUpTo(group, receipt.last()), receipt)));
    }

    private boolean isOpen(Found gap) {
        String group = gap.ends.group();
        EffectId received = gap.ends.received().last();
        // An acknowledgement clears the acceptance and advances the position, so read the acceptance first.
        return !received.equals(gap.ends.delivered())
                && !state.acceptsGap(group)
                && state.lastMessageUpTo(group, received).equals(gap.ends.delivered())
                && addresses.isCurrent(group, gap.recipientCluster);
    }

    List<Gap> list() {
        String sender = state.origin().group();
        List<Gap> gaps = new ArrayList<>();
        found.forEach((group, gap) -> {
            if (!isOpen(gap)) {
                found.remove(group, gap);
                return;
            }
            EffectId received = gap.ends.received().last();
            gaps.add(new Gap(sender, group, gap.ends.delivered(), received, describe(gap.ends.delivered(), received)));
        });
        state.pendingAddresses().stream()
                .filter(this::isGone)
                .forEach(address -> gaps.add(new Gap(
                        sender,
                        address.name(),
                        state.lastMessageUpTo(address.name(), EffectId.NONE),
                        EffectId.NONE,
                        addresses.describeGap(address.name()))));
        return gaps;
    }

    private boolean isGone(OutboxQueueId address) {
        return address.kind() == OutboxQueueId.Kind.GROUP
                && addresses.awaitsOperator(address.name())
                && !state.acceptsGap(address.name());
    }

    /**
     * Resumes message delivery to {@code group}, although that group disagrees with this one about the last message
     * delivered. If this leader has not found such a disagreement yet, it first asks the group for its last message.
     */
    void accept(String group, long deadlineNanos, Reply<@Nullable Object> reply) {
        Runnable log = () -> logAcceptance(group, deadlineNanos, reply);
        if (has(group)) {
            log.run();
        } else {
            compare(group, deadlineNanos, ReplyCallbackFactory.of(none -> {}, failure -> log.run()), log);
        }
    }

    private boolean has(String group) {
        return list().stream().anyMatch(gap -> gap.recipient().equals(group));
    }

    private void logAcceptance(String group, long deadlineNanos, Reply<@Nullable Object> reply) {
        boolean exists = has(group);
        Found gap = found.get(group);
        if (!exists) {
            reply.failed(
                    ReplyCallbackFactory.refused(
                            "group: the leader has found no gap in its messages to that group; `cluster effects` lists the gaps"));
        } else if (gap != null && state.isRecording()) {
            proposals.propose(gap.ends, deadlineNanos, reply);
        } else if (state.positions().delivered().containsKey(group)) {
            proposals.propose(new EffectLogEntry.AcceptGap(group), deadlineNanos, reply);
        } else {
            reply.failed(ReplyCallbackFactory.refused(
                    "the sender knows of no message to \"" + group + "\". Accept this gap when a message is pending"));
        }
    }
}
