package dev.coracle.examples.bank;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.examples.HostProcesses;
import dev.coracle.examples.WorkingDirectories;
import dev.coracle.examples.ledger.Ledger;
import dev.coracle.examples.ledger.LedgerHost;
import dev.coracle.examples.ledger.TransferWorkload;
import dev.coracle.node.StorageException;
import dev.coracle.server.Signals;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.rocksdb.RocksDB;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code coracle demo bank} command. */
@Command(
        name = "bank",
        description = "Runs accounts as entities through a failing command, a killed host, a new fee and a"
                + " restore, and checks the total balance.")
public final class BankDemo implements Callable<Integer> {
    private static final int PAYERS = 4;
    private static final int REQUESTS = 50;
    private static final long NEW_FEE_CENTS = 3;
    private static final int INTERRUPTED = 130;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Only picocli reads this field.
    private boolean help;

    @Spec
    private CommandSpec spec;

    /** Creates the command. Called by picocli. */
    public BankDemo() {}

    @Override
    public Integer call() throws IOException {
        // Load a RocksDB class now, because the distribution does not include that library. If it is missing, this
        // process fails with a message that explains how to add it. A child process would fail without that message.
        Class<?> unused = RocksDB.class;
        Signals.onStop(Thread.currentThread()::interrupt);
        Path folder = Files.createTempDirectory("coracle-bank-");
        int status = CommandLine.ExitCode.OK;
        try (HostProcesses hosts = new HostProcesses(folder, LedgerHost.class)) {
            restore(hosts, runAndBackUp(hosts));
        } catch (InterruptedException e) {
            status = INTERRUPTED;
        } catch (IOException | ExecutionException | RaftException | StartException | StorageException e) {
            spec.commandLine().getErr().println("demo bank: " + e.getMessage());
            print("Data and logs are kept in %s", folder);
            return CommandLine.ExitCode.SOFTWARE;
        }
        WorkingDirectories.delete(folder);
        return status;
    }

    private byte[] runAndBackUp(HostProcesses hosts) throws IOException, InterruptedException, ExecutionException {
        print("Starting three hosts with accounts on %d shards", LedgerHost.SHARDS);
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (HostClient client = start(hosts, hosts.addresses())) {
            Ledger bank = awaitBank(client, hosts);
            bank.open();
            print("Sending a hold without a duration");
            print("  only that call fails: %s", bank.sendBrokenHold());
            String victim = hosts.addresses().get(0);
            awaitCanStop(client, victim);
            print("Sending transfers and holds, with retries, and killing a host (SIGKILL) in the middle");
            TransferWorkload payers = bank.serve(PAYERS);
            try {
                payers.await(REQUESTS);
                hosts.kill(victim);
                payers.await(REQUESTS);
                // Slow down the simulated customers, because the restarting hosts need the CPU.
                payers.setPause(Duration.ofMillis(500));
                deploy(hosts, client, victim);
                payers.setPause(Duration.ZERO);
                payers.await(REQUESTS / 2);
                print("Taking a backup while the transfers continue");
                client.backup(backup);
                payers.await(REQUESTS / 2);
                payers.finish();
            } finally {
                payers.stop();
            }
            bank.transfersByFee().forEach((fee, count) -> print("  transfers with a fee of %d: %,d", fee, count));
            if (!bank.transfersByFee().containsKey(NEW_FEE_CENTS)) {
                throw new IOException("FAILED: no transfer has cost the new fee");
            }
            audit(bank);
        }
        return backup.toByteArray();
    }

    private void deploy(HostProcesses hosts, HostClient client, String killed)
            throws IOException, InterruptedException, ExecutionException {
        print("Deploying a fee of %d cents, host by host", NEW_FEE_CENTS);
        for (String address : hosts.addresses()) {
            if (!address.equals(killed)) {
                awaitCanStop(client, address);
                hosts.stop(address, Ledger.TIMEOUT);
            }
            hosts.start(address, List.of("-D" + LedgerHost.FEE_PROPERTY + "=" + NEW_FEE_CENTS));
            print("  %s starts with the new fee", address);
        }
    }

    /**
     * Waits until the cluster reports, without any warning, that the host can be stopped safely. A warning would mean
     * that some Raft group does not have enough voters yet.
     */
    private static void awaitCanStop(HostClient client, String address)
            throws IOException, InterruptedException, ExecutionException {
        Ledger.await(
                "the other hosts did not catch up",
                () -> client.members()
                        .thenApply(members -> members.stream()
                                .filter(member -> member.address().equals(address))
                                .findAny()
                                .orElseThrow())
                        .thenCompose(member -> client.canStop(member.id()))
                        .thenApply(check ->
                                check.allowsRestart() && check.remarks().isEmpty()));
    }

    private void restore(HostProcesses hosts, byte[] backup)
            throws IOException, InterruptedException, ExecutionException, StartException, StorageException {
        print("Losing all hosts with their disks, and restoring that backup on a new one");
        for (String address : hosts.addresses()) {
            hosts.kill(address);
            WorkingDirectories.delete(hosts.directory(address));
        }
        StoppedHost.restore(
                hosts.directory(hosts.addresses().get(0)),
                StoppedHost.Source.host(new ByteArrayInputStream(backup)).publishing());
        try (HostClient client = start(hosts, hosts.addresses().subList(0, 1))) {
            audit(awaitBank(client, hosts));
        }
    }

    private static HostClient start(HostProcesses hosts, List<String> addresses) throws IOException {
        for (String address : addresses) {
            hosts.start(address);
        }
        return HostClient.builder()
                .addresses(addresses)
                .requestTimeout(Ledger.TIMEOUT)
                .open();
    }

    private static Ledger awaitBank(HostClient client, HostProcesses hosts)
            throws IOException, InterruptedException, ExecutionException {
        Ledger.await(
                "the hosts did not start",
                () -> client.status()
                        .thenApply(host -> !host.groups().isEmpty()
                                && host.groups().stream().allMatch(group -> group.leader() != 0)));
        return new Ledger(
                client, LedgerHost.statement(hosts.directory(hosts.addresses().get(0))));
    }

    private void audit(Ledger bank) throws IOException, InterruptedException, ExecutionException {
        print(
                "  the bank has exactly %,d cents, and all %,d bookings have arrived: ok",
                Ledger.TOTAL_CENTS, bank.audit());
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }
}
