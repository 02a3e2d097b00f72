package dev.coracle.scenarios.store;

import dev.coracle.store.Election;
import dev.coracle.store.FencedLock;
import dev.coracle.store.Hold;
import dev.coracle.store.HoldLostException;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.testkit.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Performs random client operations on the store's locks and elections, and checks their results. Here an election is
 * the store's {@code Election}, in which clients choose one of themselves as leader. It is not a Raft election.
 */
final class LockOperations {
    /** The common prefix of the names of all locks and {@code Election} objects that the simulated clients use. */
    static final String PREFIX = "lock-";

    static final String ELECTION = PREFIX + "election";
    static final Span ELECTION_SPAN = Span.prefix(ELECTION + "/");

    /**
     * The names of the locks that clients compete for, in the escaped form that appears in the store's keys. For
     * example, {@code lock-b%3A1} stands for the lock {@code lock-b:1}.
     */
    private static final List<String> LOCKS = List.of(PREFIX + "a", PREFIX + "b%3A1");

    /**
     * The minimum time that a call such as {@code tryAcquire} may wait for its first answer from the cluster. The call
     * may wait this long even if its caller passed a shorter timeout.
     */
    static final Duration FIRST_ANSWER_LIMIT = Duration.ofSeconds(2);

    private static final Duration SHORT_WORK = Duration.ofMillis(20);

    private final SimulatedClientContext context;
    private final MutualExclusionChecker holds;
    private final StoreClientWorkload.Rules rules;
    private final BooleanSupplier finishing;

    /**
     * For each process, the private lock that {@link #keep} acquired. The process never releases this lock, and
     * therefore has to keep renewing its lease in the store.
     */
    private final Map<SimulatedClientProcess, MutualExclusionChecker.AcquiredHold> kept = new HashMap<>();

    private int values;

    LockOperations(
            SimulatedClientContext context,
            MutualExclusionChecker holds,
            StoreClientWorkload.Rules rules,
            BooleanSupplier finishing) {
        this.context = context;
        this.holds = holds;
        this.rules = rules;
        this.finishing = finishing;
    }

    List<SimulatedClientThread.Operation> all() {
        List<SimulatedClientThread.Operation> all = new ArrayList<>(List.of(
                this::acquire,
                this::tryAcquire,
                this::acquireUntilInterrupted,
                this::lock,
                this::keep,
                this::keep,
                this::campaign,
                this::runWhileLeader,
                this::askLeader));
        if (rules.breaksLeases()) {
            all.add(this::evict);
        }
        return all;
    }

    // ---- acquiring locks

    private void acquire(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        String name = anyLock(random);
        use(
                user,
                name,
                random,
                () -> Optional.of(user.call(
                        "FencedLock.acquire/0", SimulatedClientThread.UNLIMITED, lockOf(user, name)::acquire)));
    }

    private void tryAcquire(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        String name = anyLock(random);
        Duration timeout = anyTimeout(rules, random);
        use(
                user,
                name,
                random,
                () -> user.call(
                        "FencedLock.tryAcquire/1",
                        FIRST_ANSWER_LIMIT,
                        () -> user.local("Store.lockAt/1", user.store.lockAt(name))
                                .tryAcquire(timeout)));
    }

    private void acquireUntilInterrupted(SimulatedClientThread user, SplittableRandom random)
            throws InterruptedException {
        String name = anyLock(random);
        Duration delay = Duration.ofNanos(
                random.nextLong(random.nextBoolean() ? 3_000_000 : rules.ttl().toNanos()));
        Thread thread = Thread.currentThread();
        CompletableFuture<Boolean> interrupts = new CompletableFuture<>();
        user.process.after(delay, () -> {
            if (interrupts.complete(true)) {
                thread.interrupt();
            }
        });
        use(user, name, random, () -> {
            try {
                return Optional.of(user.call("FencedLock.acquire/0", delay, lockOf(user, name)::acquire));
            } catch (InterruptedException expected) {
                return Optional.empty();
            } finally {
                interrupts.complete(false);
                Thread.interrupted();
            }
        });
    }

    private void campaign(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        Election election = user.local("Store.electionAt/1", user.store.electionAt(ELECTION));
        String value = "candidate " + ++values;
        Duration timeout = anyTimeout(rules, random);
        use(
                user,
                ELECTION,
                random,
                () -> random.nextBoolean()
                        ? Optional.of(user.call(
                                "Election.campaign/1", SimulatedClientThread.UNLIMITED, () -> election.campaign(value)))
                        : user.call(
                                "Election.tryCampaign/2",
                                FIRST_ANSWER_LIMIT,
                                () -> election.tryCampaign(value, timeout)));
    }

