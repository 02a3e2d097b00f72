package dev.coracle.examples.bank;

import dev.coracle.Shards;
import dev.coracle.effects.Once;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * A workload that sends transfers and temporary holds on money until it is closed. Each request is sent twice, to
 * simulate a browser that retries after losing its connection.
 *
 * @deprecated the demo uses {@link dev.coracle.examples.ledger.TransferWorkload}
 */
@Deprecated
public final class Customers implements AutoCloseable {
    static final List<String> NAMES =
            IntStream.range(0, 40).mapToObj(i -> "customer-" + i).toList();

    private final Shards<Accounts.Request, Long> bank;
    private final int inFlight;
    private final Semaphore room;
    private final Semaphore answered = new Semaphore(0);
    private final AtomicInteger contradictions = new AtomicInteger();
    private final CompletableFuture<Void> sending;
    private volatile boolean closed;

    Customers(Shards<Accounts.Request, Long> bank, int inFlight) {
        this.inFlight = inFlight;
        room = new Semaphore(inFlight);
        this.bank = bank;
        sending = CompletableFuture.runAsync(this::run, task -> new Thread(task, "customers").start());
    }

    private void run() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        while (!closed) {
            String from = NAMES.get(random.nextInt(NAMES.size()));
            String to = random.nextInt(20) == 0 ? "nobody" : NAMES.get(random.nextInt(NAMES.size()));
            long cents = random.nextLong(1, 500);
            Accounts.Request request = random.nextInt(5) == 0
                    ? new Accounts.Hold(from, cents, Duration.ofSeconds(1))
                    : new Accounts.Transfer(from, to, cents);
            Once key = Once.key(UUID.randomUUID().toString());
            room.acquireUninterruptibly();
            var unused = bank.of(from)
                    .propose(request, key)
                    .thenCombine(bank.of(from).propose(request, key), Long::equals)
                    .whenComplete((same, failure) -> {
                        contradictions.addAndGet(failure == null && !same ? 1 : 0);
                        answered.release(failure == null ? 1 : 0);
                        room.release();
                    });
        }
    }

    /** Waits until the given number of additional requests have succeeded. */
    void await(int requests, Duration timeout) throws IOException, InterruptedException {
        var unused = answered.drainPermits();
        if (!answered.tryAcquire(requests, timeout.toSeconds(), TimeUnit.SECONDS)) {
            throw new IOException(requests + " requests did not succeed within " + timeout.toSeconds() + " s");
        }
    }

    /** Stops sending new requests, without waiting for the pending ones. */
    public void stop() {
        closed = true;
    }

    /** Waits for the pending requests. */
    @Override
    public void close() throws IOException {
        stop();
        sending.join();
        room.acquireUninterruptibly(inFlight);
        if (contradictions.get() > 0) {
            throw new IOException(contradictions + " repeated requests got another result");
        }
    }
}
