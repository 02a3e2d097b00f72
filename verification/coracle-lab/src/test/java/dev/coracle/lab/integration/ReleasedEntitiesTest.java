package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.BackupSummary;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.StoppedHost;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.JdbcPublisher;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityReport;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.MigrationReport;
import dev.coracle.entities.ParkedWork;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.lab.integration.Account.Book;
import dev.coracle.lab.integration.Account.Booking;
import dev.coracle.lab.integration.Account.Open;
import dev.coracle.lab.integration.Account.Rows;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the entities that releases have stored, and their backups. Each cluster starts twice. The first start has the clock of the time of
 * writing and no publisher, so all work stays pending. The second start has everything that the work waits for, so all of it must run.
 */
@Tag("slow")
@Timeout(180)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored hosts listen on addresses like 127.88.9.1")
class ReleasedEntitiesTest {
    private static final List<String> SHARDS = List.of("accounts/0", "accounts/1");

    /** A shard that was restored under another name, and whose work is held until an operator releases it. */
    private static final String COPY = "copy";

    @TempDir
    Path folder;

    private final List<RaftHost> hosts = new ArrayList<>();
    private HostClient client;
    private EntityType<?> hostedType = Account.TYPE;
    private Connection receiver;

    /** The values that the release states, by name. */
    private Map<String, String> expected;

    /** The names in {@link #expected} that have been checked, so that none is overlooked. */
    private final Set<String> checked = new HashSet<>();

    static List<Path> releases() throws IOException {
        return Released.versionsWith("entities.tar.gz");
    }

    static Stream<Arguments> backups() throws IOException {
        return releases().stream()
                .flatMap(version -> Stream.of(Arguments.of(version, "running"), Arguments.of(version, "stopped")));
    }

