package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the new addresses of unresponsive members, by trying the addresses that were configured at startup. It runs
 * while the cluster has a leader. This is needed when all members have changed their addresses and one of them starts
 * late. That member may know none of the new addresses, and the others have already ended their
 * {@link PeerAddressRediscovery}.
 *
 * <p>The search ends once every configured address belongs to a known member, or all members respond.
 */
public final class MovedMemberAddressFinder {
    private static final int ELECTION_TIMEOUTS_PER_SEARCH = 3;

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final MemberAddressTracker contacts;
    private final LeaderRequestRouter route;
    private final World.Worker worker;
    private final MemberTiming timing;

    /**
     * The addresses given at startup that the log does not assign to any member. Accessed only by the worker thread.
     */
    private final List<String> unassigned;

    public MovedMemberAddressFinder(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            MemberAddressTracker contacts,
            LeaderRequestRouter route,
            World.Worker worker,
            MemberTiming timing,
            List<String> configuredAddresses) {
        this.node = node;
        this.replica = replica;
        this.contacts = contacts;
        this.route = route;
        this.worker = worker;
        this.timing = timing;
        this.unassigned = new ArrayList<>(configuredAddresses);
    }

    void searchLater() {
        worker.schedule(this::search, ELECTION_TIMEOUTS_PER_SEARCH * timing.electionNanos());
    }

    private void search() {
        if (node.leader() == RawNode.NONE || !node.hasReplayed()) {
            searchLater();
            return;
        }
        MemberTable table = replica.membership().table();
        table.members().values().forEach(member -> unassigned.remove(member.address()));
        if (unassigned.isEmpty()) {
            return;
        }
        // Search only for members that do not respond at the address in the log. If a member does respond there, a
        // second address for it is just an alias, or belongs to a copy of the member.
        Set<Long> silent = ConcurrentHashMap.newKeySet();
        List<CompletableFuture<?>> probes = new ArrayList<>();
        table.members().forEach((id, member) -> {
            if (id != node.id()) {
                probes.add(contacts.memberAt(member.address()).thenAccept(found -> {
                    if (!found.equals(id)) {
                        silent.add(id);
                    }
                }));
            }
        });
        var unused = CompletableFuture.allOf(probes.toArray(CompletableFuture[]::new))
                .thenRunAsync(() -> lookFor(silent, table), worker::execute);
    }

    private void lookFor(Set<Long> silent, MemberTable table) {
        if (silent.isEmpty()) {
            return;
        }
        for (String address : unassigned) {
            var unused = contacts.memberAt(address)
                    .thenAcceptAsync(
                            id -> {
                                MemberTable.Details member = table.member(id);
                                if (member != null
                                        && !contacts.isReachableElsewhere(id, address)
                                        && silent.remove(id)) {
                                    // Use the new address immediately, and then ask the leader to record it in the log.
                                    // Waiting for the log entry would not work, because the leader may need this very
                                    // member in order to commit the entry.
                                    contacts.learnFromMember(id, address);
                                    AnnounceAddressTask task =
                                            new AnnounceAddressTask(id, address, member.incarnation());
                                    new RetryingRequest<>(
                                                    route,
                                                    task,
                                                    timing.requestDeadlineNanos(),
                                                    ReplyCallbackFactory.ignored())
                                            .begin();
                                }
                            },
                            worker::execute);
        }
        searchLater();
    }
}
