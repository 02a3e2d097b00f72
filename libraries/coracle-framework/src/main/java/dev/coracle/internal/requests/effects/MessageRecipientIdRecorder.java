package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.effects.CatalogueView.Group;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.internal.state.effects.RecipientNameBinding;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a group's replicated records of its message recipients in sync with the catalogue (the cluster's list of
 * groups). On the leader, this class records in the log which group each recipient name refers to. If a recipient has
 * been deleted, its pending messages are returned to the sending group as undeliverable.
 *
 * <p>If the sending group was restored from a backup, messages for a missing recipient are not returned automatically.
 * The recipient may soon be restored from the same backup, and may already have applied some of the messages. Nor are
 * they returned if the recipient's deletion is {@linkplain CatalogueView#isInDoubt in doubt}.
 */
public final class MessageRecipientIdRecorder {
    /** The maximum number of message recipients whose outdated group IDs are corrected in one pass. */
    private static final int MAX_CORRECTIONS = 64;

    /** The route to a recipient, and the cluster IDs of the sender and the recipient. */
    record Target(LeaderRequestRouter route, long senderCluster, long recipientCluster) {}

    private final EffectState state;
    private final MessageRecipientLookup recipients;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;
    private final long ownCluster;

    /**
     * The cluster's total number of group deletions, as of the last time that {@code sweep} found no outdated recipient
     * records. This field and {@link #sweeping} are used only on the worker thread.
     */
    private long swept = -1;

    private boolean sweeping;

    public MessageRecipientIdRecorder(
            EffectState state,
            MessageRecipientLookup recipients,
            EffectEntryProposer proposals,
            EffectThread worker,
            long ownCluster) {
        this.state = state;
        this.recipients = recipients;
        this.proposals = proposals;
        this.worker = worker;
        this.ownCluster = ownCluster;
    }

    /**
     * Returns the route to the recipient at the given address. Returns null if the group ID that this group has
     * recorded for the recipient is outdated; call {@link #update} in that case. Also returns null if this group itself
     * has been replaced or deleted.
     */
    @Nullable
    Target targetOf(OutboxQueueId address) {
        String name = address.name();
        CatalogueView catalogue = recipients.catalogue();
        Group first = catalogue.first(GroupNames.setOf(name));
        Group group = catalogue.group(name);
        RecipientNameBinding binding =
                Objects.requireNonNullElse(state.bindingOf(GroupNames.setOf(name)), RecipientNameBinding.NONE);
        if (first == null
                || group == null
                || address.kind() != OutboxQueueId.Kind.GROUP
                || !isCurrent(state.origin().group(), ownCluster, catalogue)) {
            return null;
        }
        boolean fits = binding.cluster() == recipients.clusterId() && binding.equals(bindingTo(first));
        LeaderRequestRouter route = fits ? recipients.routeTo(group) : null;
        return route == null ? null : new Target(route, ownCluster, group.clusterId());
    }

    /** Returns whether a name still refers to the group with the given cluster ID. */
    boolean isCurrent(String group, long cluster) {
        return isCurrent(group, cluster, recipients.catalogue());
    }

    static boolean isCurrent(String group, long cluster, CatalogueView catalogue) {
        Group metadata = catalogue.group(group);
        return metadata != null && metadata.clusterId() == cluster;
    }

    /**
     * Returns whether this group may accept a batch of messages. The batch must carry this group's cluster ID as its
     * recipient, and its sender must not have been replaced or deleted.
     */
    boolean accepts(InterGroupMessageBatch batch) {
        return batch.senderCluster() == 0
                || (batch.recipientCluster() == ownCluster && isCurrent(batch.senderName(), batch.senderCluster()));
    }

    /**
     * Records in this group's log the ID of the group that currently has the given name, and then runs {@code next}. If
     * a message from that group is later returned as undeliverable, the ID keeps it from reaching a newer group with
     * the same name. Thread-safe.
     */
    void bind(String group, long deadlineNanos, Reply<?> reply, Runnable next) {
        String name = GroupNames.setOf(group);
        if (mayHaveMissedDeletion(name)) {
            recipients.catchUp(ReplyCallbackFactory.of(
                    current -> correct(name, deadlineNanos, reply, next),
                    failure -> reply.failed(ReplyCallbackFactory.refused(failure.text()))));
        } else {
            correct(name, deadlineNanos, reply, next);
        }
    }

    /**
     * Returns whether this host may have missed the deletion of the named group. In that case, an earlier leader of
     * this group may already have bounced the messages to it as undeliverable. If the deleted group is still running,
     * it could bounce the same messages a second time.
     */
    private boolean mayHaveMissedDeletion(String name) {
        RecipientNameBinding binding = state.bindingOf(name);
        Group first = recipients.catalogue().first(name);
        return state.mayHaveAbandoned()
                && recipients.isCreatedAtRunTime(name, "")
                && first != null
                && (binding == null || binding.group() > first.id());
    }

