package dev.coracle.internal.requests.effects;

import dev.coracle.CommandRefusedException;
import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.internal.state.effects.PendingEffect;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Validates messages from other groups, and appends them to the receiving group's log. Runs on that group's leader.
 * Thread-safe.
 *
 * <p>A group that has reached its memory limit still accepts messages from a sender whose memory is at least as full.
 * So even if full groups send to each other in a cycle, one of them can always make progress. Memory stays bounded,
 * because messages then move only from fuller groups to emptier ones, and full groups refuse clients' commands.
 */
public final class InterGroupMessageReceiver<C> {
    private final MemberConfiguration<C, ?, ?> settings;
    private final EffectState state;
    private final EffectEnablementPolicy beginPolicy;
    private final MessageRecipientIdRecorder addresses;
    private final MessageAckFetcher receipts;
    private final GroupDeletionFence deletionFence;
    private final EffectMemoryLimits limits;
    private final ProposalThrottle throttle;
    private final EffectStatusReporter report;
    private final EffectEntryProposer proposals;

    public InterGroupMessageReceiver(
            MemberConfiguration<C, ?, ?> settings,
            EffectState state,
            EffectEnablementPolicy beginPolicy,
            MessageRecipientIdRecorder addresses,
            MessageAckFetcher receipts,
            GroupDeletionFence deletionFence,
            EffectMemoryLimits limits,
            ProposalThrottle throttle,
            EffectStatusReporter report,
            EffectEntryProposer proposals) {
        this.settings = settings;
        this.state = state;
        this.beginPolicy = beginPolicy;
        this.addresses = addresses;
        this.receipts = receipts;
        this.deletionFence = deletionFence;
        this.limits = limits;
        this.throttle = throttle;
        this.report = report;
        this.proposals = proposals;
    }

    /**
     * Validates a batch of incoming messages with the application's codec and command check, and proposes a log entry
     * for each message.
     */
    void take(InterGroupMessageBatch delivery, long deadlineNanos, Reply<DeliveryReceipt> reply) {
        // Look up the sender's last message that this group has applied. Acknowledging that message is safe even if
        // this leader is new and has not caught up, because an applied entry is always committed.
        DeliveryReceipt known = state.receiptFor(delivery.sender());
        EffectMemoryLimits.Part full = fullFor(delivery, true);
        Failure refusal = refusalOf(delivery);
        if (settings.group.isEmpty()) {
            reply.failed(ReplyCallbackFactory.refused("only the groups of a RaftHost accept messages"));
        } else if (beginPolicy.hasIdentity()
                && addresses.accepts(delivery)
                && !delivery.messages().get(0).id().isAfter(known.last())) {
            reply.done(known);
        } else if (refusal != null) {
            reply.failed(refusal);
        } else if (full != null && needsRoom(delivery.messages().get(0))) {
            reply.failed(report.overloaded(full));
        } else {
            try {
                checkAndPropose(delivery, deadlineNanos, reply);
            } catch (MalformedException e) {
                reply.failed(ReplyCallbackFactory.refused("a message cannot be read: " + e.getMessage()));
            }
        }
    }

    private @Nullable Failure refusalOf(InterGroupMessageBatch delivery) {
        if (!addresses.accepts(delivery)) {
            return ReplyCallbackFactory.refused(
                    "one of the two groups has been replaced or deleted, or the recipient's host does not know the sender yet");
        }
        return deletionFence.isComplete() ? GroupDeletionFence.REFUSAL : null;
    }

    private boolean needsRoom(PendingEffect item) {
        try {
            MessagePayload message = MessagePayload.decode(item.payload());
            return message.isReturn() || check(message).room();
        } catch (MalformedException | CommandRefusedException | IllegalArgumentException e) {
            // An invalid message needs memory too, because this group stores it until it has been returned to the
            // sender.
            return true;
        }
    }

    private EffectMemoryLimits.@Nullable Part fullFor(InterGroupMessageBatch delivery, boolean needsRoom) {
        EffectMemoryLimits.Part full = limits.full(needsRoom);
        return full != null
                        && limits.fill() > delivery.fill()
                        && !delivery.senderName().equals(settings.group)
                ? full
                : null;
    }

