package dev.coracle.testkit.internal.run;

import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.model.Footprint;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.store.FillOperations;
import dev.coracle.testkit.internal.world.Host;
import dev.coracle.testkit.internal.world.Processes;
import dev.coracle.testkit.internal.world.SimProcess;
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
 * Gives the members of a store small heaps, and checks {@link Invariant#STATE_FITS_HEAPS}.
 *
 * <p>During the faults a leader may not have heard of every heap, so the state is compared with the limit that the
 * leaders knew. Afterwards, that limit must be the one of the smallest heap.
 *
 * <p>The store sets no bound for the writes that are under way while the leader changes: a new leader does not count its
 * predecessor's last entries, nor commands that its own process had proposed before. The check pauses for those.
 */
final class SmallHeaps {
    private static final int MIN_HEAP_BYTES = 256 << 10;

    /** The limit of a leader that knows no heap. It is far above any state, and does not overflow in sums. */
    private static final long UNLIMITED = Long.MAX_VALUE / 2;

    /** The most that one command adds to the state. */
    private static final long LARGEST_WRITE_BYTES =
            Footprint.ofEntry(16, FillOperations.MAX_VALUE_BYTES, false).on(heapOf(MIN_HEAP_BYTES));

    private final StoreCluster stores;
    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final SplittableRandom random;
    private final BiConsumer<Integer, Runnable> writeNothing;
    private final Map<Host, Heap> heaps = new HashMap<>();

    /** The estimated size of the newest state's keys, values and leases. */
    private long usedBytes;

    /** The highest limit under which a command may have been accepted that is not applied yet. */
    private long limitBytes;

    /** The highest limit of a leader since {@link #lowerLimit} has last sent its write. */
    private long recentLimitBytes;

    /** The number of the only write that may lower the limit. An election skips one. */
    private int writes;

    private int elections;
    private Duration lastElection = Duration.ZERO;

    /** Whether the leader may still lack entries of its predecessor, or have commands from before its election. */
    private boolean newLeader;

    /** @param writeNothing sends a write that changes nothing through a host's member, and runs a callback on success */
    SmallHeaps(StoreCluster stores, SplittableRandom random, BiConsumer<Integer, Runnable> writeNothing) {
        this.stores = stores;
        this.random = random;
        this.writeNothing = writeNothing;
        cluster = stores.cluster();
        processes = cluster.processes();
        stores.setHeaps(this::nextHeap);
        watchLeaders();
        lowerLimit();
    }

    /** Returns the heap for a member that starts on a host. One restart in four gets a larger heap. */
    private Heap nextHeap(Host host) {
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
        processes.after(Timing.TICK, this::watchLeaders);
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
     * Follows a leader that has learned of a smaller heap, or is no longer new. Once a later write has succeeded, all
     * commands that passed under the higher limit are applied or lost. What they have added may stay and be overwritten.
     */
    private void lowerLimit() {
        int leader = cluster.leader();
        noteLimits();
        // Commands from before the election end within their timeout, by a clock that may be slow.
        Duration earliest = lastElection.plus(Timing.REQUEST_TIMEOUT).plus(RunSteps.STEP);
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
        processes.after(RunSteps.STEP, this::lowerLimit);
    }

    /** Checks the state after a command, when the first member has applied it. */
    void onApplied(Request command, State state) {
        long before = usedBytes;
        usedBytes = state.live().on(heapOf(MIN_HEAP_BYTES));
        noteLimits();
        if (command instanceof Request.Begin) {
            // A restored cluster begins with a state that other heaps have allowed.
            limitBytes = Math.max(limitBytes, usedBytes);
        }
        // Just below the limit, writes under way have 2/32 of the heap, which is 2/7 of the limit. Each counts three
        // times its size, and the last one that is accepted does not count.
        long slack = limitBytes / 7 * 2 / 3 + LARGEST_WRITE_BYTES;
        if (usedBytes > before && usedBytes > limitBytes + slack) {
            processes.violated(
                    Invariant.STATE_FITS_HEAPS,
                    "the state has grown to " + usedBytes + " bytes, and the smallest heap that the leader knew allows "
                            + limitBytes + ", and " + slack + " more for writes under way");
        }
    }

    // ---- checks after the faults

    /** Fills the store of a healthy cluster until it refuses growth, then empties it and requires that it grows again. */
    void fillAndEmpty(Operator operator) {
        List<Member> members = operator.members();
        long smallest = members.stream()
                .map(member -> processes.host(operator.hostOf(member.address())))
                .mapToLong(host -> heaps.getOrDefault(host, Heap.UNKNOWN).maxBytes())
                .min()
                .orElseThrow();
        // In a heap this small, the state gets a quarter, of which 1/32 of the heap is left to the history.
        long expected = smallest / 4 - smallest / 32;
        RunSteps.require(
                Invariant.STATE_FITS_HEAPS,
                processes.runUntil(
                        () -> limitBytes <= Math.max(expected, usedBytes)
                                && cluster.leader() >= 0
                                && limitKnownTo(cluster.leader()) == expected,
                        Timing.RECOVERY_LIMIT),
                "the leader does not learn that the smallest heap, of " + smallest + " bytes, allows " + expected);

        SimProcess process = processes.bootClient();
        Store store = Store.builder()
                .requestTimeout(Timing.RECOVERY_LIMIT)
                .world(process.world())
                .connect(client ->
                        client.addresses(members.stream().map(Member::address).toList()));
        store.setLimits(StoreLimits.DEFAULTS);
        // If growth is never refused, onApplied ends this loop.
        int round = 0;
        while (succeeds(putMany(store, round))) {
            round++;
        }
        RunSteps.require(
                Invariant.STATE_FITS_HEAPS,
                succeeds(store.keys().delete(Op.delete(FillOperations.SPAN))),
                "a full store refuses a deletion");
        RunSteps.require(
                Invariant.STATE_FITS_HEAPS,
                succeeds(store.keys().put(FillOperations.put("again", FillOperations.MAX_VALUE_BYTES))),
                "growth is still refused after the large values were deleted");
        process.host().kill();
    }

    /** Sends more at once than a nearly full heap has room for, so that the leader must hold some of it back. */
    private static CompletableFuture<?> putMany(Store store, int round) {
        return CompletableFuture.allOf(IntStream.range(0, 8)
                .mapToObj(i -> store.keys().put(FillOperations.put(round + "-" + i, FillOperations.MAX_VALUE_BYTES)))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Waits for a write, and returns false if it is refused because the store is full. It must not fail otherwise. */
    private boolean succeeds(CompletableFuture<?> write) {
        CompletableFuture<Optional<Throwable>> outcome =
                write.handle((result, failure) -> Optional.ofNullable(failure));
        processes.runUntilDone(outcome, Timing.RECOVERY_LIMIT.multipliedBy(2));
        RunSteps.require(Invariant.EVERY_REQUEST_ENDS, outcome.isDone(), "a write after the faults does not end");
        Throwable failure = outcome.join()
                .map(thrown -> thrown instanceof CompletionException ? thrown.getCause() : thrown)
                .orElse(null);
        RunSteps.require(
                Invariant.STATE_FITS_HEAPS,
                failure == null || (failure instanceof StoreException e && e.kind() == StoreException.Kind.FULL),
                "a write after the faults fails: " + failure);
        return failure == null;
    }
}