    private void correct(String name, long deadlineNanos, Reply<?> reply, Runnable next) {
        CatalogueView catalogue = recipients.catalogue();
        EffectLogEntry entry = catalogue.has(name) ? correction(name, catalogue) : null;
        if (entry == null) {
            next.run();
        } else if (awaitsOperator(name, catalogue) && !mayForget(name)) {
            reply.failed(ReplyCallbackFactory.refused(
                    "\"" + state.origin().group() + "\" still has messages for an earlier group named \"" + name
                            + "\"; have them returned with `cluster effects --accept-gaps`"));
        } else {
            proposals.propose(
                    entry,
                    deadlineNanos,
                    ReplyCallbackFactory.onDone(reply, applied -> correct(name, deadlineNanos, reply, next)));
        }
    }

    /**
     * Returns whether this group must keep its messages for a recipient that no longer exists, because the recipient may
     * have applied them. Thread-safe.
     */
    boolean awaitsOperator(String group) {
        return awaitsOperator(GroupNames.setOf(group), recipients.catalogue());
    }

    /** Returns the description of the gap to a recipient for which this group {@linkplain #awaitsOperator waits}. */
    String describeGap(String group) {
        RecipientNameBinding binding = state.bindingOf(GroupNames.setOf(group));
        return binding != null && isInherited(binding, recipients.catalogue())
                ? MessageGapTracker.RECIPIENT_GONE
                : MessageGapTracker.DELETED_IN_DOUBT;
    }

    /**
     * Returns whether the operator has accepted the gap to each shard that has pending messages, as all are returned
     * together.
     */
    private boolean acceptsAllGaps(String name) {
        return state.pendingAddresses().stream()
                .filter(address -> address.kind() == OutboxQueueId.Kind.GROUP
                        && GroupNames.setOf(address.name()).equals(name))
                .allMatch(address -> state.acceptsGap(address.name()));
    }

