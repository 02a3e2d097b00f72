package dev.coracle.internal.management.identity;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.management.identity.BootstrapProbeResult.InCluster;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * Asks the other members at startup whether this member was removed from the cluster while it was down. If so, the
 * member can rejoin during this start, instead of stopping and needing another restart.
 */
public final class RemovedMemberStartupCheck {
    /** What the other members have said. {@code REMOVED} is reliable, but {@code MEMBER} may be outdated. */
    public enum Answer {
        REMOVED,
        MEMBER,
        UNKNOWN
    }

    private RemovedMemberStartupCheck() {}

    /**
     * Asks the members at the given addresses whether this member was removed. The future completes once a member of its
     * own cluster says so, {@code denials} members have denied it, or all calls have ended.
     */
    public static CompletableFuture<Answer> ask(
            Caller caller, List<String> addresses, ClusterIdentityFile member, int denials) {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        AtomicInteger denied = new AtomicInteger();
        var unused = askAll(caller, addresses, member, (address, other) -> {
                    if (other.removed().contains(member.id())) {
                        answer.complete(Answer.REMOVED);
                    } else if (denied.incrementAndGet() >= denials) {
                        answer.complete(Answer.MEMBER);
                    }
                })
                .thenRun(() -> answer.complete(Answer.UNKNOWN));
        return answer;
    }

    /**
     * Returns the addresses of a removed member's peers that still belong to its cluster. Finds none if the setting
     * {@code join} has nothing in common with that cluster, because the operator then means another one.
     */
    public static CompletableFuture<Set<String>> remainingPeers(
            Caller caller, ClusterIdentityFile former, List<String> join) {
        Set<String> found = new ConcurrentSkipListSet<>();
        List<String> peers = former.otherAddresses();
        return askAll(caller, peers, former, (address, other) -> {
                    if (!Collections.disjoint(join, peers)
                            || !Collections.disjoint(join, other.configuration().addresses())) {
                        found.add(address);
                    }
                })
                .thenApply(done -> found);
    }

    /** Probes the addresses, and passes on each response from the given member's cluster. */
    private static CompletableFuture<?> askAll(
            Caller caller, List<String> addresses, ClusterIdentityFile member, BiConsumer<String, InCluster> action) {
        return CompletableFuture.allOf(addresses.stream()
                .map(address -> BootstrapProbeResult.ask(caller, address, false).thenAccept(result -> {
                    if (result instanceof InCluster other && other.clusterId() == member.clusterId()) {
                        action.accept(address, other);
                    }
                }))
                .toArray(CompletableFuture<?>[]::new));
    }
}
