package dev.coracle.examples.bank;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.examples.Folders;
import dev.coracle.examples.HostProcesses;
import dev.coracle.node.StorageException;
import dev.coracle.server.Signals;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code coracle demo bank}. */
@Command(
        name = "bank",
        description =
                "Runs accounts on three hosts, kills one, restores a backup that was taken under load, and counts the money.")
public final class BankDemo implements Callable<Integer> {
    private static final int IN_FLIGHT = 16;
    private static final int REQUESTS = 200;
    private static final int INTERRUPTED = 130;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // The parser ends when it is set.
    private boolean help;

    @Spec
    private CommandSpec spec;

    /** For picocli. */
    public BankDemo() {}

    @Override
    public Integer call() throws IOException {
        Signals.onStop(Thread.currentThread()::interrupt);
        Path folder = Files.createTempDirectory("coracle-bank-");
        int status = CommandLine.ExitCode.OK;
        try (HostProcesses hosts = new HostProcesses(folder, BankHost.class)) {
            restore(hosts, runAndBackUp(hosts));
        } catch (InterruptedException e) {
            status = INTERRUPTED;
        } catch (IOException | ExecutionException | RaftException | StartException | StorageException e) {
            spec.commandLine().getErr().println("demo bank: " + e.getMessage());
            print("Data and logs are kept in %s", folder);
            return CommandLine.ExitCode.SOFTWARE;
        }
        Folders.delete(folder);
        return status;
    }

    private byte[] runAndBackUp(HostProcesses hosts) throws IOException, InterruptedException, ExecutionException {
        print("Starting three hosts with %d accounts on %d shards", Customers.NAMES.size(), BankHost.SHARDS);
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (HostClient client = start(hosts)) {
            Bank bank = bank(client, hosts);
            bank.open();
            String victim = hosts.addresses().get(0);
            print("Sending transfers and holds, each twice, and killing a host (SIGKILL) in the middle");
            try (Customers customers = bank.serve(IN_FLIGHT)) {
                customers.await(REQUESTS, Bank.TIMEOUT);
                hosts.kill(victim);
                customers.await(REQUESTS, Bank.TIMEOUT);
            }
            audit(bank);
            print("Taking a backup while the transfers go on");
            try (Customers customers = bank.serve(IN_FLIGHT)) {
                customers.await(REQUESTS / 2, Bank.TIMEOUT);
                client.backup(backup);
                customers.await(REQUESTS / 2, Bank.TIMEOUT);
            }
            audit(bank);
        }
        return backup.toByteArray();
    }

    private void restore(HostProcesses hosts, byte[] backup)
            throws IOException, InterruptedException, ExecutionException, StartException, StorageException {
        print("Losing all hosts with their disks, and restoring that backup");
        for (String address : hosts.addresses()) {
            hosts.kill(address);
            Folders.delete(hosts.directory(address));
        }
        StoppedHost.restore(
                hosts.directory(hosts.addresses().get(0)),
                StoppedHost.Source.host(new ByteArrayInputStream(backup)).publishing());
        try (HostClient client = start(hosts)) {
            audit(bank(client, hosts));
        }
    }

    private static HostClient start(HostProcesses hosts) throws IOException, InterruptedException {
        for (String address : hosts.addresses()) {
            hosts.start(address);
        }
        HostClient client = HostClient.builder()
                .addresses(hosts.addresses())
                .requestTimeout(Bank.TIMEOUT)
                .open();
        boolean started = false;
        try {
            Bank.await(
                    "the hosts did not start",
                    () -> client.status()
                            .thenApply(host -> !host.groups().isEmpty()
                                    && host.groups().stream().allMatch(group -> group.leader() != 0))
                            .exceptionally(notListening -> false)
                            .join());
            started = true;
            return client;
        } finally {
            if (!started) {
                client.close();
            }
        }
    }

    private static Bank bank(HostClient client, HostProcesses hosts) {
        return new Bank(
                client, BankHost.statement(hosts.directory(hosts.addresses().get(0))));
    }

    private void audit(Bank bank) throws IOException, InterruptedException, ExecutionException {
        print(
                "  the bank has exactly %,d cents, and all %,d bookings have arrived: ok",
                Bank.TOTAL_CENTS, bank.audit());
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }
}
