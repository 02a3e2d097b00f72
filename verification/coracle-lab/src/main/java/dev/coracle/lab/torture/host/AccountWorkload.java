package dev.coracle.lab.torture.host;

import dev.coracle.HostClient;
import dev.coracle.Shards;
import dev.coracle.effects.Once;
import dev.coracle.lab.torture.host.AccountStateMachine.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Sends transfers and holds to the {@link AccountStateMachine}, each twice with one idempotency key, and audits them. */
public final class AccountWorkload {
    private static final List<String> NAMES =
            IntStream.range(0, 40).mapToObj(i -> "customer-" + i).toList();
    private static final long OPENING_CENTS = 100_000;
    private static final Duration AUDIT_TIMEOUT = Duration.ofSeconds(60);

    private final int inFlight;
    private final Semaphore permits;
    private final AtomicInteger contradictions = new AtomicInteger();
    private final CompletableFuture<Void> sending;
    private volatile boolean stopped;

    /** Opens the accounts, and starts to keep {@code inFlight} requests pending. */
    public AccountWorkload(HostClient client, int inFlight) throws InterruptedException, ExecutionException {
        this.inFlight = inFlight;
        permits = new Semaphore(inFlight);
        Shards<Request, Long> bank = client.shards(AccountStateMachine.NAME, AccountStateMachine.TYPE);
        for (String name : NAMES) {
            bank.of(name)
                    .propose(new AccountStateMachine.Open(name, OPENING_CENTS), Once.key("open " + name))
                    .get();
        }
        sending = CompletableFuture.runAsync(() -> send(bank), task -> new Thread(task, "customers").start());
    }

    private void send(Shards<Request, Long> bank) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        while (!stopped) {
            String from = NAMES.get(random.nextInt(NAMES.size()));
            String to = random.nextInt(20) == 0 ? "nobody" : NAMES.get(random.nextInt(NAMES.size()));
            long cents = random.nextLong(1, 500);
            Request request = random.nextInt(5) == 0
                    ? new AccountStateMachine.Hold(from, cents)
                    : new AccountStateMachine.Transfer(from, to, cents);
            Once key = Once.key(UUID.randomUUID().toString());
            permits.acquireUninterruptibly();
            var unused = bank.of(from)
                    .propose(request, key)
                    .thenCombine(bank.of(from).propose(request, key), Long::equals)
                    .whenComplete((same, failure) -> {
                        contradictions.addAndGet(failure == null && !same ? 1 : 0);
                        permits.release();
                    });
        }
    }

    /** Stops sending new requests, without waiting for the pending ones. */
    public void stop() {
        stopped = true;
    }

    /**
     * Stops the load, checks that the balances add up and match the events in {@code statement}, and returns the number
     * of those events.
     *
     * @throws IOException if money or an event is missing or duplicated
     */
    public long audit(HostClient client, Path statement) throws IOException, InterruptedException, ExecutionException {
        stop();
        sending.join();
        permits.acquire(inFlight);
        if (contradictions.get() > 0) {
            throw new IOException(contradictions + " repeated requests got another result");
        }
        Shards<Request, Long> bank = client.shards(AccountStateMachine.NAME, AccountStateMachine.TYPE);
        awaitEffects(client, bank);
        // A restore loses recent bookings, whose numbers are then reused. The one with the greater event ID counts.
        Map<String, Long> published = new HashMap<>();
        for (String line : new TreeSet<>(Files.readAllLines(statement))) {
            String[] words = line.split(" ", -1);
            published.put(words[1] + " " + words[2], Long.parseLong(words[3]));
        }
        long missing = OPENING_CENTS * NAMES.size();
        long events = 0;
        for (String name : NAMES) {
            long balance =
                    bank.of(name).query(new AccountStateMachine.Balance(name)).get();
            long bookings =
                    bank.of(name).query(new AccountStateMachine.Bookings(name)).get();
            long booked = LongStream.rangeClosed(1, bookings)
                    .map(number -> published.getOrDefault(name + " " + number, 0L))
                    .sum();
            if (booked != balance) {
                throw new IOException(name + " has " + balance + " cents, and its events add up to " + booked);
            }
            missing -= balance;
            events += bookings;
        }
        if (missing != 0) {
            throw new IOException("the bank's total is off by " + -missing + " cents");
        }
        return events;
    }

    /** Waits until all shards were found idle three times, because an idle shard may still get a message to refund. */
    private static void awaitEffects(HostClient client, Shards<Request, Long> bank)
            throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + AUDIT_TIMEOUT.toNanos();
        for (int idleRounds = 0; idleRounds < 3; Thread.sleep(100)) {
            if (IntStream.range(0, AccountStateMachine.SHARDS)
                    .allMatch(shard -> client.effects(bank.groupName(shard))
                            .status()
                            .thenApply(status -> status.backlogs().isEmpty() && status.timers() == 0)
                            .exceptionally(noLeader -> false)
                            .join())) {
                idleRounds++;
            } else if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException("the effects were not carried out within " + AUDIT_TIMEOUT.toSeconds() + " s");
            }
        }
    }
}
