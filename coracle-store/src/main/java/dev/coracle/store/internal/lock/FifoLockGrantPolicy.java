package dev.coracle.store.internal.lock;

import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * The admission rule of a lock: a key holds the lock as soon as no conflicting key is older, and its create revision is
 * the fencing token. A reader conflicts with writers. A writer or a plain lock conflicts with all keys of the lock.
 */
record FifoLockGrantPolicy(Span holders, Span rivals) implements LockGrantPolicy {
    @Override
    public Span waiters() {
        return holders;
    }

    @Override
    public boolean admitsGroups() {
        return !rivals.contains(holders.key());
    }

    @Override
    public CompletableFuture<Boolean> mayBeFree() {
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public Op.Txn entry(Op.Put put, boolean waits) {
        // A call with a zero timeout puts its key only if there is no conflicting key.
        return (waits ? Op.when() : Op.when(Compare.absent(rivals)))
                .then(put, Op.get(rivals).withContent(Op.Get.Content.COUNT));
    }

    @Override
    public boolean isFree(Result.Txn entered) {
        long own = admitsGroups() ? 0 : 1;
        return entered.succeeded() && ((Result.Get) entered.results().get(1)).count() == own;
    }

    @Override
    public CompletableFuture<OptionalLong> admit(LockQueueEntry claim, long createRevision, boolean free) {
        return CompletableFuture.completedFuture(OptionalLong.of(createRevision));
    }
}
