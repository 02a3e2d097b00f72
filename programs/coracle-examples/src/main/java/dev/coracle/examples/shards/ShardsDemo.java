package dev.coracle.examples.shards;

import dev.coracle.GroupStatus;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftException;
import dev.coracle.Shards;
import dev.coracle.examples.HostProcesses;
import dev.coracle.examples.WorkingDirectories;
import dev.coracle.examples.shards.MapShardStateMachine.Get;
import dev.coracle.examples.shards.MapShardStateMachine.Put;
import dev.coracle.examples.shards.MapShardStateMachine.Request;
import dev.coracle.server.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code demo shards} command. It starts three hosts that serve a sharded map, and kills one of them while a client
 * writes to the map. It then adds a fourth host and reads all entries back.
 */
@Command(
        name = "shards",
        description =
                "Starts three hosts of a map with 16 shards, kills one, adds a fourth, and checks that nothing is lost.")
public final class ShardsDemo implements Callable<Integer> {
    private static final int KEYS = 2_000;
    private static final int INTERRUPTED = 130;
    private static final int POLL_MILLIS = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Picocli accesses this field through reflection.
    private boolean help;

    @Spec
    private CommandSpec spec;

    /** Creates the command. Called by picocli. */
    public ShardsDemo() {}

    @Override
    public Integer call() throws IOException {
        Signals.onStop(Thread.currentThread()::interrupt);
        Path folder = Files.createTempDirectory("coracle-shards-");
        int status = CommandLine.ExitCode.SOFTWARE;
        try (HostProcesses hosts = new HostProcesses(folder, ShardedMapServer.class);
                HostClient client = HostClient.builder()
                        .addresses(hosts.addresses())
                        .requestTimeout(TIMEOUT)
                        .open()) {
            if (run(hosts, client)) {
                status = CommandLine.ExitCode.OK;
            }
        } catch (InterruptedException e) {
            status = INTERRUPTED;
        } catch (IOException | ExecutionException | RaftException e) {
            spec.commandLine().getErr().println("demo shards: " + e.getMessage());
        }
        if (status == CommandLine.ExitCode.SOFTWARE) {
            print("Data and logs are kept in %s", folder);
        } else {
            WorkingDirectories.delete(folder);
        }
        return status;
    }

    private boolean run(HostProcesses hosts, HostClient client)
            throws IOException, InterruptedException, ExecutionException {
        print("Starting three hosts with %d shards", ShardedMapServer.SHARDS);
        for (String address : hosts.addresses()) {
            hosts.start(address);
        }
        awaitLeaders(client, 3);
        Shards<Request, String> map = client.shards(ShardedMapServer.MAP, MapShardStateMachine.TYPE);
        Member victim = client.members().get().get(0);

        print("Writing %,d keys, and killing host %d (SIGKILL) in the middle", KEYS, victim.id());
        putAll(map, 0, KEYS / 2).get();
        CompletableFuture<?> secondHalf = putAll(map, KEYS / 2, KEYS);
        hosts.kill(victim.address());
        secondHalf.get();
        awaitLeaders(client, 2);

        print("Starting host %d again", victim.id());
        hosts.start(victim.address());
        awaitLeaders(client, 3);

        print("Starting a fourth host");
        hosts.add();
        showMoves(client);

        List<CompletableFuture<Boolean>> reads = IntStream.range(0, KEYS)
                .mapToObj(i -> map.of(key(i)).query(new Get(key(i))).thenApply(value(i)::equals))
                .toList();
        int found = 0;
        for (CompletableFuture<Boolean> read : reads) {
            found += read.get() ? 1 : 0;
        }
        print("%,d of %,d acknowledged writes read back: %s", found, KEYS, found == KEYS ? "ok" : "FAILED");
        return found == KEYS;
    }

    private static CompletableFuture<?> putAll(Shards<Request, String> map, int from, int to) {
        return CompletableFuture.allOf(IntStream.range(from, to)
                .mapToObj(i -> put(map, new Put(key(i), value(i))))
                .toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Writes a key, and retries once on failure, because the demo may kill a host during the write. Each key has one
     * writer and one value here, so the retry is harmless.
     */
    private static CompletableFuture<String> put(Shards<Request, String> map, Put put) {
        return map.of(put.key())
                .propose(put)
                .exceptionallyCompose(failure -> map.of(put.key()).propose(put));
    }

    /** Waits until the shards' leaders are spread evenly over the given number of hosts, and prints them. */
    private void awaitLeaders(HostClient client, int hosts) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() - deadlineNanos < 0) {
            Map<Long, Long> led = client
                    .status()
                    .thenApply(status -> status.groups())
                    // The status request can fail while the hosts are still starting. The loop then tries again.
                    .exceptionally(failure -> List.of())
                    .join()
                    .stream()
                    .collect(Collectors.groupingBy(GroupStatus::leader, TreeMap::new, Collectors.counting()));
            if (led.size() == hosts
                    && !led.containsKey(0L)
                    && led.values().stream().allMatch(count -> count >= ShardedMapServer.SHARDS / 3)) {
                led.forEach((host, count) -> print("  host %d leads %d shards", host, count));
                return;
            }
            Thread.sleep(POLL_MILLIS);
        }
        throw new IOException(hosts + " hosts did not share the leaderships within " + TIMEOUT.toSeconds() + " s");
    }

    /** Prints each replica's move to the fourth host, until the replicas are balanced. */
    private void showMoves(HostClient client) throws IOException, InterruptedException, ExecutionException {
        Set<String> shown = new HashSet<>();
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() - deadlineNanos < 0) {
            PlacementStatus status = client.placement().get();
            for (PlacementStatus.Move move : status.moving()) {
                if (!move.from().isEmpty() && shown.add(move.group())) {
                    print(
                            "  %s moves from host %d to host %d",
                            move.group(), move.from().get(0), move.to());
                }
            }
            if (status.isSettled()
                    && status.hosts().size() == 4
                    && status.hosts().stream().allMatch(host -> host.replicas() > 0)) {
                status.hosts().forEach(host -> print("  host %d has %d replicas", host.id(), host.replicas()));
                return;
            }
            Thread.sleep(POLL_MILLIS);
        }
        throw new IOException("the fourth host did not get its share within " + TIMEOUT.toSeconds() + " s");
    }

    private static String key(int number) {
        return "key-" + number;
    }

    private static String value(int number) {
        return "value-" + number;
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }
}
