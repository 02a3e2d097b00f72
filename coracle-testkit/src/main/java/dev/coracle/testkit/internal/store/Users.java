package dev.coracle.testkit.internal.store;

import com.google.protobuf.ByteString;
import dev.coracle.RaftException;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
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
 * The threads that use a simulated store, two in each process. Each thread alternates between sleeping and a random
 * operation.
 */
public final class Users {
    /**
     * The settings that all users of one run share.
     *
     * @param ttl the TTL of the processes' leases
     * @param breaksLeases whether the run breaks the assumptions of leases: clocks jump, and users delete the keys of
     *     holds
     */
    public record Rules(Duration ttl, Duration requestTimeout, boolean breaksLeases) {
        /**
         * Returns the true time in which {@code time} passes on the fastest clock of a member, which is fast by a
         * tenth.
         */
        static long shortestNanos(Duration time) {
            return time.toNanos() / 11 * 10;
        }
    }

    private static final int THREADS = 2;
    private static final Duration LONGEST_REST = Duration.ofMillis(150);

    /** The refusals that a valid request can get in this simulation. Any other refusal is a violation. */
    private static final Set<StoreException.Kind> REFUSALS =
            Set.of(StoreException.Kind.COMPACTED, StoreException.Kind.LEASE_NOT_FOUND, StoreException.Kind.FULL);

    private final UserContext context;
    private final SplittableRandom random;
    private final Rules rules;
    private final Journal journal = new Journal();
    private final Holds holds;
    private final MapOperations maps;
    private final KeyOperations keys;
    private final WatchOperations watches;
    private final List<User.Operation> operations;
    private final List<Generation> generations = new ArrayList<>(List.of(new Generation(0)));
    private final List<UserProcess> processes = new ArrayList<>();

    private boolean active;

    /** Creates the users of one run. They have no processes until {@link #add} is called. */
    public Users(UserContext context, SplittableRandom random, Rules rules) {
        this.context = context;
        this.random = random;
        this.rules = rules;
        holds = new Holds(context, !rules.breaksLeases);
        maps = new MapOperations(context);
        keys = new KeyOperations(context, rules);
        watches = new WatchOperations(context);
        LockOperations locks = new LockOperations(context, holds, rules, () -> !active);
        operations = Stream.of(locks.all(), maps.all(), keys.all(), watches.all())
                .flatMap(List::stream)
                .toList();
    }

    private Generation generation() {
        return generations.get(generations.size() - 1);
    }

    // ---- the users' threads

    /** Adds a process that has opened its store, and starts its threads if the users are active. */
    public void add(UserProcess process) {
        processes.add(process);
        if (active) {
            startThreads(process);
        }
    }

    /** Starts the threads of all current processes, and of every process that is added later. */
    public void resume() {
        active = true;
        processes.removeIf(UserProcess::hasEnded);
        processes.forEach(this::startThreads);
    }

    /** Makes each thread end after its current operation. */
    public void finish() {
        active = false;
    }

    private void startThreads(UserProcess process) {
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

    private void start(UserProcess process, User.Operation operation) {
        SplittableRandom own = random.split();
        process.start(() -> attempt(operation, userOf(process), own));
    }

    private User userOf(UserProcess process) {
        return new User(process, journal, generation(), rules.requestTimeout);
    }

    private void attempt(User.Operation operation, User user, SplittableRandom stepRandom) {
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
            // A restored cluster whose wall clock has gone back has not yet reached the revisions of the lost cluster.
            boolean wentBack = user.generation.isOver && e.kind() == StoreException.Kind.FUTURE_REVISION;
            if (!REFUSALS.contains(e.kind()) && !wentBack) {
                context.violated(Invariant.STORE_CONTRACT, user + " is refused: " + e.getMessage());
            }
        }
    }

    // ---- requests that faults send

    /**
     * Sends a write that changes nothing, and therefore also succeeds in a full store. {@code done} runs on success.
     */
    public void writeNothing(UserProcess process, Runnable done) {
        send(
                process,
                "Keys.delete/1",
                () -> process.store()
                        .keys()
                        .delete(Op.delete(Span.of("absent")))
                        .thenRun(done));
    }

    /** Sends {@code times} writes at once from a process. */
    public void writeMany(UserProcess process, int times) {
        for (int i = 0; i < times; i++) {
            Op.Put put = Op.put("crowd", Integer.toString(i));
            send(process, "Keys.put/1", () -> process.store().keys().put(put));
        }
    }

    private void send(UserProcess process, String name, Supplier<CompletableFuture<?>> call) {
        process.after(Duration.ZERO, () -> process.expectEnd(name, rules.requestTimeout, call.get()));
    }

    /** Reads the counter on a new thread of a process. */
    public void readCounter(UserProcess process) {
        start(process, (user, own) -> maps.readCounter(user));
    }

    // ---- events in the members

    /** Updates the journal and checks the leases. Called for each command when the first member has applied it. */
    public void onApplied(Request command, State state) {
        journal.extend(state, event -> {
            if (event.isDeletion()) {
                holds.onDeleted(event.entry().key());
                keys.onDeleted(event.entry().key());
            } else {
                holds.onPut(event.entry().key());
            }
        });
        holds.checkLeases(state, rules.ttl);
        holds.checkExpiry(command, state);
    }

    /**
     * Records that the cluster is lost, and that a new one starts on a host whose wall clock shows
     * {@code calendarMillis}.
     */
    public void onNewCluster(long calendarMillis) {
        generation().isOver = true;
        generations.add(new Generation(generations.size()));
        holds.onNewCluster(calendarMillis);
    }

    /** Tells whether the store of the newest cluster is initialized and serves requests. */
    public boolean hasBegun() {
        return journal.clusters() == generations.size();
    }

    // ---- results for the final checks

    /** Returns the keys that still exist for holds whose processes have ended. */
    public List<String> keysOfDeadHolders() {
        return holds.keysOfDead(journal.keys());
    }

    /** Returns the keys of locks that belong to no valid hold. */
    public List<String> abandonedKeys() {
        return keysIn(Span.prefix(LockOperations.PREFIX))
                .filter(key -> !holds.isHeld(key))
                .map(ByteString::toStringUtf8)
                .toList();
    }

    /** Returns the keys with a TTL or a lease of their own that have not expired yet. */
    public List<String> expiringKeys() {
        return keysIn(KeyOperations.EXPIRING_SPAN).map(ByteString::toStringUtf8).toList();
    }

    private Stream<ByteString> keysIn(Span span) {
        return journal.keys().ascending(span).stream().map(KeyValue::key);
    }

    /** Describes the open watches that have not yet reported the latest change. */
    public List<String> laggingWatches() {
        return watches.lagging();
    }

    /** Returns the history of the operations on the maps of all generations. */
    public History<MapModel.Input, String> mapHistory() {
        return maps.history();
    }

    /** Returns one history of the operations on the counter for each generation. */
    public List<History<Counter.Input, Long>> counterHistories() {
        return generations.stream().map(generation -> generation.counterHistory).toList();
    }

    /** Returns the histories of the maps and of the counters in one list. */
    public List<History<?, ?>> histories() {
        List<History<?, ?>> all = new ArrayList<>(counterHistories());
        all.add(mapHistory());
        return all;
    }
}
