package dev.coracle.examples.ledger;

import dev.coracle.effects.Once;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Refusal;
import dev.coracle.examples.ledger.Account.Booking;
import dev.coracle.examples.ledger.Account.Hold;
import dev.coracle.examples.ledger.Account.Request;
import dev.coracle.examples.ledger.Account.Transfer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A workload of concurrent clients (payers) that send transfers and temporary holds on money until they are stopped.
 * After each request, a client also resends an earlier request, and checks that the response equals the original one.
 */
public final class TransferWorkload {
    /**
     * The number of completed requests that each simulated customer remembers, so that it can send them again as
     * duplicates.
     */
    private static final int KEPT = 256;

    private static final int RETRY_MILLIS = 50;

    /**
     * A completed request and its response. The response is the resulting balance change, or the error message if the
     * request was refused.
     */
    private record Answered(String from, Request request, Once key, Object answer) {}

    private final Entities<Account> accounts;
    private final BalanceAuditor audit;
    private final Semaphore answered = new Semaphore(0);
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    private volatile boolean stopped;
    private volatile Duration pause = Duration.ZERO;

    TransferWorkload(Entities<Account> accounts, BalanceAuditor audit, int count) {
        this.accounts = accounts;
        this.audit = audit;
        for (int i = 0; i < count; i++) {
            threads.add(CompletableFuture.runAsync(this::run, TransferWorkload::startDaemon));
        }
    }

    private static void startDaemon(Runnable task) {
        Thread thread = new Thread(task, "payer");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        List<Answered> kept = new ArrayList<>();
        while (!stopped) {
            kept.add(pay());
            Answered first = any(kept);
            Object again = send(first.from, first.request, first.key);
            if (!again.equals(first.answer)) {
                throw new IllegalStateException("the repetition of " + first + " got " + again);
            }
            if (kept.size() == KEPT) {
                kept.remove(0);
            }
            answered.release();
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    /**
     * Sends one random request. A few requests are meant to fail. Some draw on the bank's fee account, which often has
     * too little money. Others transfer money to a nonexistent account, and are refunded.
     */
    private Answered pay() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        String from = random.nextInt(20) == 0 ? Account.FEES : any(BalanceAuditor.CUSTOMERS);
        String to = random.nextInt(20) == 0 ? "nobody" : any(BalanceAuditor.CUSTOMERS);
        long cents = random.nextLong(1, 500);
        Request request = random.nextInt(5) == 0 ? new Hold(cents, Duration.ofMillis(500)) : new Transfer(to, cents);
        Once key = Once.key(UUID.randomUUID().toString());
        Object answer = send(from, request, key);
        if (answer instanceof Booking booking) {
            audit.onConfirmed(request, booking);
        }
        return new Answered(from, request, key, answer);
    }

    private static <T> T any(List<T> choices) {
        return choices.get(ThreadLocalRandom.current().nextInt(choices.size()));
    }

    /** Retries a request until its outcome is known. Its idempotency key makes that safe. */
    private Object send(String from, Request request, Once key) {
        long deadlineNanos = System.nanoTime() + 2 * Ledger.TIMEOUT.toNanos();
        while (true) {
            try {
                return accounts.of(from).call(request, key).join();
            } catch (CompletionException e) {
                Optional<Refusal> refusal = Refusal.in(e);
                if (refusal.isPresent()) {
                    return refusal.get().toString();
                }
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw e;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS));
            }
        }
    }

    /** Waits until the given number of additional requests have completed. */
    public void await(int requests) throws IOException, InterruptedException {
        int unused = answered.drainPermits();
        if (!answered.tryAcquire(requests, Ledger.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            finish();
            throw new IOException(requests + " requests were not answered within " + Ledger.TIMEOUT.toSeconds() + " s");
        }
    }

    /** Sets how long each simulated customer waits between requests. The default is no wait. */
    public void setPause(Duration time) {
        pause = time;
    }

    /** Stops sending new requests, without waiting for the pending ones. */
    public void stop() {
        stopped = true;
    }

    /**
     * Stops the simulated customers, and waits for the pending requests. Fails if a request got no response, or two
     * different responses.
     */
    public void finish() throws IOException, InterruptedException {
        stop();
        try {
            for (CompletableFuture<Void> thread : threads) {
                thread.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("FAILED: " + e.getMessage(), e);
        }
    }
}