    /**
     * Makes the client's process hold a private lock forever, so that the process keeps renewing its lease. All lock
     * keys of a process share one lease. Without the renewals, a lock key left behind by a bug could expire unnoticed.
     */
    private void keep(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        MutualExclusionChecker.AcquiredHold old = kept.get(user.process);
        if (old == null || !old.isValid()) {
            String name = PREFIX + "own-" + ++values;
            take(
                            user,
                            name,
                            () -> user.call(
                                    "FencedLock.tryAcquire/1",
                                    FIRST_ANSWER_LIMIT,
                                    () -> lockOf(user, name).tryAcquire(Duration.ZERO)))
                    .ifPresent(held -> kept.put(user.process, held));
        }
    }

    /**
     * Tests a lock through the interface {@code java.util.concurrent.locks.Lock}. Acquires the lock, and then acquires
     * it again on the same thread to check that it is reentrant.
     */
    private void lock(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        String name = anyLock(random);
        FencedLock lock = lockOf(user, name);
        Optional<MutualExclusionChecker.AcquiredHold> held = take(user, name, () -> {
            boolean locked = enter(user, lock, random);
            Optional<Hold> current = user.local("FencedLock.currentHold/0", lock.currentHold());
            require(
                    locked == current.isPresent(),
                    user + " is told " + locked + " by " + lock + ", and has " + current);
            return current;
        });
        if (held.isEmpty()) {
            return;
        }
        try {
            if (held.get().isValid()) {
                require(enter(user, lock, random), user + " cannot enter " + lock + " again");
                lock.unlock();
            }
            work(held.get(), random);
        } finally {
            release(context, rules, held.get(), "FencedLock.unlock/0", lock::unlock);
        }
    }

    private boolean enter(SimulatedClientThread user, FencedLock lock, SplittableRandom random)
            throws InterruptedException {
        long timeoutNanos = anyTimeout(rules, random).toNanos();
        return switch (random.nextInt(4)) {
            case 0 -> user.call("FencedLock.tryLock/0", FIRST_ANSWER_LIMIT, lock::tryLock);
            case 1 ->
                user.call(
                        "FencedLock.tryLock/2",
                        FIRST_ANSWER_LIMIT,
                        () -> lock.tryLock(timeoutNanos, TimeUnit.NANOSECONDS));
            case 2 ->
                user.call("FencedLock.lock/0", SimulatedClientThread.UNLIMITED, () -> {
                    lock.lock();
                    return true;
                });
            default ->
                user.call("FencedLock.lockInterruptibly/0", SimulatedClientThread.UNLIMITED, () -> {
                    lock.lockInterruptibly();
                    return true;
                });
        };
    }

    private void runWhileLeader(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        long floor = holds.floor(ELECTION);
        Election.Task task = hold -> {
            MutualExclusionChecker.AcquiredHold held = register(user, ELECTION, hold, floor);
            work(held, random);
            if (!hold.isValid()) {
                user.call("Hold.lost/0", rules.ttl(), () -> {
                    // This client is no longer the leader of the store's Election, so runWhileLeader must interrupt
                    // this task. Block until the interrupt arrives.
                    user.process.await(new CompletableFuture<>());
                    return true;
                });
            }
        };
        boolean withValue = random.nextBoolean();
        user.call(
                withValue ? "Election.runWhileLeader/2" : "Election.runWhileLeader/1",
                SimulatedClientThread.UNLIMITED,
                () -> {
                    if (withValue) {
                        electionOf(user).runWhileLeader("candidate " + ++values, task);
                    } else {
                        electionOf(user).runWhileLeader(task);
                    }
                    return true;
                });
    }

    private Optional<MutualExclusionChecker.AcquiredHold> take(
            SimulatedClientThread user, String name, SimulatedClientThread.Call<Optional<Hold>> attempt)
            throws InterruptedException {
        long floor = holds.floor(name);
        return attempt.make().map(hold -> register(user, name, hold, floor));
    }

    private MutualExclusionChecker.AcquiredHold register(
            SimulatedClientThread user, String name, Hold hold, long floor) {
        MutualExclusionChecker.AcquiredHold held = new MutualExclusionChecker.AcquiredHold(user, name, hold, floor);
        user.process.onAnswer();
        holds.onAcquired(held);
        return held;
    }

    // ---- using and releasing locks

    private void use(
            SimulatedClientThread user,
            String name,
            SplittableRandom random,
            SimulatedClientThread.Call<Optional<Hold>> attempt)
            throws InterruptedException {
        Optional<MutualExclusionChecker.AcquiredHold> held = take(user, name, attempt);
        if (held.isPresent()) {
            try {
                work(held.get(), random);
            } finally {
                release(context, rules, held.get(), "Hold.close/0", held.get().hold()::close);
            }
        }
    }

