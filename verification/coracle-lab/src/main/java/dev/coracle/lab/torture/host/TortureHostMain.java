package dev.coracle.lab.torture.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.coracle.GroupType;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.RaftStatus;
import dev.coracle.StartException;
import dev.coracle.entities.Entities;
import dev.coracle.examples.demo.MemstoreHttpClient.Answer;
import dev.coracle.examples.ledger.LedgerHost;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;

/**
 * The program of a host process in the torture test. It accepts the arguments of the memstore example server and serves
 * the part of its web API that the test uses, so the same test code works for both.
 */
public final class TortureHostMain {
    /** The option that lists the addresses of all hosts, separated by commas. */
    public static final String FOUNDERS = "--founders";
    /** The option that names the file for {@link StorageEventLog}. */
    public static final String EVENTS = "--events";
    /** The option that names the file to which the bank workload publishes its balance changes (bookings). */
    public static final String STATEMENT = "--statement";

    /** The option that sets the number of replicas of each shard. 0 means a replica on every host. */
    public static final String REPLICAS = "--replicas";

    /**
     * The separator, in the response to a stale read, between the value and the member ID of the replica that served
     * it.
     */
    public static final String BY_REPLICA = ", replica ";

    private static final int SEGMENT_BYTES = 256 << 10;

    private final RaftHost host;

    private final List<String> founders;
    private final KeyValueService map;

    private TortureHostMain(RaftHost host, KeyValueService map, List<String> founders) {
        this.host = host;
        this.map = map;
        this.founders = founders;
    }

    /** Runs a host until it stops or the thread is interrupted, and returns why it has stopped or did not start. */
    public static String run(List<String> arguments, boolean isOnDisk, boolean hasEntities)
            throws IOException, InterruptedException {
        List<String> founders = List.of(option(arguments, FOUNDERS).split(",", -1));
        GroupType<KeyValueStateMachine.Request, String, KeyValueStateMachine> type = ShardedMapClient.type(isOnDisk);
        int replicas = Integer.parseInt(option(arguments, REPLICAS));
        Path statement = Path.of(option(arguments, STATEMENT));
        RaftHostBuilder builder = hasEntities
                ? withEntities(statement)
                : withMachines(replicas == 0 ? type : type.replicas(replicas), statement);
        try (RaftHost host = builder.raftAddress(option(arguments, "--raft-addr"))
                .dataDirectory(Path.of(option(arguments, "--data-dir")))
                .founders(founders.toArray(String[]::new))
                .segmentBytes(SEGMENT_BYTES)
                .storageObserver(new StorageEventLog(Path.of(option(arguments, EVENTS))))
                .start()) {
            KeyValueService map = hasEntities
                    ? new EntityBackedMap(Entities.of(host, EntityBackedMap.TYPE))
                    : new StateMachineBackedMap(
                            host, type, new ShardedMapClient(host.shards(ShardedMapClient.NAME, type)));
            new TortureHostMain(host, map, founders)
                    .serve(HostPort.parse(option(arguments, "--web-server"), "address"));
            return host.stopped().get().text();
        } catch (StartException | StorageException | ExecutionException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static RaftHostBuilder withMachines(GroupType<?, ?, ?> map, Path statement) {
        return AccountStateMachine.declare(RaftHost.builder(), statement)
                .shards(ShardedMapClient.NAME, map, ShardedMapClient.SHARDS);
    }

    /**
     * Returns a host builder for the entity workloads. Each process picks a random fee for transfers between bank
     * accounts. This simulates hosts that run different releases of the application. Snapshots are taken frequently, so
     * that a host that was down for a few seconds has to catch up from a snapshot.
     */
    private static RaftHostBuilder withEntities(Path statement) {
        System.setProperty(
                LedgerHost.FEE_PROPERTY,
                String.valueOf(ThreadLocalRandom.current().nextInt(1, 10)));
        UnaryOperator<GroupType<?, ?, ?>> settings =
                type -> type.snapshotEntries(150).catchUpEntries(20);
        return LedgerHost.declare(RaftHost.builder(), settings, statement)
                .shards(
                        ShardedMapClient.NAME,
                        settings.apply(EntityBackedMap.TYPE.groupType()),
                        EntityBackedMap.SHARDS);
    }

    private static String option(List<String> arguments, String name) {
        return arguments.get(arguments.indexOf(name) + 1);
    }

    private void serve(HostPort address) throws IOException {
        // Set TCP_NODELAY. Otherwise each response waits 40 ms for the acknowledgment of its header.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        HttpServer server = HttpServer.create(new InetSocketAddress(address.host(), address.port()), 0);
        server.setExecutor(Executors.newCachedThreadPool());
        server.createContext("/", this::respond);
        server.start();
    }

    private void respond(HttpExchange exchange) throws IOException {
        Answer answer;
        try {
            answer = answer(
                    exchange.getRequestURI().getPath().split("/", -1),
                    exchange.getRequestURI().getQuery() != null);
        } catch (RuntimeException e) {
            answer = new Answer(500, e.toString());
        }
        try (exchange) {
            exchange.sendResponseHeaders(answer.status(), 0);
            exchange.getResponseBody().write(answer.text().getBytes(UTF_8));
        }
    }

    private Answer answer(String[] path, boolean isStale) {
        return switch (path[1]) {
            case "store" -> {
                long key = Long.parseLong(path[2]);
                yield isStale ? map.readStale(key) : map.send(key, path.length > 3 ? path[3] : null);
            }
            case "leader" -> leader();
            case "digest" -> digest();
            default -> new Answer(200, host.status().toString());
        };
    }

    /**
     * Responds with this host's position in the list of initial hosts (starting at 1) if it leads the root group, and
     * with 503 otherwise. The position is used instead of the host's ID, because the ID changes when the host is
     * replaced.
     */
    private Answer leader() {
        return host.memberStatus().join().leader() == host.id()
                ? new Answer(200, String.valueOf(founders.indexOf(host.raftAddress()) + 1))
                : new Answer(503, "another host leads");
    }

    /**
     * Responds with hashes of the key-value map's contents. Responds with an error unless this host is ready, every
     * Raft group has its full number of voters, and no voter is on a host that has been replaced.
     */
    private Answer digest() {
        RaftStatus own = host.memberStatus().join();
        if (!own.isReady()) {
            return new Answer(503, own.activity().unreadyReason());
        }
        PlacementStatus places = host.placement().join();
        List<Long> hosts = places.hosts().stream().map(PlacementStatus.Host::id).toList();
        if (hosts.size() != founders.size()
                || !places.obstacles().isEmpty()
                || places.groups().stream().noneMatch(group -> isShard(group.name()))) {
            return new Answer(503, places.toString());
        }

        for (PlacementStatus.Group group : places.groups()) {
            boolean isWhole = group.replicas() > 0
                    ? hosts.containsAll(group.hosts()) && group.hosts().size() >= group.replicas()
                    : host.status(group.name()).orElseThrow().voters().equals(hosts);
            if (!isWhole) {
                return new Answer(503, "the hosts are " + hosts + ", and " + group);
            }
        }
        List<String> hashes = new ArrayList<>();
        int count = 0;
        for (String summary : map.summaries(
                places.groups().stream().filter(group -> isShard(group.name())).toList())) {
            String[] parts = summary.split(" ", -1);
            count += Integer.parseInt(parts[0]);
            hashes.add(parts[1]);
        }
        return new Answer(200, "{\"entries\": " + count + ", \"shards\": \"" + String.join(" ", hashes) + "\"}");
    }

    private static boolean isShard(String group) {
        return group.startsWith(ShardedMapClient.NAME + "/");
    }
}
