package dev.coracle.store.internal.lock;

import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Grants a lock in first-come, first-served order. Each contender stores a key in the lock's queue, and holds the lock
 * as soon as no older key conflicts with its own. The fencing token is the revision at which the contender's key was
 * created.
 *
 * <p>A reader's key conflicts only with writers' keys. The key of a writer, or of a contender for an exclusive lock,
 * conflicts with all other keys in the queue.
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
        // If the caller is not willing to wait, add its key to the queue only if the queue has no conflicting key.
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