    /**
     * Simulates the work that a client does under a lock. The client checks whether the lock is still held, sleeps, and
     * then writes with the lock's fencing token. During the sleep, the client may lose the lock.
     */
    private void work(MutualExclusionChecker.AcquiredHold held, SplittableRandom random) throws InterruptedException {
        SimulatedClientThread user = held.user();
        boolean wasValid = user.local("Hold.isValid/0", held.hold().isValid());
        user.rest(
                random.nextInt(8) == 0 && !finishing.getAsBoolean()
                        ? rules.ttl().multipliedBy(2)
                        : SHORT_WORK,
                random);
        require(wasValid || !held.isValid(), held + " has become valid again");
        holds.write(held);
        if (random.nextBoolean()) {
            writeGuarded(held);
        }
    }

    private void writeGuarded(MutualExclusionChecker.AcquiredHold held) throws InterruptedException {
        SimulatedClientThread user = held.user();
        long token = user.local("Hold.token/0", held.hold().token());
        Op.Txn txn = Op.when(user.local("Hold.guard/0", held.hold().guard()))
                .then(Op.put("guarded/" + held.lock(), Long.toString(token)).withPrevious());
        Result.Txn result = user.join("Keys.txn/1", user.keys().txn(txn));
        KeyValue previous = result.succeeded() ? ((Result.Put) result.results().get(0)).previous() : null;
        if (previous != null && Long.parseLong(previous.value().toStringUtf8()) > token) {
            context.violated(
                    Invariant.TOKENS_RISE,
                    "the guard of " + held + " passes after that of token "
                            + previous.value().toStringUtf8());
        }
    }

    /**
     * Releases an acquired lock by running {@code release}. Checks that the call throws {@code HoldLostException} if,
     * and only if, the lock had already been lost.
     */
    static void release(
            SimulatedClientContext context,
            StoreClientWorkload.Rules rules,
            MutualExclusionChecker.AcquiredHold held,
            String call,
            Runnable release)
            throws InterruptedException {
        SimulatedClientThread user = held.user();
        if (user.process.hasEnded()) {
            return;
        }
        boolean valid = held.isValid();
        if (!valid) {
            user.process.expectEnd("Hold.lost/0", rules.ttl(), held.hold().lost());
        }
        boolean threw = user.call(call, rules.requestTimeout(), () -> {
            try {
                release.run();
                return false;
            } catch (HoldLostException e) {
                return true;
            }
        });
        if (threw ? valid && !mayLackKey(rules, user) : !valid) {
            context.violated(
                    Invariant.STORE_CONTRACT,
                    call + (threw ? " throws for the valid " : " does not throw for the lost ") + held.hold());
        }
        if (held.isValid()) {
            context.violated(Invariant.STORE_CONTRACT, held + " is valid after " + call);
        }
    }

    /**
     * Returns whether a lock's key may have been deleted from the store without its holder knowing. If so, it is not an
     * error if releasing an apparently valid lock reports that the lock was lost.
     */
    static boolean mayLackKey(StoreClientWorkload.Rules rules, SimulatedClientThread user) {
        return rules.breaksLeases() || user.generation.isOver;
    }

    // ---- operations on other clients' locks

    private void askLeader(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        StoreRevisionLog journal = user.journal;
        int from = journal.newest();
        Optional<String> leader = user.request("Election.leader/0", electionOf(user)::leader);
        if (journal.where(
                        from,
                        keys -> StoreRevisionLog.leader(keys, ELECTION_SPAN).equals(leader))
                .findAny()
                .isEmpty()) {
            context.violated(
                    Invariant.LINEARIZABILITY,
                    user + " is told of the leader " + leader + ", who did not lead during the call");
        }
    }

    /**
     * Takes a lock away from its holder, as an operator might. Either deletes the holder's lock key from the store, or
     * revokes the holder's lease.
     */
    private void evict(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        Optional<KeyValue> holder = StoreRevisionLog.first(user.journal.keys(), Span.prefix(anyLock(random) + "/"));
        if (holder.isPresent() && random.nextBoolean()) {
            user.join(
                    "Keys.delete/1",
                    user.keys().delete(Op.delete(Span.of(holder.get().key()))));
        } else if (holder.isPresent()) {
            user.join("Keys.revoke/1", user.keys().revoke(holder.get().lease()));
        }
    }

    private static String anyLock(SplittableRandom random) {
        return LOCKS.get(random.nextInt(LOCKS.size()));
    }

    static Duration anyTimeout(StoreClientWorkload.Rules rules, SplittableRandom random) {
        return random.nextInt(4) == 0
                ? Duration.ZERO
                : Duration.ofNanos(random.nextLong(rules.ttl().toNanos()));
    }

    private static FencedLock lockOf(SimulatedClientThread user, String name) {
        return user.local("Store.lock/1", user.store.lock(name.replace("%3A", ":")));
    }

    static Election electionOf(SimulatedClientThread user) {
        return user.local("Store.election/1", user.store.election(ELECTION));
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            context.violated(Invariant.STORE_CONTRACT, otherwise);
        }
    }
}
