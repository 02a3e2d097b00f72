package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.client.Requests;
import java.util.concurrent.atomic.AtomicLong;

/** Creates the claims of one process, and gives each of them unique keys. Thread-safe. */
final class Claims {

    private final Requests requests;
    private final AtomicLong numbers = new AtomicLong();

    // Separate throttles, so that a release never waits behind a burst of new acquisitions.
    private final Throttle puts;
    private final Throttle deletes;

    private volatile boolean everAnswered;

    Claims(Requests requests) {
        this.requests = requests;
        puts = new Throttle(requests.scheduler());
        deletes = new Throttle(requests.scheduler());
    }

    Claim create(ProcessLease lease, Admission admission) {
        ByteString id = ByteString.copyFromUtf8(Long.toHexString(lease.id) + "-" + numbers.incrementAndGet());
        ByteString key = admission.holders().key().concat(id);
        return new Claim(lease, key, admission.waiters().key().concat(id), requests, puts, deletes);
    }

    boolean wasAnswered() {
        return everAnswered;
    }

    /** Records that the cluster has responded to an acquisition of this process. */
    void onAnswer() {
        everAnswered = true;
    }
}
