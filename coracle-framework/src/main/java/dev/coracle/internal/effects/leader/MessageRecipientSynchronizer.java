package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.catalogue.CatalogueGroupRecord;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.effects.state.DeliveryReceipt;
import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.MessagePayload;
import dev.coracle.internal.effects.state.OutboxAddress;
import dev.coracle.internal.effects.state.RecipientNameBinding;
import dev.coracle.internal.request.LeaderRequestRouter;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a group's replicated record of its message recipients in sync with the catalogue. On the leader, it logs which
 * group each recipient name refers to, and returns the messages for deleted groups to their sender.
 *
 * <p>A sender that was restored from a backup does not return such messages automatically. The recipient may be
 * restored next from the same backup, with some of the messages already applied.
 */
public final class MessageRecipientSynchronizer {
    /** The maximum number of outdated recipient records that are corrected in one pass over the recipients. */
    private static final int MAX_CORRECTIONS = 64;

    /** The route to a recipient, and the cluster IDs of the sender and the recipient. */
    record Target(LeaderRequestRouter route, long senderCluster, long recipientCluster) {}

    private final EffectState state;
    private final MessageRecipientLookup recipients;
    private final EffectProposer proposals;
    private final EffectProcessingThread worker;
    private final long ownCluster;

    /**
     * The catalogue's count of deleted groups at the last check that found no outdated recipient record. Confined to
     * the worker, like {@link #sweeping}.
     */
    private long swept = -1;

    private boolean sweeping;

    public MessageRecipientSynchronizer(
            EffectState state,
            MessageRecipientLookup recipients,
            EffectProposer proposals,
            EffectProcessingThread worker,
            long ownCluster) {
        this.state = state;
        this.recipients = recipients;
        this.proposals = proposals;
        this.worker = worker;
        this.ownCluster = ownCluster;
    }

    /**
     * Returns the route to an outbox's recipient. Returns null if the recipient's record needs an {@link #update}
     * first, or if this group has been replaced or deleted.
     */
    @Nullable
    Target targetOf(OutboxAddress address) {
        String name = address.name();
        CatalogueState catalogue = recipients.catalogue();
        CatalogueGroupRecord first = catalogue.first(GroupNames.setOf(name));
        CatalogueGroupRecord row = catalogue.group(name);
        RecipientNameBinding binding =
                Objects.requireNonNullElse(state.bindingOf(GroupNames.setOf(name)), RecipientNameBinding.NONE);
        if (first == null
                || row == null
                || address.kind() != OutboxAddress.Kind.GROUP
                || !isCurrent(state.origin().group(), ownCluster, catalogue)) {
            return null;
        }
        boolean fits = binding.cluster() == recipients.clusterId()
                ? binding.equals(bindingTo(first))
                : !recipients.mayBeDeleted();
        LeaderRequestRouter route = fits ? recipients.routeTo(row) : null;
        return route == null ? null : new Target(route, ownCluster, row.clusterId());
    }

    /** Returns whether a name still refers to the group with the given cluster ID. */
    boolean isCurrent(String group, long cluster) {
        return isCurrent(group, cluster, recipients.catalogue());
    }

    private static boolean isCurrent(String group, long cluster, CatalogueState catalogue) {
        CatalogueGroupRecord row = catalogue.group(group);
        return row != null && row.clusterId() == cluster;
    }

    /** Returns whether a batch is addressed to this group, and its sender has been neither replaced nor deleted. */
    boolean accepts(InterGroupMessageBatch batch) {
        return batch.senderCluster() == 0
                || (batch.recipientCluster() == ownCluster && isCurrent(batch.senderName(), batch.senderCluster()));
    }

    /**
     * Runs {@code next} once this group has logged which group the given name currently refers to. This ensures that a
     * message that is returned to that group cannot reach a later group of the same name. Thread-safe.
     */
    void bind(String group, long deadlineNanos, Reply<?> reply, Runnable next) {
        String name = GroupNames.setOf(group);
        if (mayHaveMissedDeletion(name)) {
            recipients.catchUp(ReplyCallbacks.of(
                    current -> correct(name, deadlineNanos, reply, next),
                    failure -> reply.failed(ReplyCallbacks.refused(failure.text()))));
        } else {
            correct(name, deadlineNanos, reply, next);
        }
    }

    /**
     * Returns whether this host's catalogue may be so stale that it still lists a deleted group with this name. That
     * matters if an earlier leader has already returned the messages for that group, because the group may still be
     * running and could return them a second time.
     */
    private boolean mayHaveMissedDeletion(String name) {
        RecipientNameBinding binding = state.bindingOf(name);
        CatalogueGroupRecord first = recipients.catalogue().first(name);
        return state.mayHaveAbandoned()
                && recipients.isCreatedAtRunTime(name, "")
                && first != null
                && (binding == null || binding.group() > first.id());
    }

