package dev.coracle.lab.integration;

import dev.coracle.RaftHostBuilder;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Task;
import java.io.IOException;
import java.util.function.BiConsumer;

/** A task that books an amount once {@link Account#fixed} is set. A release without tasks never loads this class. */
record DepositTask(long cents) {
    static final String NAME = "deposit";

    private static final Task<Account, DepositTask> TASK = Task.of(NAME, DepositTask.class);
    static final EntityType<Account> ACCOUNTS = Account.TYPE.task(TASK);

    static void start(Entity<Account> account, long cents) {
        account.start(NAME, TASK, new DepositTask(cents));
    }

    /** Registers the handler, which reports the account and the idempotency key of each attempt. */
    static void addHandler(RaftHostBuilder host, BiConsumer<String, String> attempts) {
        EntityHost.of(host).handler(TASK, (deposit, attempt) -> {
            attempts.accept(attempt.entityKey(), attempt.idempotencyKey());
            if (!Account.fixed) {
                throw new IOException("the fix is not deployed");
            }
            return new Account.Book(deposit.cents);
        });
    }
}
