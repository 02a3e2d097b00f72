package dev.coracle.examples.ledger;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Page;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The bank's client, which opens the accounts, starts the simulated customers, and audits the balances. */
public final class Ledger {
    /** The timeout for any operation on the hosts. */
    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The total balance of all accounts, in cents. */
    public static final long TOTAL_CENTS = BalanceAuditor.OPENING_CENTS * BalanceAuditor.CUSTOMERS.size();

    private static final int POLL_MILLIS = 100;
    /**
     * The number of times that all shards are checked for pending work. One round is not enough, because the shards are
     * checked one by one and work moves between them. For example, a transfer's message can cause a refund, which in
     * turn publishes an event.
     */
    private static final int QUIET_ROUNDS = 5;

    private final HostClient client;
    private final Entities<Account> accounts;
    private final BankStatementFile statement;
    private final BalanceAuditor audit = new BalanceAuditor();

    /** Creates a client. {@code statement} is the file to which the hosts publish the balance changes (bookings). */
    public Ledger(HostClient client, Path statement) {
        this.client = client;
        this.statement = new BankStatementFile(statement);
        accounts = Entities.of(client, Account.TYPE);
    }

    /** Opens all accounts. */
    public void open() throws InterruptedException, ExecutionException {
        CompletableFuture.allOf(Stream.concat(
                                Stream.of(open(Account.FEES, 0)),
                                BalanceAuditor.CUSTOMERS.stream().map(name -> open(name, BalanceAuditor.OPENING_CENTS)))
                        .toArray(CompletableFuture<?>[]::new))
                .get();
    }

    private CompletableFuture<Void> open(String name, long cents) {
        Account.Open open = new Account.Open(cents);
        return accounts.of(name).call(open, Once.key("open")).thenAccept(booking -> audit.onConfirmed(open, booking));
    }

    /**
     * Starts {@code count} concurrent clients (payers) that send random requests. Call {@link #open} on this object
     * first.
     */
    public TransferWorkload serve(int count) {
        return new TransferWorkload(accounts, audit, count);
    }

    /** Returns how many transfers were charged each fee, as a map from the fee in cents to the number of transfers. */
    public Map<Long, Long> transfersByFee() {
        return audit.transfersByFee();
    }

    /**
     * Sends a deliberately invalid {@code Hold} command, to show that a failing command is rolled back. The command has
     * no duration, so its handler throws after it has deducted the money. Returns the error that the caller receives.
     */
    // This method deliberately passes a null duration, to make the command's handler throw.
    @SuppressWarnings("NullAway")
    public String sendBrokenHold() throws IOException, InterruptedException, ExecutionException {
        try {
            accounts.of(BalanceAuditor.CUSTOMERS.get(0))
                    .call(new Account.Hold(1, null), Once.key("broken"))
                    .get();
        } catch (ExecutionException e) {
            RaftException failure = RaftException.of(e);
            if (failure.kind() != RaftException.Kind.APPLICATION) {
                throw e;
            }
            return String.valueOf(failure.getMessage());
        }
        throw new IOException("FAILED: a hold without a duration has succeeded");
    }

    /**
     * Waits until no money is in transit, and checks the total balance and the published bookings. If this ledger
     * opened the accounts, each balance must also match the responses that the simulated customers received.
     *
     * @return the number of bookings
     * @throws IOException if anything is missing or duplicated
     */
    public long audit() throws IOException, InterruptedException, ExecutionException {
        for (int i = 0; i < QUIET_ROUNDS * LedgerHost.SHARDS; i++) {
            String shard = Account.TYPE.name() + "/" + i % LedgerHost.SHARDS;
            await(shard + " did not finish its timers, messages and events", () -> isQuiet(shard));
        }
        return audit.check(
                accounts.list("", Page.MAX_LIMIT).get().entries().stream()
                        .collect(Collectors.toMap(Page.Entry::key, Page.Entry::value)),
                statement.read());
    }

    private CompletableFuture<Boolean> isQuiet(String shard) {
        return client.effects(shard)
                .status()
                .thenApply(status -> status.backlogs().isEmpty()
                        && status.timers() == 0
                        && status.waitingMessages() == 0
                        && status.parked() == 0);
    }

    /**
     * Polls {@code question} until it returns true, treating a failure as false. On a timeout, fails with the message
     * {@code otherwise}.
     */
    public static void await(String otherwise, Supplier<CompletableFuture<Boolean>> question)
            throws IOException, InterruptedException, ExecutionException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!question.get().exceptionally(failure -> false).get()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException(otherwise + " within " + TIMEOUT.toSeconds() + " s");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }
}
