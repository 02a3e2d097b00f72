package dev.coracle;

import static dev.coracle.RecordSchemasTest.assertRetry;
import static dev.coracle.RecordVersions.PAYMENT;
import static dev.coracle.RecordVersions.refusedFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RecordVersions.Counts;
import dev.coracle.RecordVersions.Extended;
import dev.coracle.RecordVersions.First;
import dev.coracle.RecordVersions.Journal;
import dev.coracle.RecordVersions.Renamed;
import dev.coracle.RecordVersions.Reordered;
import dev.coracle.RecordVersions.Speed;
import dev.coracle.RecordVersions.Stock;
import dev.coracle.RecordVersions.Swapped;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.Recipient;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts, their clients and their backups with different versions of the same records. */
@Tag("slow")
class HostedRecordSchemasTest {
    private static final String MOVED = "Transfer.to moved from position 2 to 1";
    private static final String RENAMED = "Transfer.payer is in the place of from";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<String> addresses = Ports.addresses(2);
    private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
    private final List<Journal<?>> journals = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
    }

    private <C> GroupType<C, String, Journal<C>> type(Class<C> commands) {
        return GroupType.of(
                "bank",
                group -> {
                    Journal<C> journal = new Journal<>();
                    journals.add(journal);
                    return journal;
                },
                Codec.records(commands),
                Codec.utf8());
    }

    private RaftHostBuilder host(int n, GroupType<?, ?, ?> type) {
        return RaftHost.builder()
                .raftAddress(addresses.get(n))
                .dataDirectory(directory.resolve("host" + n))
                .segmentBytes(1 << 20)
                .requestTimeout(TIMEOUT)
                .group("bank", type);
    }

    private RaftHost start(RaftHostBuilder builder) throws Exception {
        RaftHost host = builder.start();
        open.add(host);
        return host;
    }

    private HostClient client(int n, String... accepted) {
        HostClient.Builder builder =
                HostClient.builder().addresses(addresses.get(n)).requestTimeout(TIMEOUT);
        List.of(accepted).forEach(builder::acceptCodecShape);
        HostClient client = builder.open();
        open.add(client);
        return client;
    }

    /** Starts a host whose replica is refused, and stops it again. */
    private void assertRefused(String change, RaftHostBuilder builder) throws Exception {
        try (RaftHost host = builder.start()) {
            Await.until(() -> host.status().stopped() > 0 || host.status().leading() > 0);
            assertThat(host.status().groups().get(0).problem().orElse("")).contains(change);
        } catch (StartException early) {
            assertThat(early).hasMessageContaining(change);
        }
    }

    @Test
    void eachTypeOfAClientIsCompared() throws Exception {
        RaftHost host = start(host(0, type(First.class)));
        HostClient client = client(0);
        client.client("bank", type(First.class)).propose(PAYMENT).join();
        Swapped swapped = new Swapped.Transfer("bob", "ann", Speed.NORMAL);
        refusedFor(
                MOVED,
                () -> client.client("bank", type(Swapped.class))
                        .propose(swapped)
                        .join());
        refusedFor(MOVED, () -> host.client("bank", type(Swapped.class)));

        Renamed renamed = new Renamed.Transfer("ann", "bob", Speed.NORMAL);
        String id = refusedFor(
                RENAMED,
                () -> client.client("bank", type(Renamed.class))
                        .propose(renamed)
                        .join());
        assertThat(client.client("bank", type(Renamed.class).acceptCodecShape(id))
                        .propose(renamed)
                        .join())
                .contains("from=ann");
        assertThat(client(0, id)
                        .client("bank", type(Renamed.class))
                        .propose(renamed)
                        .join())
                .contains("from=ann");
    }

    @Test
    void aNewReplicaIsRefusedAndStartsOnceItIsCorrected() throws Exception {
        var type = type(First.class);
        RaftHost first = start(host(0, type));
        first.client("bank", type).propose(PAYMENT).join();
        journals.clear();

        assertRefused(MOVED, host(1, type(Swapped.class)).join(addresses.get(0)));
        assertThat(journals).allMatch(journal -> journal.lines.isEmpty());

        start(host(1, type).join(addresses.get(0)));
        Await.until(() -> journals.stream().anyMatch(journal -> journal.lines.contains(PAYMENT.toString())));
    }

    @Test
    void eachReplicasSnapshotIsChecked() throws Exception {
        var type = GroupType.of(
                "stock", group -> new Stock<>(Counts.class, new Counts(100, 3)), Codec.int64(), Codec.int64());
        try (RaftHost host = start(host(0, type))) {
            host.client("bank", type).propose(1L).join();
            host.backup(new ByteArrayOutputStream());
        }
        assertRefused(
                "Counts.free moved",
                host(
                        0,
                        GroupType.of(
                                "stock",
                                group -> new Stock<>(Reordered.Counts.class, new Reordered.Counts(0, 0)),
                                Codec.int64(),
                                Codec.int64())));
        assertThat(start(host(0, type)).client("bank", type).propose(2L).join()).isEqualTo(2);
    }

    @Test
    void aHostWithARefusedReplicaIsNotReady() throws Exception {
        var type = GroupType.of(
                "stock", group -> new Stock<>(Counts.class, new Counts(100, 3)), Codec.int64(), Codec.int64());
        RaftHost first = start(host(0, type));
        try (RaftHost second = start(host(1, type).join(addresses.get(0)))) {
            Await.until(() -> second.status("bank")
                    .filter(group -> group.voters().size() == 2)
                    .isPresent());
            first.client("bank", type).propose(1L).join();
        }
        RaftHost swapped = start(host(
                1,
                GroupType.of(
                        "stock",
                        group -> new Stock<>(Reordered.Counts.class, new Reordered.Counts(0, 0)),
                        Codec.int64(),
                        Codec.int64())));
        Await.until(() ->
                swapped.memberStatus().join().activity().unreadyReason().contains("contradicts the log of \"bank\""));
        assertThat(swapped.status("bank").orElseThrow().problem().orElseThrow()).contains("Counts.free moved");
        assertThat(swapped.memberStatus().join().isReady()).isFalse();
    }

    private byte[] backup(boolean stopped) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        var type = type(First.class);
        try (RaftHost host = start(host(0, type))) {
            host.client("bank", type).propose(PAYMENT).join();
            if (!stopped) {
                client(0).backup(backup);
            }
        }
        if (stopped) {
            try (StoppedHost host = StoppedHost.open(directory.resolve("host0"))) {
                host.backup(backup);
            }
        }
        journals.clear();
        return backup.toByteArray();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredHostHasTheSchemaOfItsBackup(boolean stopped) throws Exception {
        StoppedHost.restore(
                directory.resolve("host1"), StoppedHost.Source.host(new ByteArrayInputStream(backup(stopped))));
        assertRefused(MOVED, host(1, type(Swapped.class)));
        assertThat(journals).allMatch(journal -> journal.lines.isEmpty());

        var type = type(First.class);
        start(host(1, type)).client("bank", type).propose(PAYMENT).join();
        assertThat(journals).anyMatch(journal -> journal.lines.size() == 2);
    }

    @Test
    void aRunningClusterRefusesABackupBeforeItReplacesAGroup() throws Exception {
        byte[] backup = backup(true);
        var type = type(Renamed.class);
        RaftHost host = start(host(1, type));
        Renamed later = new Renamed.Transfer("eve", "joe", Speed.NORMAL);
        host.client("bank", type).propose(later).join();
        HostClient client = client(1);

        String id = refusedFor(
                RENAMED,
                () -> client.restore(
                        GroupRestore.ofHosts(new ByteArrayInputStream(backup)).replacing()));
        host.client("bank", type).propose(later).join();
        assertThat(journals).anyMatch(journal -> journal.lines.equals(List.of(later.toString(), later.toString())));

        client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup))
                .replacing()
                .acceptCodecShape(id));
        Await.until(() ->
                journals.stream().anyMatch(journal -> journal.lines.toString().contains("payer=ann")));
    }

    interface Tipped {
        record Pay(long cents, long tip) {}
    }

    interface Discounted {
        record Pay(long cents, long discount) {}
    }

    @Test
    void aMessageWaitsWhileTheRecipientsHostHasAnotherField() throws Exception {
        var tipping = CompletableFuture.supplyAsync(() -> founder(0, Tipped.Pay.class, new Tipped.Pay(1000, 200)));
        RaftHost discounting = founder(1, Discounted.Pay.class, new Discounted.Pay(1000, 200));
        tipping.join();
        Await.until(() -> discounting.status().leading() == 1);

        client(0)
                .client("sender", sender(type(Tipped.Pay.class), null))
                .propose(1L)
                .join();

        EffectsControl effects = client(0).effects("sender");
        Await.until(() -> effects.status().join().backlogs().stream()
                .anyMatch(backlog -> backlog.problem().contains("is in the place of")));
        assertThat(journals).allMatch(journal -> journal.lines.isEmpty());
    }

    /** Starts one of two hosts. One of them gets the sender's only replica, and the other the recipient's. */
    private <C> RaftHost founder(int n, Class<C> commands, C message) {
        var type = type(commands).replicas(1);
        try {
            return start(host(n, type)
                    .group("sender", sender(type, message))
                    .requestTimeout(Duration.ofSeconds(2))
                    .founders(addresses.toArray(String[]::new)));
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static <C> GroupType<Long, Long, ?> sender(GroupType<C, ?, ?> bank, C message) {
        return GroupType.of(
                        "sender",
                        group ->
                                new ActiveValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (same, n, effects) -> {
                                    effects.send(bank.recipient("bank"), message);
                                    return new ValueStateMachine.Next<>(same, n);
                                }),
                        Codec.int64(),
                        Codec.int64())
                .replicas(1);
    }

    @Test
    void newCommandsAndMessagesWaitForAnOldReplica() throws Exception {
        Extended known = new Extended.Transfer("ann", "bob", Extended.Speed.NORMAL, 0);
        var type = type(Extended.class);
        Recipient<Extended> bank = type.recipient("bank");
        var sender = GroupType.of(
                "sender",
                group -> new ActiveValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (same, n, effects) -> {
                    effects.send(bank, known);
                    effects.send(bank, new Extended.Cancel());
                    return new ValueStateMachine.Next<>(same, n);
                }),
                Codec.int64(),
                Codec.int64());
        RaftHost leader = start(host(0, type).group("sender", sender));
        leader.client("bank", type).propose(known).join();
        RaftHost old = start(host(1, type(First.class)).group("sender", sender).join(addresses.get(0)));
        Await.until(() ->
                journals.stream().filter(journal -> journal.lines.size() == 1).count() == 2);

        assertRetry(client(0).client("bank", type).propose(new Extended.Cancel()));
        leader.client("sender", sender).propose(1L).join();
        Await.until(() ->
                journals.stream().filter(journal -> journal.lines.size() == 2).count() == 2);

        old.close();
        start(host(1, type).group("sender", sender));
        Await.until(() -> journals.stream()
                        .filter(journal -> journal.lines.contains("Cancel[]"))
                        .count()
                == 2);
    }
}
