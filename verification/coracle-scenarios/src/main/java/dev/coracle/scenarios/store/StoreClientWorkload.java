package dev.coracle.scenarios.store;

import com.google.protobuf.ByteString;
import dev.coracle.RaftException;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Simulates the application threads that use a store. Each simulated process runs two such threads. Each thread
 * alternates between sleeping and performing a random operation on the store.
 */
public final class StoreClientWorkload {
    /**
     * The settings that all application threads of one run share.
     *
     * @param ttl the TTL of the store lease through which each process holds its locks
     * @param breaksLeases whether the run deliberately makes leases unsafe: clocks jump, and clients delete each
     *     other's lock keys
     * @param smallHeaps whether the members report a small heap size, and the application threads try to fill the store
     *     up to its memory limit
     */
    public record Rules(Duration ttl, Duration requestTimeout, boolean breaksLeases, boolean smallHeaps) {
        /**
         * Converts a duration on a member's clock to the shortest simulated time that the duration can take. The result
         * is less than {@code time}, because a member's clock may run up to 10% fast.
         */
        static long shortestNanos(Duration time) {
            return time.toNanos() / 11 * 10;
        }
    }

    private static final int THREADS = 2;
    private static final Duration LONGEST_REST = Duration.ofMillis(150);

    /** The errors with which the store may reject a valid request in this simulation. Any other is a violation. */
    private static final Set<StoreException.Kind> REFUSALS =
            Set.of(StoreException.Kind.COMPACTED, StoreException.Kind.LEASE_NOT_FOUND, StoreException.Kind.FULL);

    private final SimulatedClientContext context;
    private final SplittableRandom random;
    private final Rules rules;
    private final StoreRevisionLog journal = new StoreRevisionLog();
    private final MutualExclusionChecker holds;
    private final MapOperations maps;
    private final KeyOperations keys;
    private final WatchOperations watches;
    private final MemoryPressureOperations fills;
    private final List<SimulatedClientThread.Operation> operations;
    private final List<StoreIncarnation> generations = new ArrayList<>(List.of(new StoreIncarnation(0)));
    private final List<SimulatedClientProcess> processes = new ArrayList<>();

    private boolean active;

    /**
     * Creates a workload that has no application threads yet. The threads will run in the simulated processes that are
     * later passed to {@link #add}.
     */
    public StoreClientWorkload(SimulatedClientContext context, SplittableRandom random, Rules rules) {
        this.context = context;
        this.random = random;
        this.rules = rules;
        holds = new MutualExclusionChecker(context, !rules.breaksLeases);
        maps = new MapOperations(context);
        keys = new KeyOperations(context, rules);
        watches = new WatchOperations(context);
        fills = new MemoryPressureOperations(context);
        List<SimulatedClientThread.Operation> filling = rules.smallHeaps ? fills.all() : List.of();
        LockOperations locks = new LockOperations(context, holds, rules, () -> !active);
        SharedLockOperations sharing = new SharedLockOperations(context, holds, rules);
        LockAdminOperations directory = new LockAdminOperations(context, rules);
        operations = Stream.of(
                        locks.all(), sharing.all(), maps.all(), keys.all(), watches.all(), directory.all(), filling)
                .flatMap(List::stream)
                .toList();
    }

    private StoreIncarnation generation() {
        return generations.get(generations.size() - 1);
    }

    // ---- the application threads

    /**
     * Adds a process that has opened its store. Its threads start at once, or at the next {@link #resume} if the
     * workload is stopped.
     */
    public void add(SimulatedClientProcess process) {
        processes.add(process);
        if (active) {
            startThreads(process);
        }
    }

    /**
     * Starts or restarts the workload. Application threads start in every live process that was added so far, and in
     * every process that is added later.
     */
    public void resume() {
        active = true;
        processes.removeIf(SimulatedClientProcess::hasEnded);
        processes.forEach(this::startThreads);
    }

    /** Stops the workload: each application thread ends after its current operation. */
    public void finish() {
        active = false;
    }

    private void startThreads(SimulatedClientProcess process) {
        for (int i = 0; i < THREADS; i++) {
            start(process, (user, own) -> {
                while (active) {
                    user.rest(LONGEST_REST, own);
                    SplittableRandom stepRandom = own.split();
                    if (active && hasBegun() && context.admitsOperation()) {
                        attempt(operations.get(stepRandom.nextInt(operations.size())), userOf(process), stepRandom);
                    }
                }
            });
        }
    }

    private void start(SimulatedClientProcess process, SimulatedClientThread.Operation operation) {
        SplittableRandom own = random.split();
        process.start(() -> attempt(operation, userOf(process), own));
    }

    private SimulatedClientThread userOf(SimulatedClientProcess process) {
        return new SimulatedClientThread(process, journal, generation(), rules.requestTimeout);
    }

