package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfState;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Removes the host that a joining host has replaced, once no group has a replica on it. The join itself only demotes
 * the old host to a learner. This way, one group that cannot change its members does not keep the other groups from
 * adding the new host. Runs on the root group's worker thread, both on the joining host and on the leader that added
 * it.
 */
final class ReplacedHostRemover {
    private final long host;
    private final long replaced;
    private final Supplier<Membership> membership;
    private final Supplier<GroupCatalogueState> catalogue;
    private final LeaderRequestRouter root;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final CompletableFuture<VoidResult> done = new CompletableFuture<>();

    /**
     * Creates the remover for one joining host.
     *
     * @param replaced the ID of the replaced host, or 0 if {@code host} replaces none
     */
    ReplacedHostRemover(
            long host,
            long replaced,
            Supplier<Membership> membership,
            Supplier<GroupCatalogueState> catalogue,
            LeaderRequestRouter root,
            World.Worker worker,
            MemberTiming timing) {
        this.host = host;
        this.replaced = replaced;
        this.membership = membership;
        this.catalogue = catalogue;
        this.root = root;
        this.worker = worker;
        this.timing = timing;
    }

    /** Returns a future that completes when there is no host left to remove. */
    CompletableFuture<VoidResult> done() {
        return done;
    }

    /** Polls until the replaced host can be removed, and removes it. */
    void watch() {
        ConfState hosts = membership.get().configuration();
        // Host IDs are assigned in ascending order, so the replaced host must have a lower ID than its replacement.
        if (replaced == 0
                || replaced >= host
                || (hosts.contains(host)
                        && (!hosts.contains(replaced) || hosts.voters().contains(replaced)))
                || membership.get().table().removed().contains(host)) {
            done.complete(VoidResult.DONE);
        } else if (hosts.contains(host)
                && hosts.learners().contains(replaced)
                && catalogue.get().groupsOn(replaced).isEmpty()) {
            Reply<VoidResult> again = ReplyCallbackFactory.of(removed -> watchLater(), failure -> watchLater());
            new RetryingRequest<>(root, new RemoveMemberTask(replaced), timing.requestDeadlineNanos(), again).begin();
        } else {
            watchLater();
        }
    }

    private void watchLater() {
        worker.schedule(this::watch, 2 * timing.tickNanos());
    }
}
