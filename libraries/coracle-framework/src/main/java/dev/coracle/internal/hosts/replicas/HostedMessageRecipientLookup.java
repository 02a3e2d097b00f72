package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.CancelDeletes;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.requests.effects.CatalogueView;
import dev.coracle.internal.requests.effects.MessageRecipientLookup;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.node.Reply;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Resolves a host's groups as the recipients of each other's messages. Thread-safe. */
final class HostedMessageRecipientLookup implements MessageRecipientLookup {
    private final Function<GroupMetadata, @Nullable LeaderRequestRouter> routes;
    private final LongSupplier clusterId;
    private final GroupTypeRegistry types;
    private final GroupCatalogueUpdater updater;

    /** The latest version of the cluster's group metadata to which this host has adjusted its replicas. */
    private volatile GroupCatalogueState catalogue = GroupCatalogueState.EMPTY;

    HostedMessageRecipientLookup(
            Function<GroupMetadata, @Nullable LeaderRequestRouter> routes,
            LongSupplier clusterId,
            GroupTypeRegistry types,
            GroupCatalogueUpdater updater) {
        this.routes = routes;
        this.clusterId = clusterId;
        this.types = types;
        this.updater = updater;
    }

    void follow(GroupCatalogueState state) {
        catalogue = state;
    }

    @Override
    public long clusterId() {
        return clusterId.getAsLong();
    }

    @Override
    public GroupCatalogueState catalogue() {
        return catalogue;
    }

    @Override
    public void catchUp(Reply<CatalogueView> reply) {
        updater.catchUp(
                updater.timing().nanoTime() + updater.timing().electionNanos(),
                ReplyCallbackFactory.onDone(reply, reply::done));
    }

    @Override
    public void cancelDeletes(long deadlineNanos, Reply<CatalogueView> reply) {
        updater.change(
                deadlineNanos,
                (state, answers) -> new CancelDeletes(state.deletions().epoch() + 1),
                ReplyCallbackFactory.onDone(reply, reply::done));
    }

    @Override
    public boolean mayBeDeleted() {
        return true;
    }

    @Override
    public boolean isCreatedAtRunTime(String group, String type) {
        return !types.plans().containsKey(group) && (type.isEmpty() || types.isRegistered(type));
    }

    @Override
    public @Nullable LeaderRequestRouter routeTo(CatalogueView.Group group) {
        return routes.apply((GroupMetadata) group);
    }
}
