package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One key in the queue of a lock, from its put to its deletion. The key must not outlive the claim while the lease is renewed:
 * it would block the lock for as long as the process lives.
 */
final class Claim {
    final ProcessLease lease;
    final ByteString key;

    /** Completes with the reason when the lease is abandoned before the claim is withdrawn. */
    final CompletableFuture<String> lost = new CompletableFuture<>();

    private final Requests requests;

    /** Whether the key was put. Completes once a put can no longer arrive, or the lease is abandoned. */
    private final CompletableFuture<Boolean> placed = new CompletableFuture<>();

    private final CompletableFuture<Boolean> withdrawn = new CompletableFuture<>();
    private final AtomicBoolean withdrawing = new AtomicBoolean();

    Claim(ProcessLease lease, ByteString key, Requests requests) {
        this.lease = lease;
        this.key = key;
        this.requests = requests;
    }

    /** Runs the transaction that puts the key if it succeeds. Its session repeats it for as long as the lease can last. */
    CompletableFuture<Result.Txn> place(Op.Txn txn, Duration ttl) {
        return requests.once(new Request.Write(txn), ttl)
                .whenComplete((reply, failure) -> {
                    if (failure != null && Failures.isUnknown(failure)) {
                        // The put could still arrive after any deletion.
                        lease.abandon("the outcome of another attempt on its lease is unknown");
                    } else if (failure != null
                            ? Failures.is(StoreException.Kind.LEASE_NOT_FOUND, failure)
                            : ((Reply.Ran) reply).clusterId() != lease.clusterId) {
                        lease.abandon("its lease has ended, or the cluster was restored");
                    }
                    placed.complete(
                            failure == null && ((Reply.Ran) reply).result().succeeded());
                })
                .thenApply(reply -> ((Reply.Ran) reply).result());
    }

    /** Deletes the key. Completes when that is confirmed, or left to the end of the lease. */
    CompletableFuture<Boolean> withdraw() {
        if (withdrawing.compareAndSet(false, true)) {
            var unused = placed.thenAccept(exists -> {
                if (exists) {
                    delete();
                } else {
                    finish();
                }
            });
        }
        return withdrawn;
    }

    private void delete() {
        var unused = requests.propose(new Request.Write(Op.all(Op.delete(Span.of(key)))), requests.timeout())
                .whenComplete((reply, failure) -> {
                    if (failure == null || !lease.isValid()) {
                        finish();
                    } else if (!requests.maybeRetry(failure, this::delete)) {
                        lease.abandon("another key on its lease could not be deleted");
                        finish();
                    }
                });
    }

    private void finish() {
        lease.remove(this);
        withdrawn.complete(true);
    }
}
