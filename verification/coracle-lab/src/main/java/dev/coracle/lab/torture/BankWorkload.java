package dev.coracle.lab.torture;

import dev.coracle.HostClient;
import dev.coracle.examples.ledger.Ledger;
import dev.coracle.examples.ledger.TransferWorkload;
import dev.coracle.lab.torture.host.AccountWorkload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/** A running workload of a simulated bank, whose accounts have been opened and whose customers are sending requests. */
record BankWorkload(Runnable stop, BankWorkload.Audit audit) {
    private static final int IN_FLIGHT = 2;

    interface Audit {
        /** Stops the load, checks the balances and the events, and returns the number of bookings. */
        long run() throws IOException, InterruptedException, ExecutionException;
    }

    static BankWorkload ofMachines(Supplier<HostClient> clients, Path statement)
            throws InterruptedException, ExecutionException {
        AccountWorkload customers = new AccountWorkload(clients.get(), IN_FLIGHT);
        return new BankWorkload(customers::stop, () -> customers.audit(clients.get(), statement));
    }

    static BankWorkload ofEntities(HostClient client, Path statement) throws InterruptedException, ExecutionException {
        Ledger bank = new Ledger(client, statement);
        bank.open();
        TransferWorkload payers = bank.serve(2 * IN_FLIGHT);
        payers.setPause(Duration.ofMillis(10));
        return new BankWorkload(payers::stop, () -> {
            payers.finish();
            return bank.audit();
        });
    }
}
