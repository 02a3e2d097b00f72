package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.client.Requests;
import java.util.concurrent.atomic.AtomicLong;

/** Makes the claims of one process, each with keys that no other claim ever has. Thread-safe. */
final class Claims {

    private final Requests requests;
    private final AtomicLong numbers = new AtomicLong();

    // Two, so that a release never waits behind a crowd that arrives.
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

    /** An attempt has learned whether its lock is free. */
    void onAnswer() {
        everAnswered = true;
    }
}
