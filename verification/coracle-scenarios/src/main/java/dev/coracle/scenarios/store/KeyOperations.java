package dev.coracle.scenarios.store;

import com.google.protobuf.ByteString;
import dev.coracle.store.Keys;
import dev.coracle.store.Lease;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.StoreMap;
import dev.coracle.store.StoreStatus;
import dev.coracle.testkit.Invariant;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Performs random client operations on a store, and checks their results. The operations use leases and expiring keys,
 * read past revisions, and administer the store.
 */
final class KeyOperations {
    private static final String EXPIRING = "expiring";

    /**
     * The key range of the map that is used to test expiry. Clients give each entry of this map either a TTL or a lease
     * that no other entry uses.
     */
    static final Span EXPIRING_SPAN = Span.prefix("map:" + EXPIRING + "/");

    /**
     * The smallest size limit that clients set for the store's change history: about 100 changes. With a smaller limit,
     * the store could discard a change before the simulation has recorded that change for its checks.
     */
    private static final long MIN_HISTORY_BYTES = 65_536;

    private final SimulatedClientContext context;
    private final StoreClientWorkload.Rules rules;

    /** For each expiring key, the earliest time at which it may expire. */
    private final Map<ByteString, Long> earliestNanos = new HashMap<>();

    private int names;

    KeyOperations(SimulatedClientContext context, StoreClientWorkload.Rules rules) {
        this.context = context;
        this.rules = rules;
    }

    List<SimulatedClientThread.Operation> all() {
        return List.of(this::putExpiring, this::useLease, this::readPast, this::administer);
    }

    private void putExpiring(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        StoreMap<String> map = MapOperations.mapOf(user, EXPIRING);
        String name = "entry " + ++names;
        Duration ttl = anyTtl(random);
        keepUntil(keyOf(name), context.nowNanos(), ttl);
        boolean isSet = switch (random.nextInt(4)) {
            case 0 ->
                user.request("StoreMap.put/3", () -> {
                    map.put(name, "", ttl);
                    return true;
                });
            case 1 ->
                user.join("StoreMap.putAsync/3", map.putAsync(name, "", ttl).thenApply(nothing -> true));
            case 2 -> user.request("StoreMap.putIfAbsent/3", () -> map.putIfAbsent(name, "", ttl));
            default -> user.join("StoreMap.putIfAbsentAsync/3", map.putIfAbsentAsync(name, "", ttl));
        };
        if (!isSet) {
            context.violated(
                    Invariant.LINEARIZABILITY, user + " is told that the new key \"" + name + "\" has a value");
        }
    }

    private void useLease(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        Keys keys = user.keys();
        ByteString key = keyOf("leased " + ++names);
        Duration ttl = anyTtl(random);
        keepUntil(key, context.nowNanos(), ttl);
        long id = user.join("Keys.grant/1", keys.grant(ttl)).id();
        user.join("Keys.put/1", keys.put(Op.put(key, ByteString.EMPTY).withLease(id)));
        switch (random.nextInt(3)) {
            case 0 -> {
                user.rest(ttl.dividedBy(2), random);
                long sentNanos = context.nowNanos();
                user.join("Keys.renew/1", keys.renew(id));
                keepUntil(key, sentNanos, ttl);
            }
            case 1 -> {
                Lease lease = user.join("Keys.lease/1", keys.lease(id));
                if (!user.generation.isOver && !lease.keys().equals(List.of(key))) {
                    context.violated(Invariant.LINEARIZABILITY, user + " does not find its key in " + lease);
                }
            }
            default -> {
                earliestNanos.remove(key);
                user.join("Keys.revoke/1", keys.revoke(id));
            }
        }
    }

    private void keepUntil(ByteString key, long sentNanos, Duration ttl) {
        earliestNanos.put(key, sentNanos + StoreClientWorkload.Rules.shortestNanos(ttl));
    }

    void onDeleted(ByteString key) {
        Long earliest = earliestNanos.remove(key);
        if (!rules.breaksLeases() && earliest != null && context.nowNanos() < earliest) {
            context.violated(
                    Invariant.KEYS_EXPIRE,
                    key.toStringUtf8() + " has expired " + Duration.ofNanos(earliest - context.nowNanos()) + " early");
        }
    }

    private void readPast(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        StoreRevisionLog.Entry past = anyRecent(user, random);
        Result.Get read =
                user.join("Keys.get/1", user.keys().get(Op.get(Span.all()).atRevision(past.revision())));
        if (!user.generation.isOver
                && !read.entries().equals(List.copyOf(past.keys().ascending(Span.all())))) {
            context.violated(
                    Invariant.LINEARIZABILITY, user + " has read other keys than revision " + past.revision() + " had");
        }
    }

    private void administer(SimulatedClientThread user, SplittableRandom random) throws InterruptedException {
        switch (random.nextInt(4)) {
            case 0 ->
                user.join(
                        "Keys.compact/1",
                        user.keys().compact(anyRecent(user, random).revision()));
            case 1 -> {
                checkCapacity(user);
                checkStatus(user);
            }
            default -> {
                long historyBytes = MIN_HISTORY_BYTES << random.nextInt(2);
                if (random.nextInt(8) == 0) {
                    setLimits(user, new StoreLimits(0, historyBytes));
                    user.rest(rules.ttl(), random);
                }
                setLimits(user, new StoreLimits(StoreLimits.DEFAULTS.liveBytes(), historyBytes));
            }
        }
    }

    /**
     * Checks that {@code Store.capacity()} gives this simulated client a plausible answer. The answer must be empty if,
     * and only if, the client is remote.
     */
    private void checkCapacity(SimulatedClientThread user) {
        Optional<StoreCapacity> capacity = user.local("Store.capacity/0", user.store.capacity());
        boolean wrongLimit = capacity.filter(known -> known.heapLimitBytes() > 0)
                .filter(known -> !rules.smallHeaps()
                        || (known.heapUsedBytes() >= known.heapLimitBytes() && !known.growthRefused()))
                .isPresent();
        if (wrongLimit || capacity.isPresent() != user.store.member().isPresent()) {
            context.violated(Invariant.STORE_CONTRACT, user + " is told the capacity " + capacity);
        }
    }

    private void checkStatus(SimulatedClientThread user) throws InterruptedException {
        long known = user.journal.at(user.journal.newest()).revision();
        StoreStatus status = user.request("Store.status/0", user.store::status);
        if (!user.generation.isOver && status.revision() < known) {
            context.violated(Invariant.LINEARIZABILITY, user + " is told " + status + " after revision " + known);
        }
    }

    private static void setLimits(SimulatedClientThread user, StoreLimits limits) throws InterruptedException {
        user.request("Store.setLimits/1", () -> {
            user.store.setLimits(limits);
            return true;
        });
    }

    private static StoreRevisionLog.Entry anyRecent(SimulatedClientThread user, SplittableRandom random) {
        return user.journal.at(user.journal.recent(random.nextInt(10)));
    }

    private Duration anyTtl(SplittableRandom random) {
        return Duration.ofMillis(1 + random.nextLong(rules.ttl().toMillis()));
    }

    private static ByteString keyOf(String name) {
        return EXPIRING_SPAN.key().concat(ByteString.copyFromUtf8(name));
    }
}