    private void correct(String name, long deadlineNanos, Reply<?> reply, Runnable next) {
        CatalogueState catalogue = recipients.catalogue();
        EffectLogEntry entry = recipients.mayBeDeleted() && catalogue.has(name) ? correction(name, catalogue) : null;
        if (entry == null) {
            next.run();
        } else if (awaitsRestore(name, catalogue) && !mayForget(name)) {
            reply.failed(ReplyCallbacks.refused(
                    "\"" + state.origin().group() + "\" still has messages for an earlier group named \"" + name
                            + "\"; have them returned with `cluster effects --accept-gaps`"));
        } else {
            proposals.propose(
                    entry,
                    deadlineNanos,
                    ReplyCallbacks.onDone(reply, applied -> correct(name, deadlineNanos, reply, next)));
        }
    }

    /** Returns whether this group was restored and the given recipient no longer exists. Thread-safe. */
    boolean awaitsRestore(String group) {
        return awaitsRestore(GroupNames.setOf(group), recipients.catalogue());
    }

    /**
     * Logs that the recipient of a message batch was created or deleted. Fails the reply if this group's record of that
     * recipient is already up to date.
     */
    void update(EffectState.Batch batch, Reply<DeliveryReceipt> reply) {
        String name = GroupNames.setOf(batch.address().name());
        CatalogueState known = recipients.catalogue();
        CatalogueGroupRecord first = known.first(name);
        if (batch.address().kind() == OutboxAddress.Kind.GROUP && !batch.acceptsGap() && awaitsRestore(name, known)) {
            reply.failed(ReplyCallbacks.refused(MessageGapTracker.RECIPIENT_GONE));
            return;
        } else if (batch.address().kind() == OutboxAddress.Kind.GROUP
                || !recipients.mayBeDeleted()
                || (first != null && !first.created() && !mayHaveMissedDeletion(name))) {
            propose(correction(name, known), reply);
            return;
        }
        // Catch up first, because this host may not know yet that the group was created or recreated.
        recipients.catchUp(ReplyCallbacks.of(
                current -> propose(
                        !current.has(name) && isGone(name, batch, current)
                                ? new EffectLogEntry.Abandon(name, RecipientNameBinding.NONE, batch.last())
                                : correction(name, current),
                        reply),
                failure -> {
                    if (mayHaveMissedDeletion(name)) {
                        reply.failed(failure);
                    } else {
                        propose(correction(name, recipients.catalogue()), reply);
                    }
                }));
    }

    private boolean isGone(String name, EffectState.Batch batch, CatalogueState current) {
        return current.deletions().declared().contains(name)
                || recipients.isCreatedAtRunTime(
                        name, MessagePayload.typeOf(batch.items().get(0).payload()));
    }

    private void propose(@Nullable EffectLogEntry entry, Reply<DeliveryReceipt> reply) {
        if (entry == null) {
            reply.failed(ReplyCallbacks.refused("the hosts have no such group; declare, create or restore it"));
        } else {
            proposals.propose(entry, ReplyCallbacks.onDone(reply, applied -> reply.done(DeliveryReceipt.NONE)));
        }
    }

    /**
     * Returns the entry that corrects a recipient's record, or null if the record is correct or this catalogue is too
     * old to tell.
     */
    private @Nullable EffectLogEntry correction(String name, CatalogueState catalogue) {
        RecipientNameBinding binding = state.bindingOf(name);
        CatalogueGroupRecord first = catalogue.first(name);
        if (binding != null && isOfEarlierHosts(binding, first, catalogue)) {
            return new EffectLogEntry.Bind(
                    name, 0, new RecipientNameBinding(~binding.cluster(), binding.group(), binding.senderCluster()));
        }
        if (binding != null && hasLostRecipient(name, binding, catalogue)) {
            return new EffectLogEntry.Abandon(name, binding, EffectId.NONE);
        }
        if (first == null) {
            return null;
        }
        int shards = catalogue.shards().getOrDefault(name, 0);
        if (recipients.mayBeDeleted()) {
            boolean isCurrent = binding != null
                    && binding.cluster() == recipients.clusterId()
                    && (binding.group() > first.id() || binding.equals(bindingTo(first)));
            return isCurrent ? null : new EffectLogEntry.Bind(name, shards, bindingTo(first));
        }
        return binding == null ? new EffectLogEntry.Resolve(name, shards) : null;
    }

