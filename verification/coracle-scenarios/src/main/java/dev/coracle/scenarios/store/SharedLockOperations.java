package dev.coracle.scenarios.store;

import dev.coracle.store.Election;
import dev.coracle.store.FencedLock;
import dev.coracle.store.FencedReadWriteLock;
import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Hold;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.testkit.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Performs random client operations on a read-write lock and a semaphore. It also tests cancellation, by starting
 * several asynchronous acquisitions and canceling some at random times. That test covers an ordinary lock and an
 * election as well.
 */
final class SharedLockOperations {
    private static final String LOCK = "futures";
    private static final String READ_WRITE_LOCK = "library";
    private static final String SEMAPHORE = "pool";
    private static final Span SEMAPHORE_SPAN = Span.prefix(LockAndMapKeyNaming.SEMAPHORES + SEMAPHORE + "/");

    /** The key ranges of all locks and semaphores that these operations use. */
    static final List<Span> SPANS = List.of(
            Span.prefix(LOCK + "/"),
            Span.prefix(LockAndMapKeyNaming.READ_WRITE_LOCKS + READ_WRITE_LOCK),
            SEMAPHORE_SPAN);

    private static final Duration WORK = Duration.ofMillis(20);

    /**
     * The two asynchronous methods that acquire a lock, semaphore or election: one without a timeout, and one with.
     *
     * @param untimedName the method name under which calls of {@code untimed} are recorded; {@code timedName} does the
     *     same for {@code timed}
     * @param check checks the {@code Hold} that either method returns
     */
    private record Calls(
            String untimedName,
            Supplier<CompletableFuture<Hold>> untimed,
            String timedName,
            Function<Duration, CompletableFuture<Optional<Hold>>> timed,
            Function<Hold, MutualExclusionChecker.AcquiredHold> check) {}

    private final SimulatedClientContext context;
    private final MutualExclusionChecker holds;
    private final SharedLockChecker shared;
    private final StoreClientWorkload.Rules rules;

    SharedLockOperations(
            SimulatedClientContext context, MutualExclusionChecker holds, StoreClientWorkload.Rules rules) {
        this.context = context;
        this.holds = holds;
        this.rules = rules;
        shared = new SharedLockChecker(context, holds);
    }

    List<SimulatedClientThread.Operation> all() {
        List<SimulatedClientThread.Operation> all =
                new ArrayList<>(List.of(this::readOrWrite, this::usePermit, this::askSeveral, this::askSeveral));
        if (rules.breaksLeases()) {
            all.add(this::deleteAnyKey);
        }
        return all;
    }

    // ---- blocking calls

    /** Acquires the read lock or the write lock. Half of the writers then downgrade to the read lock. */
    private void readOrWrite(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        boolean writes = random.nextBoolean();
        FencedLock lock = halfOf(user, writes);
        Function<Hold, MutualExclusionChecker.AcquiredHold> check = readWriteCheck(user);
        user.call("FencedLock.lockInterruptibly/0", SimulatedClientThread.UNLIMITED, () -> {
            lock.lockInterruptibly();
            return true;
        });
        MutualExclusionChecker.AcquiredHold held =
                check.apply(lock.currentHold().orElseThrow());
        FencedLock last = lock;
        if (writes && held.isValid() && random.nextBoolean()) {
            last = halfOf(user, false);
            last.lock();
            lock.unlock();
            if (!held.isValid()) {
                context.violated(Invariant.WRITERS_ARE_ALONE, held + " has ended while its thread still reads");
            }
        }
        user.rest(WORK, random);
        LockOperations.release(context, rules, held, "FencedLock.unlock/0", last::unlock);
    }

    private void usePermit(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        int permits = anyPermits(random);
        FencedSemaphore semaphore = semaphoreOf(user, permits);
        Function<Hold, MutualExclusionChecker.AcquiredHold> check = permitCheck(user);
        Duration timeout = LockOperations.anyTimeout(rules, random);
        int from = user.journal.newest();
        try {
            int available = user.request("FencedSemaphore.availablePermits/0", semaphore::availablePermits);
            Span holders = keysWith(permits, LockAndMapKeyNaming.HELD);
            if (user.journal
                    .where(from, keys -> keys.ascending(holders).size() == permits - available)
                    .findAny()
                    .isEmpty()) {
                context.violated(Invariant.PERMITS_SUFFICE, user + " is wrongly told of " + available + " permits");
            }
            Optional<Hold> hold = random.nextBoolean()
                    ? Optional.of(
                            user.call("FencedSemaphore.acquire/0", SimulatedClientThread.UNLIMITED, semaphore::acquire))
                    : user.call(
                            "FencedSemaphore.tryAcquire/1",
                            LockOperations.FIRST_ANSWER_LIMIT,
                            () -> semaphore.tryAcquire(timeout));
            if (hold.isPresent()) {
                MutualExclusionChecker.AcquiredHold held = check.apply(hold.get());
                user.rest(WORK, random);
                LockOperations.release(context, rules, held, "Hold.close/0", hold.get()::close);
            }
        } catch (StoreException refusal) {
            throwUnlessOthersDiffered(refusal, user, permits, from);
        }
    }

