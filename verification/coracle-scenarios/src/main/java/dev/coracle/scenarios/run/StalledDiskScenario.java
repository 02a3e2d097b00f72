package dev.coracle.scenarios.run;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.run.StoreTestClientManager.User;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.world.SimulatedMachine;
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
 * Permanently hangs or fills a follower's disk, and checks that the follower's process can still use the store
 * ({@link Invariant#STALLED_MEMBER_BLOCKS_NOBODY}). The process keeps renewing its lease throughout. It must still
 * acquire a lock that it is waiting for, receive watch events, and notice when one of its locks is forcibly released.
 */
final class StalledDiskScenario {
    private static final Duration TTL = Duration.ofSeconds(2);

    /**
     * The time limit for the store calls in this test. It gives a process time to notice that the member it runs is
     * lagging, and then to check whether it still holds its locks.
     */
    private static final Duration LIMIT = TTL.multipliedBy(2);

    private final StoreCluster stores;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final SplittableRandom random;
    private final StoreTestClientManager users;
    private final boolean hasSmallHeaps;

    StalledDiskScenario(
            StoreCluster stores, SimulatedOperator operator, boolean hasSmallHeaps, SplittableRandom random) {
        this.hasSmallHeaps = hasSmallHeaps;
        this.stores = stores;
        this.operator = operator;
        this.random = random;
        processes = stores.cluster().processes();
        users = new StoreTestClientManager(stores, operator, TTL, Invariant.STALLED_MEMBER_BLOCKS_NOBODY);
    }

    /**
     * Runs the scenario. Does nothing unless the cluster can spare a follower and {@code allowed} contains a fault that
     * stalls a disk.
     */
    void run(Set<Fault> allowed) {
        List<Fault> faults = Stream.of(Fault.HANGING_DISK, Fault.FULL_DISK)
                .filter(allowed::contains)
                .toList();
        OptionalInt follower = StoreTestClientManager.follower(stores, operator);
        if (faults.isEmpty() || follower.isEmpty()) {
            return;
        }
        User stalled = users.onMember(follower.getAsInt());
        User healthy = users.connected();
        List<Hold> held = new ArrayList<>();
        users.start(healthy, "prepares", store -> {
            store.setLimits(StoreLimits.DEFAULTS);
            held.add(store.lock("handed over").acquire());
        });
        users.await(Invariant.RECOVERY, "prepares", SimulationTimeouts.RECOVERY_LIMIT);
        users.start(stalled, "prepares", store -> held.add(store.lock("freed").acquire()));
        users.await(Invariant.RECOVERY, "prepares", SimulationTimeouts.RECOVERY_LIMIT);
        waitAt(stalled, held.get(1));
        processes.run(Duration.ofNanos(random.nextLong(TTL.toNanos() / 2)));

        stall(processes.host(follower.getAsInt()), faults.get(random.nextInt(faults.size())));
        World.Threads threads = healthy.process().world().threads();
        users.start(healthy, "writes", store -> {
            // Write enough to overflow the follower's current log segment. Until the follower needs a new segment, a
            // full disk does not stall it.
            threads.await(store.keys().put(Op.put("filler", "x".repeat(40_000))));
            threads.await(store.locks().free("freed", held.get(1).token()));
            threads.await(store.keys().put(Op.put("watched", "")));
            held.get(0).close();
        });
        users.await(Invariant.MAJORITY_SERVES, "writes", SimulationTimeouts.RECOVERY_LIMIT);
        users.await(Invariant.STALLED_MEMBER_BLOCKS_NOBODY, "", LIMIT);
    }

    private void waitAt(User stalled, Hold freed) {
        World.Threads threads = stalled.process().world().threads();
        users.start(
                stalled,
                "waits for its turn",
                store -> store.lock("handed over").acquire());
        users.start(stalled, "waits for its loss", store -> threads.await(freed.lost()));
        users.start(stalled, "waits for an event", store -> {
            CompletableFuture<Boolean> heard = new CompletableFuture<>();
            Watch watch = store.keys().watch(Span.of("watched"), freed.token(), events -> heard.complete(true));
            // With small heaps, the leader may already have compacted the events that the member has missed. In that
            // case, accept a watch that fails with COMPACTED in place of the event.
            var unused = watch.ended().whenComplete((ended, failure) -> {
                if (hasSmallHeaps
                        && failure != null
                        && StoreExceptionFactory.is(StoreException.Kind.COMPACTED, failure)) {
                    heard.complete(true);
                }
            });
            threads.await(heard);
        });
    }

    private void stall(SimulatedMachine host, Fault fault) {
        processes.note(host.address() + ": " + fault + " for good");
        if (fault == Fault.HANGING_DISK) {
            host.hangDisk(FaultScheduler.UNTIL_REPAIRED.toNanos());
        } else {
            host.disk().setCapacity(host.disk().usedBytes());
        }
    }
}