    /**
     * Returns whether a recipient's binding was made in an earlier cluster of hosts that had the same cluster ID. This
     * can happen because hosts that are bootstrapped again from the same member list get the same cluster ID, but
     * number their groups anew. Such a binding is recognized by a group ID that is too high for the current catalogue.
     */
    private boolean isOfEarlierHosts(
            RecipientNameBinding binding, @Nullable CatalogueGroupRecord first, CatalogueState catalogue) {
        return binding.cluster() == recipients.clusterId()
                && binding.senderCluster() != ownCluster
                && (first == null ? binding.group() >= catalogue.nextGroup() : binding.group() > first.id());
    }

    private RecipientNameBinding bindingTo(CatalogueGroupRecord first) {
        return new RecipientNameBinding(recipients.clusterId(), first.id(), ownCluster);
    }

    /** Returns whether the binding may have been made before this group was restored or recovered. */
    private boolean isInherited(RecipientNameBinding binding, CatalogueState catalogue) {
        return binding.equals(RecipientNameBinding.NONE)
                ? isRestored(catalogue.group(state.origin().group()))
                : binding.senderCluster() != ownCluster;
    }

    private static boolean isRestored(@Nullable CatalogueGroupRecord row) {
        return row != null && row.isRestored();
    }

    /**
     * Returns whether the group that a recipient name was bound to has been deleted. If both the sender and the
     * recipient were restored, the restored recipient counts as the same group. They may come from the same backup, and
     * if they do not, the recipient detects a gap in the messages.
     */
    private boolean hasLostRecipient(String name, RecipientNameBinding binding, CatalogueState catalogue) {
        CatalogueGroupRecord first = catalogue.first(name);
        if (binding.equals(RecipientNameBinding.NONE)) {
            return first == null && catalogue.deletions().declared().contains(name);
        } else if (binding.cluster() != recipients.clusterId()) {
            return first == null;
        } else if (first == null) {
            return catalogue.nextGroup() > binding.group();
        }
        // A single restored shard may join a shard set that is newer than its binding. Its messages to its own set must
        // still be delivered.
        String own = state.origin().group();
        boolean isOwnSet = GroupNames.setOf(own).equals(name) && isCurrent(own, ownCluster, catalogue);
        return first.id() > binding.group() && !(isInherited(binding, catalogue) && (isRestored(first) || isOwnSet));
    }

    private boolean awaitsRestore(String name, CatalogueState catalogue) {
        RecipientNameBinding binding = state.bindingOf(name);
        return binding != null && isInherited(binding, catalogue) && hasLostRecipient(name, binding, catalogue);
    }

    /**
     * Returns whether this group has processed the given number of group deletions. That is the case if this host's
     * catalogue has at least that many, and this group has no outdated records of deleted recipients left. Thread-safe.
     */
    public boolean hasSwept(long deleted) {
        CatalogueState catalogue = recipients.catalogue();
        return catalogue.deleted() >= deleted
                && state.recipients().stream().noneMatch(name -> {
                    RecipientNameBinding binding = state.bindingOf(name);
                    return binding != null
                            && hasLostRecipient(name, binding, catalogue)
                            && !awaitsRestore(name, catalogue);
                });
    }

    /**
     * Removes the records of deleted recipients, including those without pending messages. Otherwise the first message
     * to a new group of the same name would be returned.
     */
    void sweep(Runnable again) {
        CatalogueState catalogue = recipients.catalogue();
        if (sweeping || swept == catalogue.deleted() || !recipients.mayBeDeleted()) {
            return;
        }
        List<EffectLogEntry> corrections = state.recipients().stream()
                .filter(name -> !awaitsRestore(name, catalogue) || mayForget(name))
                .flatMap(name -> Stream.ofNullable(correction(name, catalogue)))
                .limit(MAX_CORRECTIONS)
                .toList();
        if (corrections.isEmpty()) {
            swept = catalogue.deleted();
            return;
        }
        sweeping = true;
        Runnable end = () -> {
            sweeping = false;
            again.run();
        };
        corrections.stream().skip(1).forEach(entry -> proposals.propose(entry, ReplyCallbacks.ignored()));
        proposals.propose(
                corrections.get(0),
                worker.<@Nullable Object>reply(
                        applied -> end.run(),
                        failure -> worker.schedule(end, proposals.timing().tickNanos())));
    }

    /**
     * Returns whether the record of a recipient that no longer exists may be removed. A record that was made in another
     * cluster is kept, because the recipient may still be restored into this cluster.
     */
    private boolean mayForget(String name) {
        RecipientNameBinding binding = state.bindingOf(name);
        return binding != null
                && (binding.equals(RecipientNameBinding.NONE) || binding.cluster() == recipients.clusterId())
                && !state.hasPendingMessages(name);
    }
}
