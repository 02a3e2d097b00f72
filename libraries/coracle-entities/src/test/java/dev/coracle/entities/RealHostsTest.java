package dev.coracle.entities;

import static dev.coracle.entities.Account.BOOKED;
import static dev.coracle.entities.Account.BOOKINGS;
import static dev.coracle.entities.Account.NOTES;
import static dev.coracle.entities.Account.TYPE;
import static dev.coracle.entities.Account.broken;
import static dev.coracle.entities.Account.outcome;
import static dev.coracle.entities.Account.rule;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.GroupRestore;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.Account.Book;
import dev.coracle.entities.Account.Bookings;
import dev.coracle.entities.Account.Open;
import dev.coracle.entities.Account.Pay;
import dev.coracle.entities.Account.Run;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three hosts with RocksDB, and a client. */
@Tag("slow")
class RealHostsTest {
    private static final Duration LIMIT = Duration.ofSeconds(20);

    @TempDir
    Path directory;

    private final List<String> addresses = Ports.addresses(3);
    private final RaftHost[] hosts = new RaftHost[3];
    private final Map<Long, CompletableFuture<Boolean>> published = new ConcurrentHashMap<>();
    private HostClient client;
    private Entities<Account> accounts;

    private RaftHost start(int host, EntityType<?> type) throws Exception {
        return hosts[host] = type.addTo(RaftHost.builder(), 2)
                .raftAddress(addresses.get(host))
                .dataDirectory(directory.resolve("host" + host))
                .segmentBytes(4 << 20)
                .tickInterval(Duration.ofMillis(30))
                .requestTimeout(LIMIT)
                .members(IntStream.range(0, 3)
                        .mapToObj(i -> Member.voter(i + 1, addresses.get(i)))
                        .toList())
                .publisher(
                        BOOKED,
                        Publisher.blocking(events ->
                                events.forEach(event -> booking(event.value()).complete(true))))
                .start();
    }

