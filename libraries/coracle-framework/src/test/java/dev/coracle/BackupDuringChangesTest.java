package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.StateMachine.PinnedState;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.backup.ConsistentBackupRequest;
import dev.coracle.internal.hosts.client.HostRpcs;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of hosts whose groups are created, deleted and moved meanwhile. */
@Timeout(120)
@Tag("slow")
class BackupDuringChangesTest {
    /** Runs once, when the cut is made and nothing has been fetched. */
    private Runnable afterCut = () -> {};

    private final ByteArrayOutputStream file = new ByteArrayOutputStream() {
        @Override
        public void write(byte[] bytes, int offset, int length) {
            if (size() == 0) {
                afterCut.run();
            }
            super.write(bytes, offset, length);
        }
    };

    private Hosts hosts;
    private HostClient client;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        hosts = new Hosts(directory).withShortElectionTimeout();
        client = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open();
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    private InputStream written() {
        return new ByteArrayInputStream(file.toByteArray());
    }

    private void propose(String group, String command) {
        client.client(group, Scripted.TYPE).propose(command).join();
    }

    private void pay(String from, String to) {
        propose(from, "send " + to + " - got " + from);
        until(
                "the delivery",
                () -> client.effects(from).status().join().backlogs().isEmpty());
    }

    private static long count(RaftHost host, String group, String prefix) {
        return host.client(group, Scripted.TYPE).query(prefix).join();
    }

    private RaftHost restored(GroupType<?, ?, ?> type) throws Exception {
        hosts.close();
        StoppedHost.restore(hosts.directory(9), StoppedHost.Source.host(written()));
        return hosts.start(9, hosts.alone(9).type(type));
    }

