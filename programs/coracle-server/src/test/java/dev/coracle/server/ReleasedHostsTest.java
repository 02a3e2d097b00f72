package dev.coracle.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.SessionId;
import dev.coracle.StoppedHost;
import dev.coracle.ValueStateMachine;
import dev.coracle.rocksdb.RocksDbStateMachine;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.store.Contender;
import dev.coracle.store.LockState;
import dev.coracle.store.Store;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The hosts that released versions left behind, and their backups, go on with this one. */
@Tag("slow")
@Timeout(120)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored hosts listen on addresses like 127.86.8.1")
class ReleasedHostsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static final GroupType<Long, Long, Sum> SUM = GroupType.of(
                    "sum", group -> new Sum(), Codec.int64(), Codec.int64())
            .commandVersion(number -> number == -1 ? 2 : 0);

    private static final GroupType<Put, String, Table> TABLE = GroupType.of(
                    "Rows.v1", group -> new Table(), Codec.records(Put.class), Codec.utf8())
            .kind(ClusterKind.application("rows"));

    static final class Sum extends ValueStateMachine<Long, Long, Long> {
        Sum() {
            super(0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum + number));
        }
    }

    public record Put(String key, String value) {}

    static final class Table extends RocksDbStateMachine<Put, String> {
        @Override
        public String apply(Put command) {
            byte[] earlier = get(command.key().getBytes(UTF_8));
            put(command.key().getBytes(UTF_8), command.value().getBytes(UTF_8));
            return earlier == null ? "" : new String(earlier, UTF_8);
        }

        List<String> rows() {
            List<String> rows = new ArrayList<>();
            scan(new byte[0], (key, value) -> rows.add(new String(key, UTF_8) + "=" + new String(value, UTF_8) + "\n"));
            return rows;
        }
    }

    @TempDir
    private Path folder;

    private final List<RaftHost> started = new CopyOnWriteArrayList<>();

    static List<Path> versions() throws IOException {
        return Released.versionsWith("hosts.tar.gz");
    }

    @AfterEach
    void closeAll() {
        started.forEach(RaftHost::close);
    }

    @ParameterizedTest
    @MethodSource("versions")
    @NeedsReleases
    void theHostsGoOn(Path version) throws Exception {
        Map<String, String> expected = Released.unpack(version, "hosts", folder);
        List<FutureTask<RaftHost>> starts = new ArrayList<>();
        for (int id : List.of(1, 2, 4)) {
            String address = expected.remove("host." + id);
            starts.add(new FutureTask<>(() -> start(withAllGroups(builder("h" + id, address)))));
        }
        starts.forEach(start -> new Thread(start).start());
        String[] session = expected.remove("session").split(" ");

        for (FutureTask<RaftHost> start : starts) {
            assertThat(contents(start.get())).isEqualTo(expected);
        }

        RaftHost host = starts.get(0).get();
        for (String group : host.groups().keySet()) {
            assertThat(host.replica(group).orElseThrow().verify(PATIENCE).get().problems())
                    .as(group)
                    .isEmpty();
        }
        assertThat(host.client("idle", SUM)
                        .session(SessionId.parse(session[0]), 1)
                        .propose(1000L)
                        .get())
                .as("the answer that the session has kept")
                .isEqualTo(Long.parseLong(session[1]));
        assertGoesOn(host, expected);
    }

    @ParameterizedTest
    @MethodSource("versions")
    @NeedsReleases
    void theirBackupsAreRestored(Path version) throws Exception {
        Map<String, String> expected = Released.unpack(version, "hosts", folder);
        expected.keySet().removeIf(key -> key.matches("session|(host|cluster)\\..*"));
        for (String name : List.of("running", "stopped")) {
            try (InputStream backup = Files.newInputStream(folder.resolve(name + ".backup"))) {
                StoppedHost.restore(folder.resolve(name), StoppedHost.Source.host(backup));
            }
            RaftHost host = start(withAllGroups(builder(name, "127.0.0.1:0")));
            Map<String, String> contents = contents(host);
            contents.keySet().removeIf(key -> key.startsWith("cluster."));
            assertThat(contents).as(name).isEqualTo(expected);
            assertGoesOn(host, expected);
        }
    }

    @ParameterizedTest
    @MethodSource("versions")
    @NeedsReleases
    void theBackupOfOneGroupIsRestored(Path version) throws Exception {
        Map<String, String> expected = Released.unpack(version, "hosts", folder);
        try (InputStream backup = Files.newInputStream(folder.resolve("table.backup"))) {
            StoppedHost.restore(folder.resolve("table"), StoppedHost.Source.group("table", TABLE, backup));
        }

        RaftHost host = start(builder("table", "127.0.0.1:0").group("table", TABLE));

        assertThat(expected).containsAllEntriesOf(table(host));
    }

    private RaftHostBuilder builder(String directory, String address) {
        return RaftHost.builder()
                .raftAddress(address)
                .dataDirectory(folder.resolve(directory))
                .clusterName("released")
                .applicationVersion(2)
                .requestTimeout(PATIENCE)
                .segmentBytes(64 << 10);
    }

    /** The group {@code later} is left out: a host runs each group of the catalogue whose type it has. */
    private static RaftHostBuilder withAllGroups(RaftHostBuilder builder) {
        return builder.shards("carts", SUM, 4)
                .group("idle", SUM)
                .group("table", TABLE)
                .group(Store.GROUP, Store.TYPE);
    }

    private RaftHost start(RaftHostBuilder builder) throws Exception {
        RaftHost host = builder.start();
        started.add(host);
        return host;
    }

    private static void assertGoesOn(RaftHost host, Map<String, String> expected) throws Exception {
        assertThat(host.client("idle", SUM).propose(-1L).get()).isEqualTo(Long.parseLong(expected.get("sum.idle")) - 1);
        assertThat(host.client("table", TABLE).propose(new Put("new", "row")).get())
                .isEmpty();
        try (Store store = Store.builder().requestTimeout(PATIENCE).on(host)) {
            assertThat(store.lock("billing").tryAcquire(Duration.ZERO))
                    .as("a lock that is still held")
                    .isEmpty();
        }
    }

    /** Describes a host's own replicas as the release's text does. */
    private static Map<String, String> contents(RaftHost host) throws Exception {
        Map<String, String> contents = new HashMap<>(table(host));
        for (Map.Entry<String, String> group : host.groups().entrySet()) {
            String name = group.getKey();
            contents.put(
                    "cluster." + name,
                    Long.toHexString(host.replica(name).orElseThrow().clusterId()));
            if (group.getValue().equals(SUM.name())) {
                Raft<Long, Long, Sum> replica = host.replica(name, SUM).orElseThrow();
                contents.put("sum." + name, "" + replica.read(Sum::value).get());
            }
        }
        try (Store store = Store.builder().requestTimeout(PATIENCE).on(host)) {
            contents.put(
                    "store.counter.invoices", "" + store.counter("invoices").get());
            contents.put(
                    "store.map.orders", "" + store.map("orders", Codec.bytes()).size());
            for (LockState lock : store.locks().list("", "", 100).get().locks()) {
                contents.put(
                        "store.lock." + lock.name(),
                        lock.kind() + " " + describe(lock.holders()) + " " + describe(lock.waiters()));
            }
        }
        return contents;
    }

    private static Map<String, String> table(RaftHost host) throws Exception {
        List<String> rows =
                host.replica("table", TABLE).orElseThrow().read(Table::rows).get();
        byte[] digest = MessageDigest.getInstance("SHA-256")
                .digest(String.join("", rows).getBytes(UTF_8));
        return Map.of(
                "table.rows", "" + rows.size(), "table.sha256", HexFormat.of().formatHex(digest));
    }

    private static List<String> describe(List<Contender> contenders) {
        return contenders.stream()
                .map(each -> each.token() + " " + each.process() + " "
                        + (each.since() == null ? 0 : each.since().toEpochMilli()))
                .toList();
    }
}
