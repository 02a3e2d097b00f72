package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.node.Clock;
import dev.coracle.node.RaftNode;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Notifies a listener of each new state of the catalogue of groups.
 *
 * <p>The listener never receives an older state than before, even across restarts. Acting on an older state, the host
 * could delete a replica that it must keep, or restart a deleted replica with an empty log. Notifications therefore
 * begin only after the root group has replayed its log at startup. The replay restores every state delivered earlier,
 * because that group applies an entry only after its commit index is durable.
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
