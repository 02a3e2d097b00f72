package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.client.StoreRequestSender;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Creates this process's entries for lock queues ({@link LockQueueEntry}s), and gives each entry a unique key. Thread-safe.
 */
final class LockQueueEntryFactory {

    private final StoreRequestSender requests;
    private final AtomicLong numbers = new AtomicLong();

    // Locks are acquired with put requests and released with delete requests. Each kind has its own throttle, so that a
    // release never waits behind a burst of new acquisitions.
    private final LockRequestThrottle puts;
    private final LockRequestThrottle deletes;

    private volatile boolean everAnswered;

    LockQueueEntryFactory(StoreRequestSender requests) {
        this.requests = requests;
        puts = new LockRequestThrottle(requests.scheduler());
        deletes = new LockRequestThrottle(requests.scheduler());
    }

    LockQueueEntry create(ClientSideLease lease, LockGrantPolicy admission) {
        ByteString id = ByteString.copyFromUtf8(Long.toHexString(lease.id) + "-" + numbers.incrementAndGet());
        ByteString key = admission.holders().key().concat(id);
        return new LockQueueEntry(lease, key, admission.waiters().key().concat(id), requests, puts, deletes);
    }

    boolean wasAnswered() {
        return everAnswered;
    }

    /** Records that this process has received a response from the cluster to an attempt to acquire a lock. */
    void onAnswer() {
        everAnswered = true;
    }
}
