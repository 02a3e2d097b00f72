package dev.coracle.lab.integration;

import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.effects.Event;
import dev.coracle.effects.Once;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** The hosts, clients and tools of one version for groups of {@link Till}. It runs on the jars of a release and on those of this build. */
public final class TillParticipant implements Side, AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    /** By address. */
    private final Map<String, RaftHost> hosts = new HashMap<>();

    private final List<Event<Long>> published = new CopyOnWriteArrayList<>();
    private volatile CompletableFuture<Boolean> mayPublish = CompletableFuture.completedFuture(true);
    private long aheadMillis;

    public static void main(String[] arguments) {
        new TillParticipant().serve();
    }

    /** The order is a verb, the address of a host or an empty text, and further arguments. */
    @Override
    public String perform(String... order) throws Exception {
        String address = order[1];
        switch (order[0]) {
            case "origin" -> {
                return String.valueOf(
                        RaftHost.class.getProtectionDomain().getCodeSource().getLocation());
            }
            case "start" -> hosts.put(address, start(address, Path.of(order[2]), order[3]));
            case "stop" -> hosts.remove(address).close();
            case "start later hosts in the future" ->
                aheadMillis = Till.FUTURE.toEpochMilli() - System.currentTimeMillis();
            case "block events" -> mayPublish = new CompletableFuture<>();
            case "unblock events" -> mayPublish.complete(true);
            case "events" -> {
                return published.stream()
                        .filter(event -> event.group().equals(order[2]))
                        .map(event -> event.id() + " " + event.source() + " " + event.time() + "=" + event.value())
                        .collect(Collectors.joining(","));
            }
            case "sum" -> {
                return "" + replica(address, order[2]).read(Till::value).join();
            }
            case "first index" -> {
                return "" + replica(address, order[2]).status().firstIndex();
            }
            case "term as leader" -> {
                Raft<?, ?, ?> replica = replica(address, order[2]);
                return replica.isLeader() ? "" + replica.term() : "";
            }
            case "restore" -> {
                try (InputStream in = Files.newInputStream(Path.of(order[2]))) {
                    StoppedHost.restore(Path.of(order[3]), StoppedHost.Source.host(in));
                }
            }
            default -> {
                try (HostClient client = HostClient.builder()
                        .addresses(address)
                        .requestTimeout(PATIENCE)
                        .open()) {
                    return performAs(client, order);
                }
            }
        }
        return "";
    }

    private static String performAs(HostClient client, String[] order) throws Exception {
        String name = order[2];
        switch (order[0]) {
            case "propose" -> {
                return ""
                        + client.client(name, Till.typeOf(name))
                                .propose(order[3], Once.key(order[4]))
                                .join();
            }
            case "pending" -> {
                return Till.pending(client.effects(name).status().join());
            }
            case "verify" -> {
                return client.verify(name, PATIENCE).join().problems().toString();
            }
            case "hosts" -> {
                return client.placement().join().groups().stream()
                        .filter(group -> group.name().equals(name))
                        .flatMap(group -> group.hosts().stream())
                        .toList()
                        .toString();
            }
            case "create" -> client.create(name, Till.TENANT).join();
            case "delete" -> client.delete(name).join();
            case "move" ->
                client.move(name, Long.parseLong(order[3]), Long.parseLong(order[4]))
                        .join();
            case "backup" -> {
                try (OutputStream out = Files.newOutputStream(Path.of(name))) {
                    client.backup(out);
                }
            }
            default -> throw new IllegalArgumentException(order[0]);
        }
        return "";
    }

    private RaftHost start(String address, Path directory, String join) throws Exception {
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(address)
                .dataDirectory(directory)
                .requestTimeout(PATIENCE)
                .tickInterval(Duration.ofMillis(50))
                .segmentBytes(64 << 10)
                .shards("tills", Till.TILL, 1)
                .type(Till.TENANT)
                .publisher(Till.SUMS, events -> mayPublish.thenRun(() -> published.addAll(events)));
        if (aheadMillis > 0) {
            builder.group("future", Till.TILL);
        }
        return Till.start(join.isEmpty() ? builder : builder.join(join), aheadMillis);
    }

    private Raft<String, Long, Till> replica(String address, String group) {
        return hosts.get(address).replica(group, Till.typeOf(group)).orElseThrow();
    }

    @Override
    public void close() {
        hosts.values().forEach(RaftHost::close);
    }
}
