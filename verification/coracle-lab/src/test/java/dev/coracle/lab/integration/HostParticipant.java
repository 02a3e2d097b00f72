package dev.coracle.lab.integration;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.HostStatus;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.lab.integration.Participant.SumOnDisk;
import dev.coracle.lab.integration.ReleasedMemberTest.Sum;
import dev.coracle.store.Store;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * The hosts, clients and tools of one version. The hosts have two shards, a group on disk and the store, and each of these four
 * adds numbers up. The same class runs on the jars of a release and on those of this build.
 */
public final class HostParticipant implements Side, AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String COUNTER = "sum";
    private static final GroupType<Long, Long, Sum> HEAP = GroupType.of(
                    "heap", group -> new Sum(), Codec.int64(), Codec.int64())
            .catchUpEntries(1);
    private static final GroupType<Long, Long, SumOnDisk> DISK = GroupType.of(
                    "disk", group -> new SumOnDisk(), Codec.int64(), Codec.int64())
            .catchUpEntries(1);

    /** By address. */
    private final Map<String, RaftHost> hosts = new HashMap<>();

    public static void main(String[] arguments) {
        new HostParticipant().serve();
    }

    /** The order is a verb, the address of a host, and further arguments. */
    @Override
    public String perform(String... order) throws Exception {
        String address = order[1];
        RaftHost host = hosts.get(address);
        switch (order[0]) {
            case "origin" -> {
                return String.valueOf(
                        RaftHost.class.getProtectionDomain().getCodeSource().getLocation());
            }
            case "start" ->
                hosts.put(address, builder(address, Path.of(order[2]), order[3]).start());
            case "stop" -> hosts.remove(address).close();
            case "leave" -> {
                host.leave().join();
                hosts.remove(address).close();
            }
            case "lead" ->
                replicas(host)
                        .forEach(replica -> replica.transferLeadership(replica.id())
                                .exceptionally(failure -> null)
                                .join());
            case "leads" -> {
                return String.valueOf(replicas(host).allMatch(Raft::isLeader));
            }
            case "terms" -> {
                return replicas(host).map(Raft::term).toList().toString();
            }
            case "snapshot" ->
                replicas(host).forEach(replica -> replica.snapshot().join());
            case "has cut its logs" -> {
                return String.valueOf(replicas(host)
                        .filter(replica -> replica.clusterId() != storeId(host))
                        .allMatch(replica -> replica.status().firstIndex() > 5));
            }
            case "verify" -> {
                return replicas(host)
                        .flatMap(replica -> replica.verify(PATIENCE).join().problems().stream())
                        .toList()
                        .toString();
            }
            case "add" -> {
                try (Store store = Store.builder().requestTimeout(PATIENCE).on(host)) {
                    return add(host::client, store);
                }
            }
            case "add as client" -> {
                try (HostClient client = connect(address);
                        Store store = Store.builder().requestTimeout(PATIENCE).connect(to -> to.addresses(address))) {
                    return add(client::client, store);
                }
            }
            case "voters as client" -> {
                try (HostClient client = connect(address)) {
                    return client.members().join().stream()
                            .map(member -> client.status(member).join())
                            .map(HostStatus::groups)
                            .flatMap(List::stream)
                            .map(group -> group.state() + " " + group.voters().size())
                            .distinct()
                            .toList()
                            .toString();
                }
            }
            case "backup as client" -> {
                try (HostClient client = connect(address);
                        OutputStream out = Files.newOutputStream(Path.of(order[2]))) {
                    client.backup(out);
                }
            }
            case "restore" -> {
                try (InputStream in = Files.newInputStream(Path.of(order[2]))) {
                    StoppedHost.restore(Path.of(order[3]), StoppedHost.Source.host(in));
                }
            }
            default -> throw new IllegalArgumentException(order[0]);
        }
        return "";
    }

    static RaftHostBuilder builder(String address, Path directory, String join) {
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(address)
                .dataDirectory(directory)
                .requestTimeout(PATIENCE)
                .tickInterval(Duration.ofMillis(50))
                .segmentBytes(64 << 10)
                .shards("heap", HEAP, 2)
                .group("disk", DISK)
                .group(Store.GROUP, Store.TYPE);
        return join.isEmpty() ? builder : builder.join(join);
    }

    private static HostClient connect(String address) {
        return HostClient.builder().addresses(address).requestTimeout(PATIENCE).open();
    }

    private static Stream<Raft<?, ?, ?>> replicas(RaftHost host) {
        return host.groups().keySet().stream().map(name -> host.replica(name).orElseThrow());
    }

    private static long storeId(RaftHost host) {
        return host.replica(Store.GROUP).orElseThrow().clusterId();
    }

    /** Adds 1 in each group, and returns the sums that differ. */
    private static String add(
            BiFunction<String, GroupType<Long, Long, ?>, RaftClient<Long, Long>> clients, Store store) {
        Stream<Long> sums = Stream.of(
                        clients.apply("heap/0", HEAP), clients.apply("heap/1", HEAP), clients.apply("disk", DISK))
                .map(client -> client.openSession().join().propose(1L).join());
        return Stream.concat(sums, Stream.of(store.counter(COUNTER).add(1)))
                .distinct()
                .toList()
                .toString();
    }

    @Override
    public void close() {
        hosts.values().forEach(RaftHost::close);
    }
}