    private void attempt(
            SimulatedClientThread.Operation operation, SimulatedClientThread user, SplittableRandom stepRandom) {
        try {
            operation.run(user, stepRandom);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        } catch (InterruptedException e) {
            context.violated(
                    Invariant.STORE_CONTRACT, "a thread of " + user + " is interrupted outside of a leader's task");
        } catch (RaftException e) {
            context.note(user + " is told " + e.kind() + ", " + e.certainty() + ": " + e.getMessage());
        } catch (StoreException e) {
            // FUTURE_REVISION is acceptable if the cluster was restored during the operation. A restored cluster
            // derives its revision numbers from the wall clock, so its current revision may be lower than one that the
            // client saw earlier.
            boolean wentBack = user.generation.isOver && e.kind() == StoreException.Kind.FUTURE_REVISION;
            if (!REFUSALS.contains(e.kind()) && !wentBack) {
                context.violated(Invariant.STORE_CONTRACT, user + " is refused: " + e.getMessage());
            }
        }
    }

    // ---- requests that are sent as part of an injected fault

    /**
     * Sends a write that changes nothing, and therefore also succeeds in a full store. {@code done} runs on success.
     */
    public void writeNothing(SimulatedClientProcess process, Runnable done) {
        send(
                process,
                "Keys.delete/1",
                () -> process.store()
                        .keys()
                        .delete(Op.delete(Span.of("absent")))
                        .thenRun(done));
    }

    /** Makes a process send a burst of writes to the store. {@code times} is the number of writes. */
    public void writeMany(SimulatedClientProcess process, int times) {
        for (int i = 0; i < times; i++) {
            Op.Put put = Op.put("crowd", Integer.toString(i));
            send(process, "Keys.put/1", () -> process.store().keys().put(put));
        }
    }

    private void send(SimulatedClientProcess process, String name, Supplier<CompletableFuture<?>> call) {
        process.after(Duration.ZERO, () -> process.expectEnd(name, rules.requestTimeout, call.get()));
    }

    /** Starts a thread in {@code process} that reads the counter that all clients share in the store. */
    public void readCounter(SimulatedClientProcess process) {
        start(process, (user, own) -> maps.readCounter(user, false));
    }

    // ---- events in the members

    /**
     * Records the store's new revisions, and checks that locks and leases have not ended too early or too late. Called
     * once for each command, when the first member has applied it.
     */
    public void onApplied(Request command, StoreState state) {
        journal.extend(state, event -> {
            if (event.isDeletion()) {
                holds.onDeleted(event.entry().key());
                keys.onDeleted(event.entry().key());
            } else {
                holds.onPut(event.entry().key());
                fills.onPut(event.entry().key());
            }
        });
        holds.checkLeases(state, rules.ttl);
        holds.checkExpiry(command, state);
    }

    /**
     * Records that the cluster is being replaced by a new cluster, which is restored from an older state.
     * {@code calendarMillis} is the wall-clock time on the new cluster's host.
     */
    public void onNewCluster(long calendarMillis) {
        generation().isOver = true;
        generations.add(new StoreIncarnation(generations.size()));
        holds.onNewCluster(calendarMillis);
    }

    /**
     * Tells whether the current cluster has initialized its store and serves requests. When a restored cluster replaces
     * the old one, the result is false until the restored cluster has initialized its store too.
     */
    public boolean hasBegun() {
        return journal.clusters() == generations.size();
    }

    // ---- results for the final checks

    /** Returns the lock keys that are still in the store although their holders' processes have ended. */
    public List<String> keysOfDeadHolders() {
        return holds.keysOfDead(journal.keys());
    }

    /** Returns the leftover lock keys: those that are still in the store although no client validly holds them. */
    public List<String> abandonedKeys() {
        return unheldKeys(List.of(Span.prefix(LockOperations.PREFIX)));
    }

    /**
     * Returns the keys that canceled acquisitions have left behind in the store. Only the locks and semaphores that are
     * used to test cancellation are searched. A key counts as left behind if no client holds it.
     */
    public List<String> keysOfCancelled() {
        return unheldKeys(SharedLockOperations.SPANS);
    }

    private List<String> unheldKeys(List<Span> spans) {
        return spans.stream()
                .flatMap(this::keysIn)
                .filter(key -> !holds.isHeld(key))
                .map(ByteString::toStringUtf8)
                .toList();
    }

    /** Returns the keys that clients wrote in order to test expiry and that are still in the store. */
    public List<String> expiringKeys() {
        return keysIn(KeyOperations.EXPIRING_SPAN).map(ByteString::toStringUtf8).toList();
    }

    private Stream<ByteString> keysIn(Span span) {
        return journal.keys().ascending(span).stream().map(KeyValue::key);
    }

    /**
     * Returns a description of each client's watch that is still open but has not caught up with the store's changes.
     */
    public List<String> laggingWatches() {
        return watches.lagging();
    }

    /**
     * Returns the history of all client operations on the store's maps, for the linearizability check. This single
     * history covers the whole run, even if the cluster was restored from an older state.
     */
    public History<MapModel.Input, String> mapHistory() {
        return maps.history();
    }

    /**
     * Returns the histories of the clients' operations on their shared counter, for the linearizability check. There is
     * one history for the original cluster, and one for each cluster that was restored from an older state.
     */
    public List<History<Counter.Input, Long>> counterHistories() {
        return generations.stream().map(generation -> generation.counterHistory).toList();
    }

    /**
     * Returns all histories for the linearizability check: those of {@code counterHistories} and {@code mapHistory}.
     */
    public List<History<?, ?>> histories() {
        List<History<?, ?>> all = new ArrayList<>(counterHistories());
        all.add(mapHistory());
        return all;
    }
}