    private CompletableFuture<Boolean> booking(long cents) {
        return published.computeIfAbsent(
                cents, absent -> new CompletableFuture<Boolean>().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS));
    }

    @BeforeEach
    void startAll() throws Exception {
        var starts = IntStream.range(0, 3)
                .mapToObj(host -> new FutureTask<>(() -> start(host, TYPE)))
                .toList();
        starts.forEach(task -> new Thread(task).start());
        for (var task : starts) {
            task.get().awaitLeaders(LIMIT).join();
        }
        client = HostClient.builder().addresses(addresses).requestTimeout(LIMIT).open();
        accounts = Entities.of(client, TYPE);
    }

    @AfterEach
    void closeAll() {
        client.close();
        Stream.of(hosts).forEach(RaftHost::close);
    }

    @Test
    void rowsAndRequestKeysOutliveARestartAndAChangedShapeIsRefused() throws Exception {
        List<String> keys = IntStream.range(10, 40).mapToObj(i -> "k" + i).toList();
        keys.stream()
                .map(key -> accounts.of(key).call(new Open(0), Once.key("open")))
                .toList()
                .forEach(CompletableFuture::join);
        IntStream.range(0, 300)
                .mapToObj(i -> Entities.of(hosts[i % 3], TYPE).of("k10").call(new Book(1), Once.key("b" + i)))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(outcome(accounts.of("k10")
                        .call(rule(
                                account -> client.effects("accounts/0").status().join()))))
                .contains("must not wait");
        hosts[0].replicas().values().forEach(replica -> replica.snapshot().join());
        accounts.of("k10")
                .call(
                        rule(account -> {
                            account.table(NOTES).put("large", "x".repeat(1_040_000));
                            account.schedule("pay", account.now().plusMillis(20), new Pay("k11", 77));
                        }),
                        Once.key("pay"))
                .join();
        hosts[0].close();
        assertThatThrownBy(() -> start(
                        0,
                        EntityType.of("accounts", Account.class, Account.Op.class)
                                .tables(Table.of("bookings", Long.class, String.class))))
                .hasMessageContaining("has changed from Long to String");
        start(0, TYPE).awaitLeaders(LIMIT).join();
        booking(77).join();
        assertThat(outcome(accounts.of("k10").call(new Open(0), Once.key("open"))))
                .isEqualTo("null");
        assertThat(accounts.of("k10").query(new Bookings()).join()).hasSize(301).endsWith(-77L);
        List<String> listed = new ArrayList<>();
        for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
            var page = accounts.list(after.get(), 7).join();
            listed.addAll(page.keys());
            after = page.next();
        }
        assertThat(listed).isEqualTo(keys);
        assertThat(client.verify(
                                EntityAdmin.of(client, "accounts")
                                        .inspect("k10")
                                        .join()
                                        .shard(),
                                LIMIT)
                        .join()
                        .problems())
                .isEmpty();
    }

    @Test
    void aCopyRunsNoInheritedWorkUntilItIsReleasedAndThenSendsOnlyToItself() throws Exception {
        Run bad = broken();
        accounts.of("ann").call(new Open(0), Once.key("open")).join();
        accounts.of("ann")
                .call(
                        rule(account -> {
                            account.schedule("bad", account.now(), bad);
                            account.schedule("good", account.now(), new Book(1));
                        }),
                        Once.key("timers"))
                .join();
        booking(1).join();
        EntityAdmin admin = EntityAdmin.of(client, "accounts");
        EntityReport report = admin.inspect("ann").join();
        String id = report.parked().keys().get(0);
        assertThat(report.state()).contains("Account[cents=1]");
        assertThat(client.effects(report.shard()).status().join().parked()).isOne();
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        client.backup(backup);
        admin.discard(id).join();
        bad.deploy(account -> account.send(TYPE, "ann", new Book(50)));
        List<String> copies = client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup.toByteArray()))
                .only(report.shard())
                .as("copy"));
        EntityAdmin ofCopy = EntityAdmin.ofCopy(client, "accounts", "copy");
        EntityRef<Account> copy = Entities.ofCopy(client, TYPE, "copy").of("ann");
        assertThat(ofCopy.repeat(id).join()).isTrue();
        for (int i = 0; i < 3; i++) {
            assertThat(ofCopy.parked("", 5).join().keys()).containsExactly(id);
        }
        copies.forEach(group -> client.effects(group).releasePublishers().join());
        booking(50).join();
        assertThat(copy.find().join()).contains(new Account(51));
        assertThat(accounts.of("ann").find().join()).contains(new Account(1));
        assertThat(client.delete("copy").join()).isTrue();
    }

    @Test
    void aLeaderThatCannotReadAFileStopsAndTheNextLeaderRunsTheQuery() throws Exception {
        accounts.of("ann").call(new Open(7), Once.key("open")).join();
        String shard = EntityAdmin.of(client, "accounts").inspect("ann").join().shard();
        // Rows that no read has cached, and that fill most of the file. A single call that writes them all can run for
        // two of these short election timeouts, and then counts as hung.
        for (long first = 0; first < 20_000; first += 500) {
            long from = first;
            Run fill = rule(account -> LongStream.range(from, from + 500)
                    .forEach(n -> account.table(BOOKINGS).put(n, n)));
            accounts.of("ann").call(fill, Once.key("fill" + from)).join();
        }
        int leader = (int) hosts[0].status(shard).orElseThrow().leader();
        var replica = hosts[leader - 1].replicas().get(shard);
        replica.snapshot().join();
        try (Stream<Path> files = Files.walk(directory.resolve("host" + (leader - 1)))) {
            for (Path table :
                    files.filter(file -> file.toString().endsWith(".sst")).toList()) {
                try (var file = new RandomAccessFile(table.toFile(), "rw")) {
                    file.seek(file.length() / 100);
                    file.write(new byte[16]);
                }
            }
        }
        replica.transferLeadership(leader).join();

        assertThat(accounts.of("ann").query(new Bookings()).join()).hasSize(Page.MAX_LIMIT);

        assertThat(replica.stopped().get(LIMIT.toSeconds(), TimeUnit.SECONDS).text())
                .contains("a query could not read the state", "checksum mismatch");
    }
}