    /**
     * Proposes a log entry that updates the group ID recorded for the recipient of a batch of messages. This is needed
     * after the recipient was created or deleted. Fails {@code reply} if the ID is already up to date.
     */
    void update(EffectState.Batch batch, Reply<DeliveryReceipt> reply) {
        String name = GroupNames.setOf(batch.address().name());
        CatalogueView known = recipients.catalogue();
        Group first = known.first(name);
        if (batch.address().kind() == OutboxQueueId.Kind.GROUP
                && awaitsOperator(name, known)
                && !acceptsAllGaps(name)) {
            reply.failed(ReplyCallbackFactory.refused(describeGap(name)));
            return;
        } else if (batch.address().kind() == OutboxQueueId.Kind.GROUP
                || !recipients.mayBeDeleted()
                || (first != null && !first.created() && !mayHaveMissedDeletion(name))) {
            propose(correction(name, known), reply);
            return;
        }
        // Bring this host's catalogue up to date first, because it may not show yet that the recipient was created or
        // recreated.
        recipients.catchUp(ReplyCallbackFactory.of(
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

    private boolean isGone(String name, EffectState.Batch batch, CatalogueView current) {
        return current.isDeletedDeclaration(name)
                || recipients.isCreatedAtRunTime(
                        name, MessagePayload.typeOf(batch.items().get(0).payload()));
    }

    private void propose(@Nullable EffectLogEntry entry, Reply<DeliveryReceipt> reply) {
        if (entry == null) {
            reply.failed(ReplyCallbackFactory.refused("the hosts have no such group; declare, create or restore it"));
        } else {
            proposals.propose(entry, ReplyCallbackFactory.onDone(reply, applied -> reply.done(DeliveryReceipt.NONE)));
        }
    }

    /**
     * Returns the log entry that updates this group's record of a recipient to match the cluster's catalogue of groups.
     * Returns null if the record is already correct, or if the given catalogue is too stale to decide.
     */
    private @Nullable EffectLogEntry correction(String name, CatalogueView catalogue) {
        RecipientNameBinding binding = state.bindingOf(name);
        Group first = catalogue.first(name);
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
        int shards = catalogue.shardCount(name);
        boolean isCurrent = binding != null
                && binding.cluster() == recipients.clusterId()
                && (binding.group() > first.id() || binding.equals(bindingTo(first)));
        return isCurrent ? null : new EffectLogEntry.Bind(name, shards, bindingTo(first));
    }

    /**
     * Returns whether a binding, which maps a recipient's name to a group ID, was made in an earlier cluster with the
     * same cluster ID. That happens when hosts are bootstrapped again from the same member list. The new cluster
     * assigns group IDs from the beginning, so an old binding is recognized by a group ID that is too high for the
     * current catalogue.
     */
    private boolean isOfEarlierHosts(RecipientNameBinding binding, @Nullable Group first, CatalogueView catalogue) {
        return binding.cluster() == recipients.clusterId()
                && binding.senderCluster() != ownCluster
                && (first == null ? binding.group() >= catalogue.nextGroup() : binding.group() > first.id());
    }

    private RecipientNameBinding bindingTo(Group first) {
        return new RecipientNameBinding(recipients.clusterId(), first.id(), ownCluster);
    }

    /**
     * Returns whether a binding, which maps a recipient's name to a group ID, may date from before this group was
     * restored or recovered.
     */
    private boolean isInherited(RecipientNameBinding binding, CatalogueView catalogue) {
        return binding.equals(RecipientNameBinding.NONE)
                ? isRestored(catalogue.group(state.origin().group()))
                : binding.senderCluster() != ownCluster;
    }

    private static boolean isRestored(@Nullable Group group) {
        return group != null && group.isRestored();
    }

    /**
     * Returns whether the recipient that {@code binding} refers to has been deleted. If both this group and the
     * recipient were restored from backups, the restored recipient counts as the original one, because the two may come
     * from the same backup. If they do not, the recipient detects a gap in the messages.
     */
    private boolean hasLostRecipient(String name, RecipientNameBinding binding, CatalogueView catalogue) {
        Group first = catalogue.first(name);
        if (binding.equals(RecipientNameBinding.NONE)) {
            return first == null && catalogue.isDeletedDeclaration(name);
        } else if (binding.cluster() != recipients.clusterId()) {
            return first == null;
        } else if (first == null) {
            return catalogue.nextGroup() > binding.group();
        }
        // This group may be a shard whose shard set was recreated after the shard's backup was taken. The restored
        // shard then still has the old set's group ID on record. Do not treat the set as deleted, because messages
        // between its shards must still be delivered.
        String own = state.origin().group();
        boolean isOwnSet = GroupNames.setOf(own).equals(name) && isCurrent(own, ownCluster, catalogue);
        return first.id() > binding.group() && !(isInherited(binding, catalogue) && (isRestored(first) || isOwnSet));
    }

    private boolean awaitsOperator(String name, CatalogueView catalogue) {
        RecipientNameBinding binding = state.bindingOf(name);
        return binding != null
                && (isInherited(binding, catalogue) || catalogue.isInDoubt(binding.group()))
                && hasLostRecipient(name, binding, catalogue);
    }

    /**
     * Returns whether this group has cleaned up after the cluster's first {@code deleted} group deletions. This host
     * must know of those deletions, and this group must no longer have the deleted groups on record as message
     * recipients. Thread-safe.
     */
    public boolean hasSwept(long deleted) {
        CatalogueView catalogue = recipients.catalogue();
        return catalogue.deleted() >= deleted
                && state.recipients().stream().noneMatch(name -> {
                    RecipientNameBinding binding = state.bindingOf(name);
                    return binding != null
                            && hasLostRecipient(name, binding, catalogue)
                            && !awaitsOperator(name, catalogue);
                });
    }

    /**
     * Removes this group's records of deleted recipients, even if no messages are pending for them. If a record stayed
     * and a new group took the same name, the first message to the new group would be returned as undeliverable.
     */
    void sweep(Runnable again) {
        CatalogueView catalogue = recipients.catalogue();
        if (sweeping || swept == catalogue.deleted() || !recipients.mayBeDeleted()) {
            return;
        }
        List<EffectLogEntry> corrections = state.recipients().stream()
                .filter(name -> !awaitsOperator(name, catalogue) || mayForget(name))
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
        corrections.stream().skip(1).forEach(entry -> proposals.propose(entry, ReplyCallbackFactory.ignored()));
        proposals.propose(
                corrections.get(0),
                worker.<@Nullable Object>reply(
                        applied -> end.run(),
                        failure -> worker.schedule(end, proposals.timing().tickNanos())));
    }

    /**
     * Returns whether this group may remove the ID that it recorded for a recipient that no longer exists. The ID is
     * kept while messages to the recipient are pending. It is also kept if it was recorded in another cluster, because
     * the recipient may still be restored into this cluster.
     */
    private boolean mayForget(String name) {
        RecipientNameBinding binding = state.bindingOf(name);
        return binding != null
                && (binding.equals(RecipientNameBinding.NONE) || binding.cluster() == recipients.clusterId())
                && !state.hasPendingMessages(name);
    }
}
