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
 * Removes the host that a joiner has replaced, once no group has a replica there. The join has only made it a learner, so that a
 * group that cannot change its members keeps no other group from getting its new voter. Runs on the root group's worker,
 * on the joiner and on the leader that has added it.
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

    /** @param replaced 0 if the joiner {@code host} replaces none */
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

    /** Completes when nothing is left to remove. */
    CompletableFuture<Done> done() {
        return done;
    }

    /** Looks until the replaced host is gone. */
    void watch() {
        ConfState hosts = membership.get().configuration();
        // Ids ascend, so a host has replaced none that came after it.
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
