package dev.coracle.scenarios.run;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.scenarios.store.MemoryPressureOperations;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.store.internal.model.HeapFootprint;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * Gives the members of a store small JVM heaps, and checks that the stored data never outgrows those heaps
 * ({@link Invariant#STATE_FITS_HEAPS}). A leader derives a <em>size limit</em> for the stored data from the smallest
 * heap that it knows of.
 *
 * <p>While faults are injected, a leader may not have heard of every member's heap. So this class compares the size of
 * the data with the size limit that the leaders actually used. After the faults, the leader must use the size limit of
 * the cluster's smallest heap.
 *
 * <p>The check pauses during a change of leader, because the store may then exceed its size limit by any amount. A new
 * leader overlooks two kinds of pending writes: the previous leader's last log entries, and the commands that the new
 * leader's own process proposed before the election.
 */
final class SmallHeapScenario {
    private static final int MIN_HEAP_BYTES = 256 << 10;

    /**
     * Stands for "no limit on the size of the stored data", as when a leader knows no member's heap size. The value is
     * far above any real size, but small enough that adding to it does not overflow.
     */
    private static final long UNLIMITED = Long.MAX_VALUE / 2;

    /** The most bytes that one command can add to the data in the store. */
    private static final long LARGEST_WRITE_BYTES = HeapFootprint.ofEntry(
                    16, MemoryPressureOperations.MAX_VALUE_BYTES, false)
            .on(heapOf(MIN_HEAP_BYTES));

    private final StoreCluster stores;
    private final SingleGroupCluster<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SplittableRandom random;
    private final BiConsumer<Integer, Runnable> writeNothing;
    private final Map<SimulatedMachine, Heap> heaps = new HashMap<>();

    /** The estimated heap memory that the store's keys, values and leases take after the latest applied command. */
    private long usedBytes;

    /**
     * The size that the stored data must not exceed in this test. Leaders may use different size limits over time. This
     * is the highest limit under which a leader may have accepted a command that is still pending.
     */
    private long limitBytes;

    /**
     * The highest limit on the size of the stored data that any leader has used since the latest attempt to lower
     * {@code limitBytes} began.
     */
    private long recentLimitBytes;

    /**
     * A counter that detects outdated attempts to lower {@code limitBytes}. Each new attempt and each election
     * increments it. An attempt is ignored if the counter changes before the attempt completes.
     */
    private int writes;

    private int elections;
    private Duration lastElection = Duration.ZERO;

    /**
     * Whether the leader was elected so recently that it may overlook pending writes from before its election. The size
     * of the stored data is not checked while this is true.
     */
    private boolean newLeader;

    /**
     * Makes the members of {@code stores} start with small heaps, and begins to track the store size limit that each
     * leader derives from those heaps.
     *
     * @param writeNothing sends an empty write through the member on the given host, and runs the given callback if the
     *     write succeeds
     */
    SmallHeapScenario(StoreCluster stores, SplittableRandom random, BiConsumer<Integer, Runnable> writeNothing) {
        this.stores = stores;
        this.random = random;
        this.writeNothing = writeNothing;
        cluster = stores.cluster();
        processes = cluster.processes();
        stores.setHeaps(this::nextHeap);
        watchLeaders();
        lowerLimit();
    }

    /**
     * Chooses the heap size for a member that is starting on {@code host}. A restarted member keeps its previous heap
     * size, except that one restart in four increases the size.
     */
    private Heap nextHeap(SimulatedMachine host) {
        Heap before = heaps.get(host);
        if (before == null || random.nextInt(4) == 0) {
            heaps.put(
                    host, heapOf((before == null ? MIN_HEAP_BYTES : before.maxBytes()) + (random.nextLong(256) << 10)));
        }
        return heaps.getOrDefault(host, Heap.UNKNOWN);
    }

    private static Heap heapOf(long bytes) {
        return new Heap(bytes, true, 0);
    }

    // ---- checks during the whole run

    private void watchLeaders() {
        noteLimits();
        processes.after(SimulationTimeouts.TICK, this::watchLeaders);
    }

    private void noteLimits() {
        if (cluster.elections() != elections) {
            elections = cluster.elections();
            lastElection = processes.time();
            newLeader = elections > 1;
            writes++;
        }
        if (newLeader) {
            recentLimitBytes = UNLIMITED;
        }
        for (int host = 0; host < processes.hosts(); host++) {
            Raft<?, ?, ?> member = cluster.member(host);
            if (member != null && member.isLeader()) {
                recentLimitBytes = Math.max(recentLimitBytes, limitKnownTo(host));
            }
        }
        limitBytes = Math.max(limitBytes, recentLimitBytes);
    }

    private long limitKnownTo(int host) {
        long limit = stores.machine(host).capacity().heapLimitBytes();
        return limit == 0 ? UNLIMITED : limit;
    }

    /**
     * Periodically lowers {@code limitBytes}, against which this class checks the size of the stored data, to the
     * current leader's size limit. Commands that were accepted under a higher limit may still be pending. This method
     * therefore first sends an empty write, and waits for it to succeed. The limit never drops below the size of the
     * data already stored.
     */
    private void lowerLimit() {
        int leader = cluster.leader();
        noteLimits();
        // After an election, wait until all commands proposed before it have finished or timed out. Add a margin to the
        // request timeout, because a member's clock may run slow.
        Duration earliest =
                lastElection.plus(SimulationTimeouts.REQUEST_TIMEOUT).plus(CommonSimulationSteps.STEP);
        if (leader >= 0
                && cluster.member(leader) != null
                && (!newLeader || processes.time().compareTo(earliest) > 0)
                && limitBytes > Math.max(limitKnownTo(leader), usedBytes)) {
            int write = ++writes;
            recentLimitBytes = 0;
            noteLimits();
            writeNothing.accept(leader, () -> {
                noteLimits();
                if (write == writes) {
                    newLeader = false;
                    limitBytes = Math.max(recentLimitBytes, Math.min(limitBytes, usedBytes));
                }
            });
        }
        processes.after(CommonSimulationSteps.STEP, this::lowerLimit);
    }

    /**
     * Checks that {@code command} has not made the stored data grow too far beyond its size limit. Called once per
     * command, by whichever member applies the command first.
     */
    void onApplied(Request command, StoreState state) {
        long before = usedBytes;
        usedBytes = state.live().on(heapOf(MIN_HEAP_BYTES));
        noteLimits();
        if (command instanceof Request.Begin) {
            // A cluster that was restored from a backup begins with the backup's data. The original cluster may have
            // had larger heaps, so that data may exceed the current size limit without being a violation.
            limitBytes = Math.max(limitBytes, usedBytes);
        }
        // Compute by how many bytes the data may legitimately exceed the size limit. The limit is 7/32 of the heap.
        // Pending writes have a budget of 2/32 of the heap, or 2/7 of the limit. Divide that by 3, because each write
        // is charged three times its size. There are two such budgets: one for ordinary writes, and one for writes that
        // acquire locks. Locks may also use an extra 1/128 of the heap, or 1/28 of the limit. Finally, allow for one
        // more write.
        long slack = 2 * (limitBytes / 7 * 2 / 3) + limitBytes / 28 + LARGEST_WRITE_BYTES;
        // Check the size only once the leader accepts new writes. Until then, a cluster that was recovered from a
        // stopped member may be replaying commands that were accepted under a different limit.
        boolean takesWrites =
                cluster.leader() >= 0 && stores.machine(cluster.leader()).isReady();
        if (takesWrites && usedBytes > before && usedBytes > limitBytes + slack) {
            processes.violated(
                    Invariant.STATE_FITS_HEAPS,
                    "the state has grown to " + usedBytes + " bytes, and the smallest heap that the leader knew allows "
                            + limitBytes + ", and " + slack + " more for writes under way");
        }
    }

    // ---- checks after the faults

    /**
     * Writes to the store of a healthy cluster until it is full. Then empties the store, and checks that it accepts new
     * data again.
     */
    void fillAndEmpty(SimulatedOperator operator) {
        // Call expectedLimit() anew for each check, because a joining member may change the smallest heap size.
        CommonSimulationSteps.require(
                Invariant.STATE_FITS_HEAPS,
                processes.runUntil(
                        () -> cluster.leader() >= 0
                                && limitKnownTo(cluster.leader()) == expectedLimit(operator)
                                && limitBytes <= Math.max(expectedLimit(operator), usedBytes),
                        SimulationTimeouts.RECOVERY_LIMIT),
                "the leader does not learn that the smallest heap allows " + expectedLimit(operator) + " bytes");

        List<Member> members = operator.members();
        SimProcess process = processes.bootClient();
        Store store = StoreAccess.inWorld(
                        Store.builder().requestTimeout(SimulationTimeouts.RECOVERY_LIMIT), process.world())
                .connect(client ->
                        client.addresses(members.stream().map(Member::address).toList()));
        store.setLimits(StoreLimits.DEFAULTS);
        // Write until the store reports that it is full. If a faulty store accepts writes for ever, the size check in
        // onApplied reports a violation, which ends this loop.
        int round = 0;
        while (succeeds(putMany(store, round))) {
            round++;
        }
        CommonSimulationSteps.require(
                Invariant.STATE_FITS_HEAPS,
                succeeds(store.keys().delete(Op.delete(MemoryPressureOperations.SPAN))),
                "a full store refuses a deletion");
        CommonSimulationSteps.require(
                Invariant.STATE_FITS_HEAPS,
                succeeds(store.keys()
                        .put(MemoryPressureOperations.put("again", MemoryPressureOperations.MAX_VALUE_BYTES))),
                "growth is still refused after the large values were deleted");
        process.host().kill();
    }

    /** Returns how many bytes of keys, values and leases the member with the smallest heap can hold. */
    private long expectedLimit(SimulatedOperator operator) {
        long smallest = operator.members().stream()
                .map(member -> processes.host(operator.hostOf(member.address())))
                .mapToLong(host -> heaps.getOrDefault(host, Heap.UNKNOWN).maxBytes())
                .min()
                .orElse(0);
        // With such small heaps, the store may use a quarter of the heap. Subtract the 1/32 of the heap that is
        // reserved for the store's change history.
        return smallest / 4 - smallest / 32;
    }

    /**
     * Sends eight large writes at once. Together they need more memory than a nearly full store has left, which forces
     * the leader to delay some of the writes.
     */
    private static CompletableFuture<?> putMany(Store store, int round) {
        return CompletableFuture.allOf(IntStream.range(0, 8)
                .mapToObj(i -> store.keys()
                        .put(MemoryPressureOperations.put(round + "-" + i, MemoryPressureOperations.MAX_VALUE_BYTES)))
                .toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Waits for a write. Returns true if the write succeeded, and false if the store refused it for being full. Any
     * other failure is reported as a violation.
     */
    private boolean succeeds(CompletableFuture<?> write) {
        CompletableFuture<Optional<Throwable>> outcome =
                write.handle((result, failure) -> Optional.ofNullable(failure));
        processes.runUntilDone(outcome, SimulationTimeouts.RECOVERY_LIMIT.multipliedBy(2));
        CommonSimulationSteps.require(
                Invariant.EVERY_REQUEST_ENDS, outcome.isDone(), "a write after the faults does not end");
        Throwable failure = outcome.join()
                .map(thrown -> thrown instanceof CompletionException ? thrown.getCause() : thrown)
                .orElse(null);
        CommonSimulationSteps.require(
                Invariant.STATE_FITS_HEAPS,
                failure == null || (failure instanceof StoreException e && e.kind() == StoreException.Kind.FULL),
                "a write after the faults fails: " + failure);
        return failure == null;
    }
}
