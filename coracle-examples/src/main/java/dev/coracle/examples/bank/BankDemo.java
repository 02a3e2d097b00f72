package dev.coracle.examples.bank;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.Shards;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.effects.Once;
import dev.coracle.examples.Folders;
import dev.coracle.examples.HostProcesses;
import dev.coracle.examples.bank.Accounts.Balance;
import dev.coracle.examples.bank.Accounts.Bookings;
import dev.coracle.examples.bank.Accounts.Open;
import dev.coracle.examples.bank.Accounts.Request;
import dev.coracle.node.StorageException;
import dev.coracle.server.Signals;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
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
    private static final long OPENING_CENTS = 100_000;
    private static final int REQUESTS = 200;
    private static final int INTERRUPTED = 130;
    private static final int POLL_MILLIS = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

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
            Shards<Request, Long> bank = client.shards(Accounts.SHARDS.name(), Accounts.TYPE);
            for (String name : Customers.NAMES) {
                bank.of(name)
                        .propose(new Open(name, OPENING_CENTS), Once.key("open " + name))
                        .get();
            }
            String victim = hosts.addresses().get(0);
            print("Sending transfers and holds, each twice, and killing a host (SIGKILL) in the middle");
            try (Customers customers = new Customers(bank)) {
                customers.await(REQUESTS, TIMEOUT);
                hosts.kill(victim);
                customers.await(REQUESTS, TIMEOUT);
            }
            audit(client, hosts);
            print("Taking a backup while the transfers go on");
            try (Customers customers = new Customers(bank)) {
                customers.await(REQUESTS / 2, TIMEOUT);
                client.backup(backup);
                customers.await(REQUESTS / 2, TIMEOUT);
            }
            audit(client, hosts);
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
            audit(client, hosts);
        }
    }

    private static HostClient start(HostProcesses hosts) throws IOException, InterruptedException {
        for (String address : hosts.addresses()) {
            hosts.start(address);
        }
        HostClient client = HostClient.builder()
                .addresses(hosts.addresses())
                .requestTimeout(TIMEOUT)
                .open();
        boolean started = false;
        try {
            await(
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

    /** Waits until no money is on its way, and compares the balances with each other and with the published bookings. */
    private void audit(HostClient client, HostProcesses hosts)
            throws IOException, InterruptedException, ExecutionException {
        Shards<Request, Long> bank = client.shards(Accounts.SHARDS.name(), Accounts.TYPE);
        // A shard that was asked early may get a message from one that is asked later, and answer it with a return.
        for (int round = 0; round < 3; round++) {
            await(
                    "the effects were not carried out",
                    () -> IntStream.range(0, BankHost.SHARDS)
                            .allMatch(shard -> client.effects(bank.groupName(shard))
                                    .status()
                                    .thenApply(status -> status.backlogs().isEmpty() && status.timers() == 0)
                                    .exceptionally(noLeader -> false)
                                    .join()));
        }
        Map<String, Long> published = readStatement(
                BankHost.statement(hosts.directory(hosts.addresses().get(0))));
        long total = 0;
        long events = 0;
        for (String name : Customers.NAMES) {
            long balance = bank.of(name).query(new Balance(name)).get();
            long bookings = bank.of(name).query(new Bookings(name)).get();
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
        long expected = OPENING_CENTS * Customers.NAMES.size();
        if (total != expected) {
            throw new IOException("FAILED: the bank has " + total + " cents instead of " + expected);
        }
        print("  the bank has exactly %,d cents, and all %,d bookings have arrived: ok", total, events);
    }

    /** The cents by account and number. A booking after the restore replaces one that was lost with the hosts, since its id is greater. */
    private static Map<String, Long> readStatement(Path file) throws IOException {
        Map<String, Long> cents = new HashMap<>();
        for (String line : new TreeSet<>(Files.readAllLines(file))) {
            String[] words = line.split(" ", -1);
            cents.put(words[1] + " " + words[2], Long.parseLong(words[3]));
        }
        return cents;
    }

    private static void await(String otherwise, BooleanSupplier condition) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException(otherwise + " within " + TIMEOUT.toSeconds() + " s");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }
}
