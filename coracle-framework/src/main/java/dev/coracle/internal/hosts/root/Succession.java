package dev.coracle.internal.hosts.root;

import dev.coracle.World;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.membership.RemoveTask;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfState;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Removes the host that a joining host has replaced, once no group has a replica there. The join only demotes it to a
 * learner, so that one group that cannot change its members does not block the others from getting their new voter.
 * Runs on the root group's worker, on both the joiner and the leader that added it.
 */
final class Succession {
    private final long host;
    private final long replaced;
    private final Supplier<Membership> membership;
    private final Supplier<CatalogueState> catalogue;
    private final Route root;
    private final World.Worker worker;
    private final Timing timing;
    private final CompletableFuture<Done> done = new CompletableFuture<>();

    /**
     * Creates the remover for one joining host.
     *
     * @param replaced the ID of the replaced host, or 0 if {@code host} replaces none
     */
    Succession(
            long host,
            long replaced,
            Supplier<Membership> membership,
            Supplier<CatalogueState> catalogue,
            Route root,
            World.Worker worker,
            Timing timing) {
        this.host = host;
        this.replaced = replaced;
        this.membership = membership;
        this.catalogue = catalogue;
        this.root = root;
        this.worker = worker;
        this.timing = timing;
    }

    /** Returns a future that completes when there is no host left to remove. */
    CompletableFuture<Done> done() {
        return done;
    }

    /** Polls until the replaced host can be removed, and removes it. */
    void watch() {
        ConfState hosts = membership.get().configuration();
        // IDs are assigned in ascending order, so a host cannot have replaced one with a higher ID.
        if (replaced == 0
                || replaced >= host
                || (hosts.contains(host)
                        && (!hosts.contains(replaced) || hosts.voters().contains(replaced)))
                || membership.get().table().removed().contains(host)) {
            done.complete(Done.DONE);
        } else if (hosts.contains(host)
                && hosts.learners().contains(replaced)
                && catalogue.get().groupsOn(replaced).isEmpty()) {
            Reply<Done> again = Replies.of(removed -> watchLater(), failure -> watchLater());
            new Attempt<>(root, new RemoveTask(replaced), timing.requestDeadlineNanos(), again).begin();
        } else {
            watchLater();
        }
    }

    private void watchLater() {
        worker.schedule(this::watch, 2 * timing.tickNanos());
    }
}