    /**
     * Rethrows an exception from a semaphore, unless the exception is expected. It is expected if, during the call,
     * another client used the same semaphore with a different total number of permits.
     */
    private static void throwUnlessOthersDiffered(
            StoreException refusal, SimulatedClientThread user, int permits, int from) {
        if (refusal.kind() != StoreException.Kind.INVALID
                || user.journal
                        .where(from, keys -> differ(keys, permits))
                        .findAny()
                        .isEmpty()) {
            throw refusal;
        }
    }

    private static boolean differ(Keyspace keys, int permits) {
        return keys.ascending(SEMAPHORE_SPAN).size()
                > keys.ascending(keysWith(permits, "")).size();
    }

    private static Span keysWith(int permits, String part) {
        return Span.prefix(LockAndMapKeyNaming.SEMAPHORES + SEMAPHORE + "/" + permits + "/" + part);
    }

    // ---- futures

    private void askSeveral(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        int kind = random.nextInt(5);
        int permits = anyPermits(random);
        int from = user.journal.newest();
        List<CompletableFuture<?>> requests = new ArrayList<>();
        for (int left = 1 + random.nextInt(4); left > 0; left--) {
            Calls calls = switch (kind) {
                case 0 -> random.nextBoolean() ? callsOf(user.store.lock(LOCK), lockCheck(user)) : campaignsOf(user);
                case 1, 2 -> callsOf(halfOf(user, random.nextBoolean()), readWriteCheck(user));
                default -> callsOf(semaphoreOf(user, permits), permitCheck(user));
            };
            requests.add(ask(user, calls, random.split()));
        }
        CompletableFuture<?> all = CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new));
        user.process.await(all);
        try {
            all.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof StoreException refusal) {
                throwUnlessOthersDiffered(refusal, user, permits, from);
            } else if (!(e.getCause() instanceof CancellationException || e.getCause() instanceof TimeoutException)) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
    }

    /**
     * Starts to acquire a lock, semaphore or election asynchronously. The attempt is sometimes abandoned after a random
     * delay. If it succeeds, the client does some work and then releases what it acquired. The returned future
     * completes when all of this is done.
     */
    private CompletableFuture<?> ask(SimulatedClientThread user, Calls calls, SplittableRandom random) {
        CompletableFuture<?> request;
        CompletableFuture<Optional<Hold>> answer;
        if (random.nextBoolean()) {
            answer = calls.timed.apply(LockOperations.anyTimeout(rules, random));
            request = answer;
            user.process.expectEnd(calls.timedName, LockOperations.FIRST_ANSWER_LIMIT, request);
        } else {
            CompletableFuture<Hold> untimed = calls.untimed.get();
            answer = untimed.thenApply(Optional::of);
            request = untimed;
            user.process.expectEnd(calls.untimedName, SimulatedClientThread.UNLIMITED, request);
        }
        if (random.nextInt(3) == 0) {
            boolean cancels = random.nextBoolean();
            // Abandon the request after a short random delay, which usually ends while the request is still in flight.
            user.process.after(Duration.ofNanos(random.nextLong(1L << (20 + random.nextInt(8)))), () -> {
                var unused = cancels ? request.cancel(false) : request.completeExceptionally(new TimeoutException());
            });
        }
        return answer.thenCompose(hold -> hold.map(calls.check)
                .map(held -> useAndClose(held, random))
                .orElse(CompletableFuture.completedFuture(true)));
    }

    private CompletableFuture<Boolean> useAndClose(MutualExclusionChecker.AcquiredHold held, SplittableRandom random) {
        SimulatedClientProcess process = held.user().process;
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        process.after(Duration.ofNanos(random.nextLong(WORK.toNanos())), () -> {
            boolean valid = held.isValid();
            CompletableFuture<Void> closed = held.hold().closeAsync();
            process.expectEnd("Hold.closeAsync/0", rules.requestTimeout(), closed);
            if (held.isValid() || closed.isCompletedExceptionally() == valid) {
                context.violated(
                        Invariant.STORE_CONTRACT,
                        "closing " + held + (valid ? ", valid," : ", lost,") + " gives " + closed);
            }
            var unused = closed.whenComplete((nothing, failure) -> {
                if (valid && failure != null && !LockOperations.mayLackKey(rules, held.user())) {
                    context.violated(Invariant.STORE_CONTRACT, "closing " + held + ", valid, fails with " + failure);
                }
                over.complete(true);
            });
        });
        return over;
    }

    private static Calls callsOf(FencedLock lock, Function<Hold, MutualExclusionChecker.AcquiredHold> check) {
        return new Calls(
                "FencedLock.acquireAsync/0",
                lock::acquireAsync,
                "FencedLock.tryAcquireAsync/1",
                lock::tryAcquireAsync,
                check);
    }

    private static Calls callsOf(FencedSemaphore semaphore, Function<Hold, MutualExclusionChecker.AcquiredHold> check) {
        return new Calls(
                "FencedSemaphore.acquireAsync/0",
                semaphore::acquireAsync,
                "FencedSemaphore.tryAcquireAsync/1",
                semaphore::tryAcquireAsync,
                check);
    }

    private Calls campaignsOf(SimulatedClientThread user) {
        Election election = user.store.election(LOCK);
        return new Calls(
                "Election.campaignAsync/1",
                () -> election.campaignAsync("candidate"),
                "Election.tryCampaignAsync/2",
                timeout -> election.tryCampaignAsync("candidate", timeout),
                lockCheck(user));
    }

    // ---- shared helpers

    /** Deletes the key of a holder or a waiter, as any client of the store could. */
    private void deleteAnyKey(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        List<KeyValue> entries = List.copyOf(user.journal.keys().ascending(SPANS.get(random.nextInt(SPANS.size()))));
        if (!entries.isEmpty()) {
            Span key = Span.of(entries.get(random.nextInt(entries.size())).key());
            user.join("Keys.delete/1", user.keys().delete(Op.delete(key)));
        }
    }

    private Function<Hold, MutualExclusionChecker.AcquiredHold> lockCheck(SimulatedClientThread user) {
        return checkOf(user, LOCK, holds.floor(LOCK), holds::onAcquired);
    }

    private Function<Hold, MutualExclusionChecker.AcquiredHold> readWriteCheck(SimulatedClientThread user) {
        return checkOf(user, READ_WRITE_LOCK, shared.floor(READ_WRITE_LOCK), shared::onReadOrWrite);
    }

    private Function<Hold, MutualExclusionChecker.AcquiredHold> permitCheck(SimulatedClientThread user) {
        return checkOf(user, SEMAPHORE, shared.floor(SEMAPHORE), shared::onPermit);
    }

    /**
     * Returns a function to apply to a {@code Hold} once it has been acquired. The function wraps the hold in an
     * {@code AcquiredHold} and passes that to {@code checker}. {@code floor} is the highest fencing token that had been
     * used when the acquisition began.
     */
    private static Function<Hold, MutualExclusionChecker.AcquiredHold> checkOf(
            SimulatedClientThread user,
            String name,
            long floor,
            Consumer<MutualExclusionChecker.AcquiredHold> checker) {
        return hold -> {
            MutualExclusionChecker.AcquiredHold held = new MutualExclusionChecker.AcquiredHold(user, name, hold, floor);
            user.process.onAnswer();
            checker.accept(held);
            return held;
        };
    }

    private static FencedLock halfOf(SimulatedClientThread user, boolean writes) {
        FencedReadWriteLock lock = user.local("Store.readWriteLock/1", user.store.readWriteLock(READ_WRITE_LOCK));
        return writes
                ? user.local("FencedReadWriteLock.writeLock/0", lock.writeLock())
                : user.local("FencedReadWriteLock.readLock/0", lock.readLock());
    }

    private static FencedSemaphore semaphoreOf(SimulatedClientThread user, int permits) {
        return user.local("Store.semaphore/2", user.store.semaphore(SEMAPHORE, permits));
    }

    /** Returns a random number of permits for the semaphore. It is usually two, so that most clients agree. */
    private static int anyPermits(SplittableRandom random) {
        return random.nextInt(5) == 0 ? 1 + 2 * random.nextInt(2) : 2;
    }
}
