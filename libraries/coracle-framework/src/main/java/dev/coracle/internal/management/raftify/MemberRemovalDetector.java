package dev.coracle.internal.management.raftify;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.membership.MemberRemovalHandler;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Detects that this member was removed from a raftify (Rust) cluster although the removal never reached its log. A
 * raftify leader stops replicating to a member as soon as it applies the removal. The raftify nodes then ignore that
 * member, which would campaign forever. Therefore, a member that has had no leader for a while asks the other voters
 * for their member lists. It stops if a majority of the voters, or all other voters, do not list it.
 *
 * <p>A restarted raftify node may also fail to list a valid member, because it does not persist addresses. Stopping
 * does no further harm in that case, because raftify sends no messages to members that it does not list.
 */
public final class MemberRemovalDetector {
    /**
     * The number of election timeouts without a leader after which this member asks the voters whether it has been
     * removed.
     */
    private static final int MAX_LEADERLESS_CHECKS = 10;

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final MemberAddressTracker contacts;
    private final MemberRemovalHandler removal;
    private final World.Worker worker;
    private final Caller caller;
    private final long electionNanos;

    /** The number of consecutive checks that found no leader. Accessed only by the worker thread. */
    private int leaderlessChecks;

    public MemberRemovalDetector(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            MemberAddressTracker contacts,
            MemberRemovalHandler removal,
            World.Worker worker,
            Caller caller,
            long electionNanos) {
        this.node = node;
        this.replica = replica;
        this.contacts = contacts;
        this.removal = removal;
        this.worker = worker;
        this.caller = caller;
        this.electionNanos = electionNanos;
    }

    /** Checks for a leader once per election timeout, until the node stops. */
    void watch() {
        if (node.hasStopped()) {
            return;
        }
        leaderlessChecks = node.leader() == RawNode.NONE ? leaderlessChecks + 1 : 0;
        if (leaderlessChecks > MAX_LEADERLESS_CHECKS) {
            leaderlessChecks = 0;
            queryVoters();
        }
        worker.schedule(this::watch, electionNanos);
    }

    private void queryVoters() {
        Membership membership = replica.membership();
        ConfState configuration = membership.configuration();
        if (!configuration.contains(node.id())) {
            return; // This member is still joining, or already knows of its removal.
        }
        SortedMap<Long, String> voters = MemberIds.byId();
        for (long voter : configuration.voters()) {
            String address = contacts.addressOf(voter);
            if (voter != node.id() && address != null) {
                voters.put(voter, address);
            }
        }
        long others = configuration.voters().stream()
                .filter(voter -> voter != node.id())
                .count();
        long required = Math.min(configuration.voters().size() / 2 + 1, others);
        List<CompletableFuture<Boolean>> responses = new ArrayList<>();
        voters.values().forEach(address -> responses.add(omitsThisMember(address, voters)));
        var unused = CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    long omitting =
                            responses.stream().filter(CompletableFuture::join).count();
                    if (required > 0 && omitting >= required && node.leader() == RawNode.NONE) {
                        removal.stopAsUnknown("it has had no leader for a while, and " + omitting + " of the " + others
                                + " other voters do not know it. If it is still a member, and they are raftify nodes"
                                + " that were restarted without it in their peer list, add it with SetPeers"
                                + " and restart it");
                    }
                });
    }

    /**
     * Checks whether the member list of the node at an address omits this member. The future completes with false if
     * the node does not respond.
     */
    private CompletableFuture<Boolean> omitsThisMember(String address, SortedMap<Long, String> voters) {
        try {
            return caller.raftService(address)
                    .getPeers(TIMEOUT)
                    .thenApply(response -> {
                        String json = response.peersJson();
                        // Ignore a member list that contains none of this cluster's voters. It comes from a different
                        // cluster, whose node has taken over the address.
                        boolean sameCluster = voters.keySet().stream().anyMatch(voter -> lists(json, voter));
                        return sameCluster && !lists(json, node.id());
                    })
                    .exceptionally(error -> false);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(false);
        }
    }

    /**
     * Returns whether raftify's JSON member list has the given ID as a key. The method searches for the ID in quotes,
     * followed by a colon and an opening brace. This text cannot occur inside a JSON string, where quotes would be
     * escaped.
     */
    private static boolean lists(String json, long id) {
        return json.contains("\"" + Long.toUnsignedString(id) + "\":{");
    }
}