    private void checkAndPropose(InterGroupMessageBatch delivery, long deadlineNanos, Reply<DeliveryReceipt> reply)
            throws MalformedException {
        List<EffectLogEntry.Receive> entries = new ArrayList<>();
        Set<EffectId> addingNothing = new HashSet<>();
        CompatibilityVersion needed = CompatibilityVersion.NONE;
        EffectId predecessor = delivery.predecessor();
        for (PendingEffect item : delivery.messages()) {
            MessagePayload message = MessagePayload.decode(item.payload());
            String refusal = "";
            try {
                CommandAppendPreconditions needs =
                        message.isReturn() ? CommandAppendPreconditions.USUAL : check(message);
                needed = needed.max(needs.version());
                if (!needs.room()) {
                    addingNothing.add(item.id());
                }
            } catch (CommandRefusedException | IllegalArgumentException e) {
                refusal = MessagePayload.shortened(String.valueOf(e.getMessage()));
                refusal = refusal.isEmpty() ? "no reason is given" : refusal;
            }
            entries.add(new EffectLogEntry.Receive(
                    delivery.mark(),
                    delivery.sender(),
                    delivery.senderName(),
                    predecessor,
                    item.id(),
                    refusal,
                    item.payload()));
            predecessor = item.id();
        }
        Runnable accept = () -> {
            long term = proposals.node().term();
            receipts.await(
                    delivery,
                    deadlineNanos,
                    reply,
                    endNanos -> propose(delivery, entries, addingNothing, term, endNanos, reply));
        };
        beginPolicy.beforeMessages(
                needed, deadlineNanos, reply, () -> deletionFence.beforeMessages(deadlineNanos, reply, accept));
    }

    /**
     * Proposes a log entry for each message of a batch.
     *
     * @param term the term in which the batch was checked against the messages already received. That check is not
     *     valid in a later term, because another leader may have logged more messages.
     */
    private void propose(
            InterGroupMessageBatch delivery,
            List<EffectLogEntry.Receive> entries,
            Set<EffectId> addingNothing,
            long term,
            long deadlineNanos,
            Reply<DeliveryReceipt> reply) {
        Collector collector = new Collector(entries.size(), reply);
        entries.forEach(entry -> throttle.submit(deadlineNanos, collector, turn -> {
            // Once one message has failed, fail the rest too, because messages must be applied in order and without
            // gaps.
            Failure failure = collector.failure != null ? collector.failure : refusalOf(delivery);
            EffectMemoryLimits.Part full =
                    failure == null ? fullFor(delivery, !addingNothing.contains(entry.id())) : null;
            if (failure != null) {
                turn.failed(failure);
            } else if (deletionFence.mayBeDeleted()) {
                turn.failed(GroupDeletionFence.REFUSAL);
            } else if (proposals.node().term() != term) {
                turn.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "the leader has changed"));
            } else if (full != null) {
                turn.failed(report.overloaded(full));
            } else {
                proposals.propose(entry, deadlineNanos, turn);
            }
        }));
    }

    private CommandAppendPreconditions check(MessagePayload message) {
        if (!message.type().equals(settings.type)) {
            throw new CommandRefusedException("type: \"" + message.type() + "\" is not the type of \"" + settings.group
                    + "\", which is \"" + settings.type + "\"");
        }
        if (message.keyHash() < 0 && !GroupNames.setOf(settings.group).equals(settings.group)) {
            throw new CommandRefusedException("recipient: \"" + GroupNames.setOf(settings.group)
                    + "\" is a set of shards; choose one with of(key)");
        }
        if (message.body().length > settings.maxEntryBytes) {
            throw new CommandRefusedException("command: " + message.body().length + " bytes, must not exceed "
                    + settings.name("maxEntryBytes") + " " + settings.maxEntryBytes);
        }
        return ApplicationCodeInvoker.check(message.body(), settings.commands, settings::checkCommand);
    }

    /**
     * Collects the results of the log entries of one message batch. When all have completed, it replies with the
     * receipt of the last applied message, or with a failure if none was applied.
     */
    private static final class Collector implements Reply<@Nullable Object> {
        private final Reply<DeliveryReceipt> reply;
        private final AtomicInteger open;
        private volatile @Nullable DeliveryReceipt receipt;
        private volatile @Nullable Failure failure;

        Collector(int entries, Reply<DeliveryReceipt> reply) {
            this.reply = reply;
            open = new AtomicInteger(entries);
        }

        @Override
        public void done(@Nullable Object result) {
            receipt = (DeliveryReceipt) result;
            countDown();
        }

        @Override
        public void failed(Failure cause) {
            failure = cause;
            countDown();
        }

        private void countDown() {
            if (open.decrementAndGet() == 0) {
                DeliveryReceipt last = receipt;
                if (last != null) {
                    reply.done(last);
                } else {
                    reply.failed(Objects.requireNonNull(failure));
                }
            }
        }
    }
}
