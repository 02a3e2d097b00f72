package dev.coracle.scenarios.run;

import dev.coracle.scenarios.run.StoreTestClientManager.User;
import dev.coracle.store.Hold;
import dev.coracle.store.StoreLimits;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Permanently pauses, isolates or kills the leader of a healthy cluster, and checks that the store's distributed locks
 * soon work again ({@link Invariant#LOCKS_FOLLOW_THE_LEADER}). Lease TTLs and request timeouts are long in this test,
 * so that a client cannot pass just by timing out and retrying.
 */
final class LockFailoverScenario {
    /**
     * The extra time that lock operations get to finish after a failover, counted from when ordinary writes succeed
     * again. It is enough for one failed attempt by a client, and for a few commits.
     */
    private static final Duration SLACK = Duration.ofSeconds(3);

    private static final List<Duration> TTLS =
            List.of(Duration.ofSeconds(10), Duration.ofMinutes(5), Duration.ofDays(1));

    private final StoreCluster stores;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final SplittableRandom random;
    private final Duration ttl;
    private final StoreTestClientManager users;

    LockFailoverScenario(StoreCluster stores, SimulatedOperator operator, SplittableRandom random) {
        this.stores = stores;
        this.operator = operator;
        this.random = random;
        processes = stores.cluster().processes();
        ttl = TTLS.get(random.nextInt(TTLS.size()));
        users = new StoreTestClientManager(stores, operator, ttl, Invariant.LOCKS_FOLLOW_THE_LEADER);
    }

    /**
     * Pauses, isolates or kills the leader, and checks that the store's locks soon work again. Does nothing if
     * {@code allowed} contains none of these faults. Also does nothing if the cluster has no leader, is in joint
     * consensus, or has fewer than three voters.
     */
    void run(Set<Fault> allowed) {
        List<Fault> faults = Stream.of(Fault.PAUSE, Fault.ISOLATE, Fault.KILL)
                .filter(allowed::contains)
                .toList();
        OptionalInt spare = StoreTestClientManager.follower(stores, operator);
        if (faults.isEmpty() || spare.isEmpty()) {
            return;
        }
        int leader = stores.cluster().leader();
        int follower = spare.getAsInt();
        List<User> holders = List.of(users.onMember(follower), users.connected());
        List<User> newcomers = List.of(users.onMember(follower), users.connected());
        List<User> all = Stream.concat(holders.stream(), newcomers.stream()).toList();
        CompletableFuture<Boolean> failed = new CompletableFuture<>();
        prepare(all, holders, failed);

        takeAway(leader, faults.get(random.nextInt(faults.size())));
        processes.run(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS)));
        failed.complete(true);
        newcomers.forEach(user -> users.start(
                user,
                "takes a free lock",
                store -> store.lock("first " + user.name()).acquire()));
        all.forEach(user ->
                users.start(user, "writes", store -> store.counter("failover").add(1)));

        users.await(Invariant.MAJORITY_SERVES, "writes", SimulationTimeouts.RECOVERY_LIMIT);
        users.await(Invariant.LOCKS_FOLLOW_THE_LEADER, "", SLACK);
    }

    /**
     * Sets up the clients before the leader is disabled. First, each client sends a request, so that it knows the
     * leader. Then each of the two {@code holders} takes a lock of its own, and waits for the other holder's lock.
     */
    private void prepare(List<User> all, List<User> holders, CompletableFuture<Boolean> failed) {
        all.forEach(user -> users.start(user, "prepares", store -> store.setLimits(StoreLimits.DEFAULTS)));
        users.await(Invariant.RECOVERY, "prepares", SimulationTimeouts.RECOVERY_LIMIT);
        for (int i = 0; i < 2; i++) {
            User holder = holders.get(i);
            String name = "handed over " + i;
            List<Hold> held = new ArrayList<>();
            users.start(holder, "prepares", store -> held.add(store.lock(name).acquire()));
            users.await(Invariant.RECOVERY, "prepares", SimulationTimeouts.RECOVERY_LIMIT);
            users.start(
                    holders.get(1 - i),
                    "waits for a lock",
                    store -> store.lock(name).acquire());
            users.start(holder, "releases a lock", store -> {
                holder.process().world().threads().await(failed);
                held.get(0).close();
            });
        }
        processes.run(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS)));
    }

    private void takeAway(int leader, Fault fault) {
        processes.note("host " + leader + ": " + fault + " for good, beside leases of " + ttl);
        switch (fault) {
            case PAUSE -> processes.pause(leader, SimulationTimeouts.RECOVERY_LIMIT.multipliedBy(2));
            case ISOLATE -> processes.isolate(leader);
            default -> processes.kill(leader);
        }
    }
}
