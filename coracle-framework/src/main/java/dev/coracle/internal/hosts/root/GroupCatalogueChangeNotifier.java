package dev.coracle.internal.hosts.root;

import dev.coracle.World;
import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.catalogue.GroupCatalogue;
import dev.coracle.internal.catalogue.GroupCatalogueState;
import dev.coracle.node.Clock;
import dev.coracle.node.RaftNode;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Delivers the catalogue states that a host may safely act on.
 *
 * <p>No delivered state is older than one that was delivered before, even across restarts. With an older state, the
 * host could delete a replica that it must keep, or restart a deleted replica with an empty log. To ensure this, it is
 * enough to wait for the root group's log replay at startup, because that group applies an entry only after its commit
 * index is durable.
 */
final class GroupCatalogueChangeNotifier {
    private final GroupCatalogue catalogue;
    private final World.Worker worker;
    private final Consumer<GroupCatalogueState> listener;
    private final AtomicBoolean due = new AtomicBoolean();

    GroupCatalogueChangeNotifier(
            GroupCatalogue catalogue, World.Worker worker, Consumer<GroupCatalogueState> listener) {
        this.catalogue = catalogue;
        this.worker = worker;
        this.listener = listener;
    }

    void start(RaftNode root, Clock clock) {
        // Ignore failures: with no deadline, the read fails only if the node stops, which is reported separately.
        root.readAt(
                root.view().commit(),
                clock.nanoTime() + Long.MAX_VALUE / 2,
                ReplyCallbackFactory.onDone(ReplyCallbackFactory.ignored(), index -> {
                    catalogue.addListener(this::changed);
                    changed();
                }));
    }

    private void changed() {
        if (due.compareAndSet(false, true)) {
            worker.execute(() -> {
                due.set(false);
                listener.accept(catalogue.state());
            });
        }
    }
}