    @AfterEach
    void close() throws SQLException {
        stopHosts();
        Account.fixed = false;
        if (receiver != null) {
            receiver.close();
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void theHostsKeepTheirDataAndFinishTheirWork(Path version) throws Exception {
        expected = Released.unpack(version, "entities", folder);
        checkCluster(folder, 3);
    }

    @ParameterizedTest
    @MethodSource("backups")
    @NeedsReleases
    void aRestoredBackupKeepsItsDataAndFinishesItsWork(Path version, String name) throws Exception {
        expected = Released.unpack(version, "entities", folder);
        expected.replaceAll((key, value) -> key.startsWith("held.") ? "true" : value);
        Path restored = Files.createDirectory(folder.resolve("restored"));
        try (InputStream backup = Files.newInputStream(folder.resolve(name + ".backup"))) {
            StoppedHost.restore(restored.resolve("h1"), StoppedHost.Source.host(backup));
        }
        checkCluster(restored, 1);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("backups")
    @NeedsReleases
    void aBackupCanBeCheckedAndRehearsed(Path version, String name) throws Exception {
        expected = Released.unpack(version, "entities", folder);
        byte[] backup = Files.readAllBytes(folder.resolve(name + ".backup"));
        assertThat(BackupSummary.check(new ByteArrayInputStream(backup)).groups())
                .containsAll(SHARDS);
        Path restored = Files.createDirectory(folder.resolve("restored"));
        StoppedHost.restore(
                restored.resolve("h1"),
                StoppedHost.Source.host(new ByteArrayInputStream(backup)).rehearsal());
        startHosts(restored, 1, Long.parseLong(expected.remove("time")), host -> host);
        checkEntities();
    }

    @ParameterizedTest
    @MethodSource("releases")
    @NeedsReleases
    void fieldsCanBeReorderedAfterOneStartWithTheRecordsThatWroteThem(Path version) throws Exception {
        expected = Released.unpack(version, "entities", folder);
        long time = Long.parseLong(expected.get("time"));
        hostedType = ReorderedAccount.TYPE;
        assertThatThrownBy(() -> startHosts(folder, 3, time, host -> host))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("the state", "the row of bookings", "Start once with the records");
        hostedType = Account.TYPE;
        startHosts(folder, 3, time, host -> host);
        checkEntities();
        for (int id = 1; id <= 3; id++) {
            Path file = folder.resolve("h" + id + "/cluster");
            Await.until("the level is raised", () -> Files.readString(file).contains("lowest-level=10"));
        }
        stopHosts();

        hostedType = ReorderedAccount.TYPE;
        startHosts(folder, 3, time, host -> host);
        checkReordered();
        MigrationReport report =
                EntityAdmin.of(client, "accounts").migrate(progress -> {}).join();
        assertThat(report.rewritten()).isPositive();
        assertThat(report.failed()).isZero();
        checkReordered();
    }

    private void checkReordered() {
        Entities<ReorderedAccount> accounts = Entities.of(client, ReorderedAccount.TYPE);
        var entries = accounts.list("", 100).join().entries();
        check(
                "states",
                entries.stream()
                        .map(entry -> entry.key() + " " + entry.value().cents() + " "
                                + entry.value().bookings())
                        .toList());
        for (var entry : entries) {
            String name = entry.key().replace("ö", "oe");
            EntityRef<ReorderedAccount> account = accounts.of(entry.key());
            assertThat(expected.get("rows." + name))
                    .startsWith(account.query(new ReorderedAccount.Rows()).join());
            if (expected.containsKey("keys." + name)) {
                long cents = account.call(new ReorderedAccount.Book(0, 500), Once.key("paid-1"))
                        .join()
                        .cents();
                assertThat(expected.get("keys." + name)).startsWith("[" + cents + " ");
            }
        }
    }

    private void checkCluster(Path parent, int count) throws Exception {
        startHosts(parent, count, Long.parseLong(expected.remove("time")), host -> host);
        // The hosts differ in how much they replay from the log, and only a leader interprets the rows.
        for (RaftHost host : hosts) {
            for (String group : List.of(SHARDS.get(0), SHARDS.get(1), COPY)) {
                Await.until(
                        "host " + host.id() + " leads " + group,
                        () -> client.transferLeadership(group, host.id())
                                .handle((done, failure) -> failure == null)
                                .join());
                checkPendingWork(group);
            }
            checkEntities();
        }
        checkDeletedEntity();

        // This host starts from checkpoints of this version, and any others replay the release's logs again.
        hosts.get(0).replicas().values().forEach(replica -> replica.snapshot().join());
        stopHosts();
        openReceiver();
        Account.fixed = true;
        startHosts(
                parent,
                count,
                Till.FUTURE.toEpochMilli(),
                host -> Account.SAVINGS.addTo(host, 1).publisher(Account.BOOKED, Publisher.blocking(this::publish)));
        finishWork(List.of(SHARDS.get(0), SHARDS.get(1), "savings/0"));
        checkOutcome();
        assertThat(expected).containsOnlyKeys(checked);
        checkCopy();
    }

    private void startHosts(Path parent, int count, long timeMillis, UnaryOperator<RaftHostBuilder> settings)
            throws Exception {
        long aheadMillis = timeMillis - System.currentTimeMillis();
        for (int id = 1; id <= count; id++) {
            RaftHostBuilder host = hostedType
                    .addTo(RaftHost.builder(), SHARDS.size())
                    .raftAddress("127.88.9." + id + ":21001")
                    .dataDirectory(parent.resolve("h" + id))
                    .clusterName("released")
                    .applicationVersion(1)
                    .requestTimeout(PATIENCE)
                    .tickInterval(Duration.ofMillis(50))
                    .segmentBytes(64 << 10);
            hosts.add(FrameworkAccess.get().start(settings.apply(host), Till.world(aheadMillis)));
        }
        hosts.forEach(host -> host.awaitLeaders(PATIENCE).join());
        client = HostClient.builder()
                .addresses(hosts.get(0).raftAddress())
                .requestTimeout(PATIENCE)
                .open();
    }

    private void stopHosts() {
        if (client != null) {
            client.close();
        }
        hosts.forEach(RaftHost::close);
        hosts.clear();
    }

    private void checkPendingWork(String group) {
        EffectsStatus status = client.effects(group).status().join();
        check("pending." + group, AccountParticipant.pending(status));
        check("held." + group, status.publishersHeld());
    }

    private void checkEntities() {
        Entities<Account> accounts = Entities.of(client, Account.TYPE);
        EntityAdmin admin = EntityAdmin.of(client, Account.TYPE.name());
        check("states", states(accounts));
        check("states.copy", states(Entities.ofCopy(client, Account.TYPE, COPY)));
        for (String key : accounts.list("", 100).join().keys()) {
            String name = key.replace("ö", "oe");
            EntityRef<Account> account = accounts.of(key);
            check("rows." + name, account.query(new Rows()).join());
            EntityReport report = admin.inspect(key).join();
            check(
                    "timers." + name,
                    report.shard() + " "
                            + report.timers().entries().stream()
                                    .map(timer ->
                                            timer.key() + " " + timer.value().time())
                                    .toList());
            if (expected.containsKey("keys." + name)) {
                check(
                        "keys." + name,
                        List.of(AccountParticipant.useKeys(account, 1), AccountParticipant.useKeys(account, 2)));
            }
        }
        for (ParkedWork work : admin.parked("", 100).join().values()) {
            check(
                    "parked." + work.id().replace('@', '-'),
                    work.kind() + " " + work.source() + " " + work.since().toEpochMilli() + " " + work.waiting());
        }
    }

    /** The rows and timers of the deleted entity are still stored, and must not reappear. Its request key still counts. */
    private void checkDeletedEntity() {
        EntityRef<Account> gone = Entities.of(client, Account.TYPE).of("gone");
        assertThat(gone.call(new Book(0), Once.key("paid-1")).join()).isNotNull();
        assertThat(gone.find().join()).isEmpty();
        gone.call(new Open(), Once.key("open again")).join();
        assertThat(gone.query(new Rows()).join()).isEqualTo("[] []");
        EntityAdmin admin = EntityAdmin.of(client, Account.TYPE.name());
        assertThat(admin.inspect("gone").join().timers().entries()).isEmpty();
    }

    /** Waits until no timer, request key, parked work, message or event is left, and compares the replicas. */
    private void finishWork(List<String> groups) throws Exception {
        groups.forEach(group -> client.effects(group).releasePublishers().join());
        // Finishing one group can give an earlier group new messages.
        for (int round = 0; round < 2; round++) {
            for (String group : groups) {
                Await.until(
                        group + " finishes its work",
                        () -> AccountParticipant.pending(
                                        client.effects(group).status().join())
                                .equals("0 0 0 0 []"));
            }
        }
        groups.forEach(group ->
                assertThat(client.verify(group, PATIENCE).join().problems()).isEmpty());
    }

    private void checkOutcome() throws Exception {
        check("finally.accounts", states(Entities.of(client, Account.TYPE)));
        check("finally.savings", states(Entities.of(client, Account.SAVINGS)));
        check(
                "finally.received",
                select("COUNT(*) || ' ' || SUM(cents) FROM bookings").get(0));
        List<String> stored = select("source || ' ' || id || ' ' || millis || ' ' || account || ' ' || number || ' '"
                + " || cents || char(10) FROM bookings WHERE millis < " + Till.FUTURE.toEpochMilli()
                + " ORDER BY account, number");
        byte[] digest = MessageDigest.getInstance("SHA-256")
                .digest(String.join("", stored).getBytes(UTF_8));
        check("received", stored.size() + " " + HexFormat.of().formatHex(digest));
    }

    /** The copy runs nothing until it is released, and then reaches the states of its original. */
    private void checkCopy() throws Exception {
        Entities<Account> copy = Entities.ofCopy(client, Account.TYPE, COPY);
        check("states.copy", states(copy));
        finishWork(List.of(COPY));
        assertThat(states(copy)).hasSize(3).isSubsetOf(states(Entities.of(client, Account.TYPE)));
    }

    private static List<String> states(Entities<Account> accounts) {
        return accounts.list("", 100).join().entries().stream()
                .map(entry -> entry.key() + " " + entry.value().cents() + " "
                        + entry.value().bookings())
                .toList();
    }

    private void check(String key, Object value) {
        checked.add(key);
        assertThat(value.toString()).as(key).isEqualTo(expected.get(key));
    }

    private void openReceiver() throws Exception {
        receiver = DriverManager.getConnection("jdbc:sqlite::memory:");
        try (Statement statement = receiver.createStatement()) {
            statement.executeUpdate(Files.readString(folder.resolve("receiver.sql")));
        }
    }

    private synchronized void publish(List<Event<Booking>> batch) throws SQLException {
        JdbcPublisher.store(receiver, Account.BOOKED, "booking_sources", batch, (connection, events) -> {
            try (PreparedStatement insert =
                    connection.prepareStatement("INSERT INTO bookings VALUES (?, ?, ?, ?, ?, ?)")) {
                for (Event<Booking> event : events) {
                    insert.setString(1, event.source());
                    insert.setString(2, event.id().toString());
                    insert.setLong(3, event.time().toEpochMilli());
                    insert.setString(4, event.value().account());
                    insert.setLong(5, event.value().number());
                    insert.setLong(6, event.value().cents());
                    insert.executeUpdate();
                }
            }
        });
    }

    private synchronized List<String> select(String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = receiver.createStatement();
                ResultSet rows = statement.executeQuery("SELECT " + query)) {
            while (rows.next()) {
                values.add(rows.getString(1));
            }
        }
        return values;
    }
}
