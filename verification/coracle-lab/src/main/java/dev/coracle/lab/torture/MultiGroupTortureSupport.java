package dev.coracle.lab.torture;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.commands.WalCommand;
import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.lab.torture.host.EntityBackedMap;
import dev.coracle.lab.torture.host.ShardedMapClient;
import dev.coracle.lab.torture.host.StorageEventLog;
import dev.coracle.lab.torture.host.StorageEventLog.Event;
import dev.coracle.lab.torture.host.TortureHostMain;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * The parts of a torture (fault injection) run that are needed only when it tests multi-group hosts. These parts are
 * remote clients, a bank workload, and checks of the hosts' shared logs.
 *
 * <p>The hosts also run a bank of state machines, with transfers, holds and retried requests. At the end, the total
 * balance must be exact, and the published bookings must add up to each account's balance.
 *
 * <p>With {@code --entities}, the map consists of entities, and the bank is that of {@code demo bank}, with a random
 * fee in each process. Payers retry each request until they know its outcome. Each account must then have exactly the
 * balance and the bookings that follow from those responses, so a single lost or duplicated call, timer or message
 * fails the run. Old idempotency keys must return their original responses, and all replicas must have equal rows.
 */
final class MultiGroupTortureSupport implements AutoCloseable {
    /** The option that makes the {@code torture} command run as a host process. The host's arguments follow it. */
    static final String AS_HOST = "--as-host";

    private static final int MAX_CONNECT_TRIES = 10;

    private final ClusterTortureRun.Options options;
    private final List<ClusterMemberProcess> members;
    private final Path eventFile;
    private final Path statement;
    private final StorageEventLog events;
    private final List<HostClient> clients = new ArrayList<>();
    /** The workload that transfers money between bank accounts, or null until it has started. */
    private @Nullable BankWorkload bank;

    private @Nullable ReplicaMoveWorkload moves;

    MultiGroupTortureSupport(ClusterTortureRun.Options options, List<ClusterMemberProcess> members) {
        this.options = options;
        this.members = members;
        eventFile = options.folder().resolve("events");
        statement = options.folder().resolve("bookings.txt");
        events = new StorageEventLog(eventFile);
    }

    /**
     * Returns the command-line options for each host. Call this after all hosts have addresses. With these options, a
     * host that has lost its files replaces itself automatically.
     */
    List<String> memberOptions() {
        return List.of(
                TortureHostMain.FOUNDERS,
                String.join(",", addresses()),
                TortureHostMain.EVENTS,
                eventFile.toString(),
                TortureHostMain.STATEMENT,
                statement.toString(),
                TortureHostMain.REPLICAS,
                String.valueOf(options.hasMoves() ? ReplicaMoveWorkload.REPLICAS : 0),
                "--on-disk=" + options.isOnDisk(),
                "--hosts",
                "--entities=" + options.hasEntities());
    }

    private List<String> addresses() {
        return members.stream().map(member -> member.process().raftAddress()).toList();
    }

    /** Opens a route through a {@link HostClient}, which chooses the hosts automatically. */
    ReadWriteWorkload.Route connect(Duration timeout) {
        HostClient client = open(timeout);
        for (int tries = 1; ; tries++) {
            try {
                if (options.hasEntities()) {
                    EntityBackedMap entities = EntityBackedMap.of(client);
                    return (member, key, value) -> entities.send(key, value);
                }
                ShardedMapClient map = ShardedMapClient.of(client, options.isOnDisk());
                return (member, key, value) -> map.send(key, value);
            } catch (RaftException late) {
                // Retry: a client's first request loads its classes, which can exceed the timeout on a busy machine.
                if (tries == MAX_CONNECT_TRIES) {
                    throw late;
                }
            }
        }
    }

    private HostClient open(Duration timeout) {
        HostClient client = HostClient.builder()
                .addresses(addresses())
                .requestTimeout(timeout)
                .open();
        clients.add(client);
        return client;
    }

    /** Opens the bank's accounts, and starts its customers. */
    void startBank(Duration timeout) throws IOException, InterruptedException {
        try {
            bank = options.hasEntities()
                    ? BankWorkload.ofEntities(open(timeout), statement)
                    : BankWorkload.ofMachines(() -> open(timeout), statement);
        } catch (ExecutionException e) {
            throw new IOException("the bank's accounts were not opened: " + e.getMessage(), e);
        }
    }

    void startMoves(Duration timeout) {
        if (options.hasMoves()) {
            moves = new ReplicaMoveWorkload(open(timeout), options.seed());
        }
    }

    /** Stops moving replicas between hosts, and checks that all replicas of each group have the same state. */
    List<Check> compareReplicas(Duration timeout) throws IOException, ShellException, InterruptedException {
        if (moves != null) {
            return moves.end();
        }
        return options.hasEntities()
                ? List.of(Check.of(
                        "the replicas have equal rows",
                        ReplicaMoveWorkload.REPLICAS,
                        "of each shard",
                        ReplicaMoveWorkload.differences(open(timeout))))
                : List.of();
    }

    /** Stops the bank's customers, and checks that no money and no events were lost or duplicated. */
    Check auditBank() throws InterruptedException {
        String what = "the bank's money and events are exact";
        try {

            return Check.of(what, Objects.requireNonNull(bank).audit().run(), "bookings", List.of());
        } catch (IOException | ExecutionException e) {
            return new Check(what, false, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Waits until the load has caused log compactions and snapshots. This ensures that the faults also affect those
     * operations, even on a slow machine.
     */
    void awaitHousekeeping(Duration timeout) throws IOException, ShellException, InterruptedException {
        ProcessPoller.until(
                timeout,
                () -> events.count(Event.SEGMENT_FREED) >= members.size()
                        && events.count(Event.SNAPSHOT_WRITTEN) >= members.size());
    }

    /** Kills the hosts, and checks the files that they have left on their disks. */
    List<Check> judge() throws IOException {
        members.forEach(ClusterMemberProcess::kill);
        List<String> damage = new ArrayList<>();
        for (ClusterMemberProcess member : members) {
            StringWriter report = new StringWriter();
            PrintWriter out = new PrintWriter(report);
            CommandLine wal = new CommandLine(new WalCommand()).setOut(out).setErr(out);
            if (wal.execute("verify", member.volume().data().toString()) != CommandLine.ExitCode.OK) {
                damage.add(member.name() + ": " + report.toString().strip());
            }
        }
        int freed = events.count(Event.SEGMENT_FREED);
        int written = events.count(Event.SNAPSHOT_WRITTEN);
        return List.of(
                Check.of("wal verify finds no damage", members.size(), "directories", damage),
                Check.of("housekeeping has freed the shared logs", freed, "segments", List.of()),
                Check.of(
                        "the groups have taken snapshots",
                        written,
                        "written, " + events.count(Event.SNAPSHOT_RECEIVED) + " received from leaders",
                        List.of()));
    }

    @Override
    public void close() {
        if (bank != null) {
            bank.stop().run();
        }
        if (moves != null) {
            moves.stop();
        }
        clients.forEach(HostClient::close);
    }
}