    private static List<String> groups(RaftHost host) {
        return host.placement().join().groups().stream()
                .map(PlacementStatus.Group::name)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theCutHasWhatHappenedDuringTheSnapshots(boolean remote) throws Exception {
        CompletableFuture<Boolean> writing = new CompletableFuture<>();
        CompletableFuture<Boolean> changed = new CompletableFuture<>();
        RaftHost host = hosts.start(
                1,
                hosts.alone(1)
                        .type(GroupType.<String, Long, Scripted>of(
                                "scripted",
                                group -> new Scripted() {
                                    @Override
                                    public PinnedState snapshot() {
                                        PinnedState state = super.snapshot();
                                        return out -> {
                                            if (group.equals("slow") && !applied.isEmpty()) {
                                                writing.complete(true);
                                                changed.join();
                                            }
                                            state.writeTo(out);
                                        };
                                    }
                                },
                                Codec.utf8(),
                                Codec.int64())));
        List.of("bank", "gone", "again", "slow")
                .forEach(group -> client.create(group, Scripted.TYPE).join());
        pay("bank", "again");
        propose("slow", "grow");
        var unused = writing.thenRunAsync(() -> {
                    client.create("new", Scripted.TYPE).join();
                    pay("bank", "new");
                    pay("gone", "bank");
                    client.delete("gone").join();
                    client.delete("again").join();
                    client.create("again", Scripted.TYPE).join();
                })
                .whenComplete((done, failure) -> changed.complete(failure == null));

        if (remote) {
            client.backupMatching(group -> !group.equals("other"), file);
        } else {
            host.backup(file);
        }

        assertThat(changed.join()).isTrue();
        RaftHost restored = restored(Scripted.TYPE);
        assertThat(groups(restored)).containsExactlyInAnyOrder("bank", "again", "slow", "new");
        assertThat(count(restored, "new", "got bank")).isOne();
        assertThat(count(restored, "bank", "got gone")).isOne();
        assertThat(count(restored, "again", "got")).isZero();
        restored.client("bank", Scripted.TYPE).propose("send again - got").join();
        until("the successor's first message", () -> count(restored, "again", "got") == 1);
    }

    @Test
    void theHoldOfAnAbandonedBackupMakesNoCreationFail() throws Exception {
        RaftHost host = hosts.start(1, hosts.alone(1).type(Scripted.TYPE).requestTimeout(Duration.ofSeconds(6)));
        try (Caller caller = World.real().networks().caller(null)) {
            caller.call(
                            hosts.address(1),
                            HostRpcs.GROUP_CUT.number(),
                            HostRpcs.GROUP_CUT
                                    .request()
                                    .encode(new ConsistentBackupRequest(ConsistentBackupRequest.Step.HOLD, 7, "", 0)),
                            PATIENCE)
                    .join();
        }

        host.create("a", Scripted.TYPE).join();

        assertThat(groups(host)).containsExactly("a");
    }

    @Test
    void aGroupThatIsDeletedAfterTheCutKeepsItsFilesUntilTheyAreRead() throws Exception {
        GroupType<String, Long, Scripted> onDisk =
                GroupType.of("scripted", group -> new Scripted.OnDisk(), Codec.utf8(), Codec.int64());
        hosts.start(1, hosts.alone(1).type(onDisk));
        List.of("a", "b").forEach(group -> client.create(group, onDisk).join());
        pay("a", "b");
        Path files = hosts.directory(1).resolve("groups/0000000000000002");
        afterCut = () -> {
            client.delete("b").join();
            client.create("b", onDisk).join();
            assertThat(files).exists();
        };

        client.backup(file);

        until("the files are dropped", () -> !Files.exists(files));
        assertThat(count(restored(onDisk), "b", "got a")).isOne();
    }

    @Test
    void aBackupCompletesWhileGroupsAreCreatedDeletedAndMoved() throws Exception {
        hosts.startThree(host -> host.type(Scripted.TYPE.replicas(1)).tickInterval(Duration.ofMillis(50)));
        client.pauseMoves().join();
        List.of("bank", "shop")
                .forEach(group -> client.create(group, Scripted.TYPE).join());
        AtomicBoolean running = new AtomicBoolean(true);
        AtomicInteger tenants = new AtomicInteger();
        Executor threads = task -> new Thread(task).start();
        CompletableFuture<?> life = CompletableFuture.runAsync(
                () -> {
                    ClientSession<String, Long> bank =
                            client.client("bank", Scripted.TYPE).openSession().join();
                    while (running.get()) {
                        int number = tenants.incrementAndGet();
                        String tenant = "t" + number;
                        client.create(tenant, Scripted.TYPE).join();
                        bank.propose("send " + tenant + " - send shop - got").join();
                        until("the payment", () -> count(hosts.get(1), "shop", "got") == number);
                        client.delete(tenant).join();
                    }
                },
                threads);
        CompletableFuture<?> moves = CompletableFuture.runAsync(
                () -> {
                    while (running.get()) {
                        move("bank");
                    }
                },
                threads);
        afterCut = () -> move("shop");
        try {
            until("the first tenants", () -> tenants.get() > 1 || life.isDone());
            for (int i = 0; i < 3; i++) {
                file.reset();
                client.backup(file);
            }
        } finally {
            running.set(false);
        }
        CompletableFuture.allOf(life, moves).join();

        RaftHost restored = restored(Scripted.TYPE);
        until("each payment arrives once", () -> count(restored, "shop", "got") == count(restored, "bank", "send"));
        until(
                "nothing waits",
                () -> restored.replica("bank")
                        .orElseThrow()
                        .effectsStatus()
                        .backlogs()
                        .isEmpty());
    }

    /** A move is refused while its hosts are busy with another one. */
    private void move(String group) {
        long from = hostsOf(group).get(0);
        long to = from % 3 + 1;
        until(
                "the move begins",
                () -> client.move(group, from, to)
                        .handle((done, refusal) -> refusal == null)
                        .join());
        until(
                "the move ends",
                () -> hostsOf(group).equals(List.of(to))
                        && hosts.get((int) from).replica(group).isEmpty());
    }

    private List<Long> hostsOf(String group) {
        return client.placement().join().groups().stream()
                .filter(each -> each.name().equals(group))
                .findFirst()
                .orElseThrow()
                .hosts();
    }
}
