package dev.coracle.examples.bank;

import dev.coracle.HostClient;
import dev.coracle.Shards;
import dev.coracle.effects.Once;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The bank's client, which opens the accounts, runs the customers' workload, and audits the balances.
 *
 * @deprecated the demo uses {@link dev.coracle.examples.ledger.Ledger}
 */
@Deprecated
public final class Bank {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final long OPENING_CENTS = 100_000;
    static final long TOTAL_CENTS = OPENING_CENTS * Customers.NAMES.size();
    private static final int POLL_MILLIS = 100;

    private final HostClient client;
    private final Shards<Accounts.Request, Long> shards;
    private final Path statement;

    /** Creates a client. {@code statement} is the file to which the hosts publish the balance changes (bookings). */
    public Bank(HostClient client, Path statement) {
        this.client = client;
        this.statement = statement;
        shards = client.shards(Accounts.SHARDS.name(), Accounts.TYPE);
    }

    /** Opens the accounts of all customers. */
    public void open() throws InterruptedException, ExecutionException {
        for (String name : Customers.NAMES) {
            shards.of(name)
                    .propose(new Accounts.Open(name, OPENING_CENTS), Once.key("open " + name))
                    .get();
        }
    }

    /** Starts a workload that keeps {@code inFlight} requests pending. */
    public Customers serve(int inFlight) {
        return new Customers(shards, inFlight);
    }

    /**
     * Waits until all transfers have completed, and then checks that the balances add up to the opening total and match
     * the published balance changes (bookings).
     *
     * @return the number of bookings
     * @throws IOException if money or an event is missing or duplicated
     */
    public long audit() throws IOException, InterruptedException, ExecutionException {
        // Repeat the check that all shards are idle, because it is not atomic. A shard that was already found idle may
        // still get a message from another shard, and then send a refund.
        for (int round = 0; round < 3; round++) {
            await(
                    "the effects were not carried out",
                    () -> IntStream.range(0, BankHost.SHARDS).allMatch(this::isQuiet));
        }
        Map<String, Long> published = readStatement(statement);
        long total = 0;
        long events = 0;
        for (String name : Customers.NAMES) {
            long balance = shards.of(name).query(new Accounts.Balance(name)).get();
            long bookings = shards.of(name).query(new Accounts.Bookings(name)).get();
            long booked = LongStream.rangeClosed(1, bookings)
                    .map(number -> published.getOrDefault(name + " " + number, 0L))
                    .sum();
            if (booked != balance) {
                throw new IOException("FAILED: " + name + " has " + balance
                        + " cents, and the published bookings add up to " + booked);
            }
            total += balance;
            events += bookings;
        }
        if (total != TOTAL_CENTS) {
            throw new IOException("FAILED: the bank has " + total + " cents instead of " + TOTAL_CENTS);
        }
        return events;
    }

    private boolean isQuiet(int shard) {
        return client.effects(shards.groupName(shard))
                .status()
                .thenApply(status -> status.backlogs().isEmpty() && status.timers() == 0)
                .exceptionally(noLeader -> false)
                .join();
    }

    /**
     * Reads the published balance changes (bookings), and returns their amounts in cents by account and booking number.
     * A restore from a backup loses recent bookings, and their numbers are then reused. If a number occurs twice, the
     * booking with the greater event ID counts.
     */
    private static Map<String, Long> readStatement(Path file) throws IOException {
        Map<String, Long> cents = new HashMap<>();
        for (String line : new TreeSet<>(Files.readAllLines(file))) {
            String[] words = line.split(" ", -1);
            cents.put(words[1] + " " + words[2], Long.parseLong(words[3]));
        }
        return cents;
    }

    static void await(String otherwise, BooleanSupplier condition) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException(otherwise + " within " + TIMEOUT.toSeconds() + " s");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }
}
