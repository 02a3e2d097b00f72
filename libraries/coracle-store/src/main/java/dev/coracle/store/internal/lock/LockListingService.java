package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.RaftException;
import dev.coracle.store.Compare;
import dev.coracle.store.Contender;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Keys;
import dev.coracle.store.LockDirectory;
import dev.coracle.store.LockState;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Implements {@link LockDirectory} by scanning the store's keys for lock queues. */
public final class LockListingService implements LockDirectory {
    private static final int MAX_LOCKS = 1000;
    private static final int MAX_LISTED = 100;
    private static final int READS_AT_ONCE = 16;

    private final Keys keys;
    private final Supplier<CompletableFuture<?>> roleCheck;
    private final StoreCallbackScheduler scheduler;
    private final LeaseKeeper keeper;

    /**
     * Creates a lock directory.
     *
     * @param roleCheck returns a future that fails unless this process is allowed to administer the cluster
     */
    public LockListingService(
            Keys keys, Supplier<CompletableFuture<?>> roleCheck, StoreCallbackScheduler scheduler, LeaseKeeper keeper) {
        this.keys = keys;
        this.roleCheck = roleCheck;
        this.scheduler = scheduler;
        this.keeper = keeper;
    }

    @Override
    public CompletableFuture<Page> list(String namePrefix, String cursor, int limit) {
        if (limit < 1 || limit > MAX_LOCKS) {
            throw new IllegalArgumentException("limit: " + limit + " must be from 1 to " + MAX_LOCKS);
        }
        List<Span> spans = LockKeyRange.spansOfPrefix(Objects.requireNonNull(namePrefix, "namePrefix"));
        LockKeyScanner scan =
                new LockKeyScanner(keys, spans, name -> name.startsWith(namePrefix), keyOf(cursor), limit);
        return scheduler.forApplication(scan.run().thenCompose(found -> {
            ByteString next = found.next();
            return states(found.queues())
                    .thenApply(locks ->
                            new Page(locks, next == null ? null : HexFormat.of().formatHex(next.toByteArray())));
        }));
    }

    private static ByteString keyOf(String cursor) {
        try {
            return ByteString.copyFrom(HexFormat.of().parseHex(cursor));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "cursor: " + LockAndMapKeyNaming.quote(ByteString.copyFromUtf8(cursor))
                            + " must be empty, or the one that an earlier page has given",
                    e);
        }
    }

    @Override
    public CompletableFuture<List<LockState>> find(String name) {
        return scheduler.forApplication(queues(name).thenCompose(this::states));
    }

    private CompletableFuture<List<LockKeyRange>> queues(String name) {
        return new LockKeyScanner(
                        keys,
                        LockKeyRange.spansOfName(LockAndMapKeyNaming.check(name)),
                        name::equals,
                        ByteString.EMPTY,
                        MAX_LOCKS)
                .run()
                .thenApply(found -> {
                    if (found.next() != null) {
                        throw new StoreException(
                                StoreException.Kind.RESULT_TOO_LARGE,
                                "name: too many keys that are not a lock's begin with "
                                        + LockAndMapKeyNaming.quote(ByteString.copyFromUtf8(name + "/"))
                                        + "; name a lock");
                    }
                    return found.queues();
                });
    }

    private CompletableFuture<List<LockState>> states(List<LockKeyRange> queues) {
        LockOwnerResolver contenders = new LockOwnerResolver(keys, keeper);
        return each(queues, queue -> state(queue, contenders))
                .thenApply(states -> states.stream()
                        .filter(state ->
                                !state.holders().isEmpty() || !state.waiters().isEmpty())
                        .toList());
    }

    private CompletableFuture<LockState> state(LockKeyRange queue, LockOwnerResolver contenders) {
        return keys.txn(queue.read(MAX_LISTED)).thenCompose(read -> {
            LockKeyRange.Content content = queue.content(read, MAX_LISTED);
            return each(content.holders(), entry -> contenders.holder(queue, entry))
                    .thenCombine(
                            each(content.waiters(), entry -> contenders.waiter(queue, entry)),
                            (holders, waiters) ->
                                    new LockState(queue.name(), queue.kind(), holders, waiters, content.unlisted()));
        });
    }

    @Override
    public CompletableFuture<Optional<Contender>> free(String name, long token) {
        LockAndMapKeyNaming.check(name);
        return scheduler.forApplication(requireAdministrator()
                .thenCompose(allowed -> queues(name))
                .thenCompose(queues -> each(queues, queue -> free(queue, token)))
                .thenApply(freed -> freed.stream().flatMap(Optional::stream).findFirst()));
    }

    private CompletableFuture<Optional<Contender>> free(LockKeyRange queue, long token) {
        return keys.txn(queue.readHolder(token))
                .thenCompose(read -> queue.holder(read, token)
                        .map(entry -> new LockOwnerResolver(keys, keeper)
                                .holder(queue, entry)
                                .thenCompose(holder -> delete(entry, holder)))
                        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())));
    }

    /**
     * Deletes a lock holder's key, but only if the key's create revision still equals the holder's fencing token. The
     * condition is needed because etcd's clients and ShedLock reuse the same key for later acquisitions.
     */
    private CompletableFuture<Optional<Contender>> delete(KeyValue entry, Contender holder) {
        Span key = Span.of(entry.key());
        return keys.txn(Op.when(Compare.createRevision(key, holder.token())).then(Op.delete(key)))
                .thenApply(result -> result.succeeded() ? Optional.of(holder) : Optional.empty());
    }

    @Override
    public CompletableFuture<Long> revoke(long lease) {
        return scheduler.forApplication(requireAdministrator().thenCompose(allowed -> keys.revoke(lease)));
    }

    private CompletableFuture<?> requireAdministrator() {
        return roleCheck
                .get()
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedFuture(unconfirmed(StoreExceptionFactory.cause(failure))));
    }

    /**
     * Returns the exception to throw when this process's administrator role could not be confirmed. The exception is
     * retryable unless a member has explicitly denied that the process has the role.
     */
    private RaftException unconfirmed(Throwable cause) {
        if (cause instanceof RaftException refusal && refusal.kind() == RaftException.Kind.REFUSED) {
            return new RaftException(
                    RaftException.Kind.REFUSED,
                    RaftException.Certainty.NOT_DONE,
                    null,
                    "nothing was changed, since " + cause.getMessage(),
                    cause);
        }
        return scheduler.isClosed()
                ? StoreExceptionFactory.stopped()
                : StoreExceptionFactory.retryable(
                        RaftException.Kind.NO_LEADER,
                        "nothing was changed, since no member has answered: " + cause.getMessage());
    }

    /**
     * Sends a request for each item, with at most {@link #READS_AT_ONCE} in flight, and returns the results in order.
     */
    private static <T, R> CompletableFuture<List<R>> each(List<T> items, Function<T, CompletableFuture<R>> request) {
        List<CompletableFuture<R>> results = new ArrayList<>();
        for (T item : items) {
            results.add(
                    results.size() < READS_AT_ONCE
                            ? request.apply(item)
                            : results.get(results.size() - READS_AT_ONCE).thenCompose(done -> request.apply(item)));
        }
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
    }
}
