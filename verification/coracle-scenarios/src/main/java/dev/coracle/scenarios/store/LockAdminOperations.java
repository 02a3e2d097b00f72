package dev.coracle.scenarios.store;

import dev.coracle.store.Contender;
import dev.coracle.store.Hold;
import dev.coracle.store.HoldLostException;
import dev.coracle.store.KeyValue;
import dev.coracle.store.LockDirectory;
import dev.coracle.store.LockState;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.testkit.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/**
 * Simulates an operator who lists the locks of {@link LockOperations} and forcibly releases locks. A forced release
 * deliberately breaks mutual exclusion, so it is tested on separate locks.
 */
final class LockAdminOperations {
    /**
     * The time limit for one call of the {@code LockDirectory} API, as a multiple of the request timeout. Such a call
     * makes several requests in sequence.
     */
    private static final int TIMEOUTS = 20;

    private final SimulatedClientContext context;
    private final StoreClientWorkload.Rules rules;
    private long names;

    LockAdminOperations(SimulatedClientContext context, StoreClientWorkload.Rules rules) {
        this.context = context;
        this.rules = rules;
    }

    List<SimulatedClientThread.Operation> all() {
        return List.of(this::inspect, this::free);
    }

    /**
     * Lists some locks, and checks each lock's reported holders and waiters. They must match the lock's real queue at
     * some moment during the listing.
     */
    private void inspect(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        int from = user.journal.newest();
        List<LockState> locks = join(
                        user,
                        "LockDirectory.list/3",
                        directory(user).list(LockOperations.PREFIX, "", 1 + random.nextInt(3)))
                .locks();
        if (!locks.isEmpty() && random.nextBoolean()) {
            from = user.journal.newest();
            locks = join(
                    user,
                    "LockDirectory.find/1",
                    directory(user).find(locks.get(0).name()));
        }
        for (LockState lock : locks) {
            List<Long> listed = Stream.concat(lock.holders().stream(), lock.waiters().stream())
                    .map(Contender::token)
                    .toList();
            boolean seen = user.journal
                    .where(from, keys -> queueOf(keys, lock.name()).equals(listed))
                    .findAny()
                    .isPresent();
            if (!user.generation.isOver
                    && lock.unlisted() == 0
                    && (!seen || lock.holders().size() != 1)) {
                context.violated(Invariant.STORE_CONTRACT, user + " is shown a queue that never was: " + lock);
            }
        }
    }

    private static List<Long> queueOf(Keyspace keys, String lock) {
        return keys.ascending(Span.prefix(LockAndMapKeyNaming.escape(lock) + "/")).stream()
                .map(KeyValue::createRevision)
                .sorted()
                .toList();
    }

    private void free(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        String name = "freed-" + names++;
        if (random.nextInt(3) == 0) {
            freeForeign(user, name);
            return;
        }
        Hold kept = user.call(
                "FencedLock.acquire/0", SimulatedClientThread.UNLIMITED, user.store.lock(name + "-kept")::acquire);
        try {
            Hold hold =
                    user.call("FencedLock.acquire/0", SimulatedClientThread.UNLIMITED, user.store.lock(name)::acquire);
            try {
                takeAway(user, name, hold.token(), kept.token());
                awaitLoss(user, hold, random);
            } finally {
                var unused = close(user, hold);
            }
        } finally {
            if (close(user, kept).contains("by an operator") && !user.generation.isOver) {
                context.violated(Invariant.FREED_HOLDS_END, "the " + kept + " is lost, though another one was freed");
            }
        }
    }

    /**
     * Tests the forced release of a lock that an etcd client holds. Writes the lock's key as such a client would,
     * forcibly releases the lock, and then revokes the key's lease.
     */
    private void freeForeign(SimulatedClientThread user, String name) throws InterruptedException {
        long lease = user.join("Keys.grant/1", user.keys().grant(rules.ttl())).id();
        Op.Put put = Op.put(name + "/" + Long.toHexString(lease), "").withLease(lease);
        long token = user.join("Keys.put/1", user.keys().put(put)).revision();
        if (takeAway(user, name, token, token - 1)
                .filter(holder -> holder.warning().isEmpty())
                .isPresent()) {
            context.violated(Invariant.FREED_HOLDS_END, name + " of a foreign holder is freed without a warning");
        }
        var unused = join(user, "LockDirectory.revoke/1", directory(user).revoke(lease));
    }

    private Optional<Contender> takeAway(SimulatedClientThread user, String name, long token, long wrongToken)
            throws InterruptedException {
        if (join(user, "LockDirectory.free/2", directory(user).free(name, wrongToken))
                        .isPresent()
                && !user.generation.isOver) {
            context.violated(Invariant.FREED_HOLDS_END, name + " with token " + token + " is freed by " + wrongToken);
        }
        Optional<Contender> freed =
                join(user, "LockDirectory.free/2", directory(user).free(name, token));
        if (!user.generation.isOver && !queueOf(user.journal.keys(), name).isEmpty()) {
            context.violated(Invariant.FREED_HOLDS_END, name + " is still held after it was freed");
        }
        return freed;
    }

    /**
     * Checks that the holder of a forcibly released lock notices the loss within three quarters of the lease's TTL. The
     * store guarantees half the TTL, and the extra quarter allows for clock drift and one lost read. Meanwhile this
     * method reads from the store, and skips the check if a read is slow, because the holder may be disconnected.
     */
    private void awaitLoss(SimulatedClientThread user, Hold hold, SplittableRandom random) throws InterruptedException {
        Duration ttl = rules.ttl();
        long deadlineNanos = context.nowNanos() + ttl.toNanos() / 4 * 3;
        while (hold.isValid() && !rules.breaksLeases() && !user.generation.isOver) {
            long startNanos = context.nowNanos();
            if (startNanos > deadlineNanos) {
                context.violated(Invariant.FREED_HOLDS_END, "the freed " + hold + " of " + user + " stays valid");
                return;
            }
            var unused =
                    user.join("Keys.get/1", user.keys().get(Op.get(hold.guard().span())));
            user.rest(ttl.dividedBy(20), random);
            if (context.nowNanos() - startNanos > ttl.toNanos() / 10) {
                return;
            }
        }
    }

    /**
     * Releases an acquired lock. If the lock had already been lost, returns the reason. Otherwise returns the empty
     * string.
     */
    private static String close(SimulatedClientThread user, Hold hold) throws InterruptedException {
        return user.call("Hold.close/0", SimulatedClientThread.UNLIMITED, () -> {
            try {
                hold.close();
                return "";
            } catch (HoldLostException e) {
                return String.valueOf(e.getMessage());
            }
        });
    }

    private static LockDirectory directory(SimulatedClientThread user) {
        return user.local("Store.locks/0", user.store.locks());
    }

    private static <T> T join(SimulatedClientThread user, String call, CompletableFuture<T> future)
            throws InterruptedException {
        return user.request(call, TIMEOUTS, () -> {
            user.process.await(future);
            try {
                return future.join();
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        });
    }
}
