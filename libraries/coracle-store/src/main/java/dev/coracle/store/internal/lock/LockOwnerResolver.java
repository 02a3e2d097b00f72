package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.Contender;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Keys;
import dev.coracle.store.Lease;
import dev.coracle.store.LockState;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Looks up which process each holder or waiter of a lock belongs to. An instance is used for a single API call, and
 * caches what it reads about each process. Thread-safe.
 */
final class LockOwnerResolver {
    private static final int MAX_TEXT_CHARS = 200;

    /**
     * The length in bytes at which the description of a lock's owner is truncated. The values that Coracle writes to
     * the owner's keys ({@link LockOwnerKeyFormat}) are always shorter, but any client can overwrite those keys with
     * longer values.
     */
    private static final int MAX_VALUE_BYTES = 16 << 10;

    private final Keys keys;
    private final LeaseKeeper keeper;
    private final Map<ByteString, CompletableFuture<Optional<String>>> values = new ConcurrentHashMap<>();
    private final Map<Long, ClientSideLease.Held> ownHolds;

    LockOwnerResolver(Keys keys, LeaseKeeper keeper) {
        this.keys = keys;
        this.keeper = keeper;
        ownHolds = keeper.holdsByToken();
    }

    CompletableFuture<Contender> waiter(LockKeyRange queue, KeyValue entry) {
        return describe(queue, entry, null, "");
    }

    CompletableFuture<Contender> holder(LockKeyRange queue, KeyValue entry) {
        if (queue.kind() == LockState.Kind.SHEDLOCK) {
            return task(entry);
        }
        CompletableFuture<Optional<String>> value = queue.kind() == LockState.Kind.LOCK
                ? value(entry.key())
                : CompletableFuture.completedFuture(Optional.empty());
        return since(entry)
                .thenCompose(since ->
                        value.thenCompose(text -> describe(queue, entry, since.orElse(null), text.orElse(""))));
    }

    private CompletableFuture<Contender> describe(
            LockKeyRange queue, KeyValue entry, @Nullable Instant since, String value) {
        return value(LockOwnerKeyFormat.name(entry.lease()))
                .thenApply(name -> new Contender(
                        entry.createRevision(),
                        entry.lease(),
                        name.isPresent() ? Contender.Origin.NAMED : Contender.Origin.UNKNOWN,
                        name.map(LockOwnerResolver::shorten).orElse(null),
                        since,
                        queue.isReader(entry),
                        shorten(value)));
    }

    private CompletableFuture<Optional<Instant>> since(KeyValue entry) {
        long token = entry.createRevision();
        ClientSideLease.Held own = ownHolds.get(token);
        return own != null && own.claim().key.equals(entry.key())
                ? CompletableFuture.completedFuture(Optional.of(Instant.ofEpochMilli(own.sinceMillis())))
                : value(LockOwnerKeyFormat.times(entry.lease(), LockOwnerKeyFormat.groupOf(token)))
                        .thenApply(times -> times.map(text -> LockOwnerKeyFormat.since(text, token)));
    }

    /**
     * Returns a description of the process that holds a ShedLock lock. The host name is the first word of the key's
     * value. ShedLock never renews its leases, so the time when the lease was granted is reported as the time of
     * acquisition. That time is omitted if the key has been rewritten since.
     */
    private CompletableFuture<Contender> task(KeyValue entry) {
        CompletableFuture<Optional<Instant>> since = entry.version() > 1
                ? CompletableFuture.completedFuture(Optional.empty())
                : keys.lease(entry.lease())
                        .thenApply(this::granted)
                        .exceptionallyCompose(
                                failure -> StoreExceptionFactory.is(StoreException.Kind.LEASE_NOT_FOUND, failure)
                                        ? CompletableFuture.completedFuture(Optional.empty())
                                        : CompletableFuture.failedFuture(failure));
        return value(entry.key())
                .thenCombine(
                        since,
                        (value, time) -> new Contender(
                                entry.createRevision(),
                                entry.lease(),
                                Contender.Origin.SHEDLOCK,
                                value.map(text -> shorten(text.split(" ", 2)[0]))
                                        .orElse(null),
                                time.orElse(null),
                                false,
                                ""));
    }

    private Optional<Instant> granted(Lease lease) {
        return Optional.of(Instant.ofEpochMilli(
                keeper.timeMillis() - lease.ttl().minus(lease.remaining()).toMillis()));
    }

    private CompletableFuture<Optional<String>> value(ByteString key) {
        return values.computeIfAbsent(
                key,
                unused -> keys.get(Op.get(Span.of(key)))
                        .thenApply(result -> result.first()
                                .map(KeyValue::value)
                                .map(value -> value.substring(0, Math.min(value.size(), MAX_VALUE_BYTES))
                                        .toStringUtf8())));
    }

    private static String shorten(String text) {
        return text.codePointCount(0, text.length()) <= MAX_TEXT_CHARS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_TEXT_CHARS)) + "…";
    }
}
