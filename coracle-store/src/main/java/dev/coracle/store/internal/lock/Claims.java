package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.client.Requests;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Makes the claims of one process, each with keys that no other claim ever has. Thread-safe. */
final class Claims {
    private static final long FIRST_ANSWER_NANOS = TimeUnit.SECONDS.toNanos(2);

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

    /**
     * How long an attempt waits at least to learn whether a lock is free. The first ones of a process get the request timeout, since they
     * also connect, load classes and create the lease.
     */
    long firstAnswerNanos() {
        return everAnswered
                ? FIRST_ANSWER_NANOS
                : Math.max(FIRST_ANSWER_NANOS, requests.timeout().toNanos());
    }

    /** An attempt has learned whether its lock is free. */
    void onAnswer() {
        everAnswered = true;
    }
}
