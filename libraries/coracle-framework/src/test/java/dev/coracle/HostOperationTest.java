package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.Hosts.SUM;
import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Disk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What three real hosts say and allow while one of their groups is in trouble. */
@Timeout(120)
@Tag("slow")
class HostOperationTest {
    private static final GroupType<Long, Long, Hosts.Sum> REVIEW =
            GroupType.of("review", group -> new Hosts.Sum(), Codec.int64(), Codec.int64());

    private Hosts hosts;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        hosts = new Hosts(directory).withShortElectionTimeout();
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private static RaftHostBuilder groups(RaftHostBuilder host) {
        return host.shards("sums", SUM, 2).group("audit", SUM);
    }

    private HostClient client() {
        return HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open();
    }

    private void awaitReady(int number) {
        until(
                "host " + number + " is ready",
                () -> hosts.get(number).memberStatus().join().isReady());
    }

    private void awaitWarning(int number, String text) {
        until(
                text,
                () -> hosts.get(number).memberStatus().join().warnings().stream()
                        .anyMatch(warning -> warning.contains(text)));
    }

    private void stopAuditEverywhere() {
        hosts.get(1).client("audit", SUM).propose(1L).join();
        for (int number = 1; number <= 3; number++) {
            hosts.get(number).replica("audit").orElseThrow().read(any -> true).join();
        }
        IntStream.rangeClosed(1, 3)
                .forEach(number ->
                        hosts.get(number).replica("audit").orElseThrow().close());
    }

    @Test
    void callbacksThatHoldAllTheirThreadsStopNoRequest() throws Exception {
        hosts.startThree(HostOperationTest::groups);
        CompletableFuture<Boolean> gate = new CompletableFuture<>();
        AtomicInteger blocked = new AtomicInteger();
        RaftClient<Long, Long> audit = hosts.get(1).client("audit", SUM);
        try (HostClient remote = client()) {
            // One more than the pool has threads, so that a callback waits in its queue.
            CompletableFuture<Long> first = audit.propose(0L);
            for (int i = 0; i <= 256; i++) {
                var unused = first.thenRunAsync(() -> {
                    blocked.incrementAndGet();
                    gate.join();
                });
            }
            until("all threads block", () -> blocked.get() == 256);

            long total = 0;
            for (int leader = 1; leader <= 2; leader++) {
                Raft<?, ?, ?> replica = hosts.get(leader).replica("audit").orElseThrow();
                until("host " + leader + " leads", () -> {
                    // A derived future would wait for a callback.
                    CompletableFuture<?> transfer = replica.transferLeadership(replica.id());
                    until("the transfer ends", transfer::isDone);
                    return replica.isLeader();
                });
                assertThat(audit.openSession().join().propose(1L).join()).isEqualTo(++total);
                assertThat(remote.client("audit", SUM)
                                .openSession()
                                .join()
                                .propose(1L)
                                .join())
                        .isEqualTo(++total);
                assertThat(audit.query(0L).join()).isEqualTo(total);
            }
            assertThat(blocked).hasValue(256);
        } finally {
            gate.complete(true);
        }
    }

    @Test
    void aHostIsNotReadyAndNoOtherMayStopUntilItsReplicaHasCaughtUp() throws Exception {
        hosts.startThree(host -> host.group("sum", SUM));
        hosts.get(3).close();
        hosts.get(1)
                .client("sum", SUM)
                .openSession()
                .thenCompose(session -> session.propose(1L))
                .join();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        GroupType<Long, Long, Hosts.Sum> slow = GroupType.of(
                "sum",
                group -> new Hosts.Sum() {
                    @Override
                    public Long apply(Long command) {
                        released.join();
                        return super.apply(command);
                    }
                },
                Codec.int64(),
                Codec.int64());
        try {
            RaftHost third = hosts.start(3, hosts.first(3).group("sum", slow));
            awaitWarning(3, "its replica of \"sum\" warns: its state machine hangs");
            until(
                    "only its replica is behind",
                    () -> third.memberStatus()
                            .join()
                            .activity()
                            .unreadyReason()
                            .startsWith("its replica of \"sum\" has not caught up"));
            assertThat(third.status("sum").orElseThrow().warnings()).anyMatch(warning -> warning.contains(" hangs: "));
            assertThat(hosts.get(1).canStop(2).join().restartRefusals())
                    .anyMatch(refusal -> refusal.contains("\"sum\""));
        } finally {
            released.complete(true);
        }
        awaitReady(3);
        until("host 2 may stop", () -> hosts.get(1).canStop(2).join().allowsNewVolume());
    }

    /** Its applied index is the snapshot's from the beginning, so nothing else shows that it has no state yet. */
    @Test
    void aReplicaIsNotReadyWhileItRestoresTheSnapshotOfItsStart() throws Exception {
        hosts.startThree(host -> host.group("sum", SUM));
        hosts.get(3).replica("sum").orElseThrow().snapshot().join();
        hosts.get(3).close();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        GroupType<Long, Long, Hosts.Sum> slow = GroupType.of(
                "sum",
                group -> new Hosts.Sum() {
                    @Override
                    public void restore(InputStream in) throws IOException {
                        released.join();
                        super.restore(in);
                    }
                },
                Codec.int64(),
                Codec.int64());
        try {
            RaftHost third = hosts.start(
                    3, hosts.first(3).group("sum", slow).electionTicks(1_000).requestTimeout(Duration.ofMillis(200)));
            until(
                    "it says so",
                    () -> third.status("sum").orElseThrow().unreadyReason().startsWith("it is restoring the snapshot"));
        } finally {
            released.complete(true);
        }
        until(
                "it is ready",
                () -> hosts.get(3).status("sum").orElseThrow().unreadyReason().isEmpty());
    }

    @Test
    void aReplicaThatLackedFileDescriptorsAtItsStartStartsAgain() throws Exception {
        RaftHost host = hosts.start(1, hosts.alone(1).group("sum", SUM));
        host.client("sum", SUM).propose(7L).join();
        host.replica("sum").orElseThrow().snapshot().join();
        host.close();
        AtomicBoolean exhausted = new AtomicBoolean(true);
        GroupType<Long, Long, Hosts.Sum> type = GroupType.of(
                "sum",
                group -> new Hosts.Sum() {
                    @Override
                    public void restore(InputStream in) throws IOException {
                        if (exhausted.getAndSet(false)) {
                            throw new FileSystemException("index", null, "Too many open files");
                        }
                        super.restore(in);
                    }
                },
                Codec.int64(),
                Codec.int64());
        RaftHost again = hosts.start(1, hosts.alone(1).group("sum", type));
        until(
                "it runs",
                () -> !exhausted.get() && again.status("sum").orElseThrow().leader() == 1);
        assertThat(again.client("sum", type).query(0L).join()).isEqualTo(7);
    }

    @Test
    void aReplicaThatCannotRestoreIsNoCopyOfAStoppedGroup() throws Exception {
        hosts.startThree(host -> host.group("audit", SUM));
        hosts.get(3).replica("audit").orElseThrow().snapshot().join();
        stopAuditEverywhere();
        until("three copies allow it", () -> hosts.get(1).canStop(1).join().allowsNewVolume());

        hosts.get(3).close();
        GroupType<Long, Long, Hosts.Sum> damaged = GroupType.of(
                "sum",
                group -> new Hosts.Sum() {
                    @Override
                    public void restore(InputStream in) throws IOException {
                        throw new IOException("the file is damaged");
                    }
                },
                Codec.int64(),
                Codec.int64());
        Hosts.awaitStop(hosts.start(3, hosts.first(3).group("audit", damaged)), "audit");
        until("a restart is allowed", () -> hosts.get(1).canStop(1).join().allowsRestart());
        assertThat(hosts.get(1).canStop(1).join().newVolumeRefusals())
                .anyMatch(refusal -> refusal.contains("its majority permanently"));
    }

    /** The other replicas share the journal, and may have forgotten their votes. */
    @Test
    @Tag("long")
    void aHostStopsWhenOneReplicaProvesItsDirectoryAnOldCopy(@TempDir Path copy) throws Exception {
        // Only a leader that stays knows what was acknowledged.
        hosts.startThree(host -> host.group("sum", SUM).electionTicks(150));
        Raft<Long, Long, Hosts.Sum> leader = hosts.get(1).replica("sum", SUM).orElseThrow();
        leader.transferLeadership(1).join();
        leader.awaitAppliedEverywhere(leader.proposeWithIndex(1L).join().index())
                .join();
        until("the directory is copied", () -> copies(hosts.directory(3), copy));
        leader.awaitAppliedEverywhere(leader.proposeWithIndex(1L).join().index())
                .join();
        leader.awaitAppliedEverywhere(leader.proposeWithIndex(1L).join().index())
                .join();
        hosts.get(3).close();

        assertThatThrownBy(() -> {
                    StopReason reason = hosts.start(
                                    3,
                                    hosts.first(3)
                                            .group("sum", SUM)
                                            .electionTicks(150)
                                            .dataDirectory(copy))
                            .stopped()
                            .get(60, TimeUnit.SECONDS);
                    throw new IllegalStateException(reason.text());
                })
                .hasMessageContaining("has lost entries that it had acknowledged");
    }

    /** False if the running host has renamed a file meanwhile. */
    private static boolean copies(Path from, Path to) {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
                }
            }
            return true;
        } catch (IOException | UncheckedIOException e) {
            return false;
        }
    }

    @Test
    void besideAStoppedGroupTheOthersAreBackedUpAndAdministered(@TempDir Path restored) throws Exception {
        hosts.startThree(HostOperationTest::groups);
        hosts.get(1).client("sums/1", SUM).propose(7L).join();
        stopAuditEverywhere();
        until(
                "the reports count it",
                () -> GroupCounts.unserved(hosts.get(1).reports().join()) == 1);

        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (HostClient client = client()) {
            assertThatThrownBy(() -> client.backup(new ByteArrayOutputStream())).hasMessageContaining("--without");
            assertThatThrownBy(() -> client.backup(List.of("sums"), backup))
                    .isInstanceOf(IllegalArgumentException.class);
            client.backup(List.of("sums/0", "sums/1"), backup);

            until("a restart is allowed", () -> client.canStop(2).join().allowsRestart());
            assertThat(client.canStop(2).join().remarks())
                    .anyMatch(remark -> remark.contains("\"audit\" cannot commit anyway"));
            assertThat(client.snapshot("sums/1", 2).join()).isPositive();
            assertThat(client.verify("sums/1", PATIENCE).join().digests()).containsOnlyKeys(1L, 2L, 3L);
            client.transferLeadership("sums/1", 3).join();
            assertThatThrownBy(() -> client.snapshot("audit", 2).join()).hasMessageContaining("is not running");
            assertThatThrownBy(() -> client.restart("audits", 2).join()).hasMessageContaining("there is no group");
            assertThatThrownBy(() -> client.restart("audit", 9).join()).hasMessageContaining("host 9 has no replica");
            client.restart("audit", 1).join();
            client.restart("audit", 2).join();
            assertThat(client.client("audit", SUM).query(0L).join()).isEqualTo(1);
        }
        StoppedHost.restore(restored, StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())));
        RaftHost host = hosts.start(4, hosts.alone(4).dataDirectory(restored).shards("sums", SUM, 2));
        assertThat(host.client("sums/1", SUM).query(0L).join()).isEqualTo(7);
        host.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void aHostIsReplacedBesideAStoppedGroup(boolean repaired) throws Exception {
        hosts.startThree(HostOperationTest::groups);
        stopAuditEverywhere();
        hosts.get(3).close();
        RaftHost fourth = hosts.start(
                4,
                groups(hosts.alone(4))
                        .requestTimeout(Duration.ofSeconds(1))
                        .join(hosts.address(1))
                        .replaces(3));
        awaitReady(4);
        until(
                "the shards have three voters",
                () -> Stream.of("sums/0", "sums/1")
                        .allMatch(shard ->
                                fourth.status(shard).orElseThrow().voters().equals(List.of(1L, 2L, fourth.id()))));
        until(
                "the leader names the group",
                () -> MemberReport.problems(hosts.get(1).reports().join()).stream()
                        .anyMatch(problem ->
                                problem.contains("host 3 is a learner now") && problem.contains("yet: audit.")));

        try (HostClient client = client()) {
            assertThatThrownBy(() -> client.removeLost(2).join()).hasMessageContaining("it is not lost");
            if (!repaired) {
                client.removeLost(3).join();
            }
            client.restart("audit", 1).join();
            client.restart("audit", 2).join();
        }
        until("host 3 is gone", () -> fourth.members().size() == 3);
        Hosts.awaitVoters(fourth, 1L, 2L, fourth.id());
        assertThat(fourth.client("audit", SUM).query(0L).join()).isEqualTo(1);
    }

    @Test
    void aNewGroupWaitsForAMajorityWithItsTypeAndDelaysNoHost() throws Exception {
        hosts.startThree(HostOperationTest::groups);
        hosts.get(1).close();
        RaftHost first = hosts.start(1, groups(hosts.first(1)).group("reviews", REVIEW));
        awaitReady(1);
        awaitWarning(1, "it is missing on host 2, host 3");
        first.awaitLeaders(PATIENCE).join();
        assertThat(hosts.get(2).groups()).doesNotContainKey("reviews");
        Raft<Long, Long, Hosts.Sum> pending =
                first.pendingReplica("reviews", REVIEW).orElseThrow();
        assertThat(pending.id()).isEqualTo(1);
        assertThat(pending.leader()).isEmpty();
        assertThatThrownBy(() -> pending.propose(1L).join())
                .hasMessageContaining("a majority of the hosts with its type");

        hosts.get(2).close();
        hosts.start(2, groups(hosts.first(2)).group("reviews", REVIEW));
        until("the stand-in has a leader", () -> pending.leader().isPresent());
        assertThat(pending.propose(1L).join()).isEqualTo(1);
        assertThat(first.pendingReplica("reviews", REVIEW)).isEmpty();
        first.close();
        assertThat(pending.stopped()).succeedsWithin(PATIENCE);
    }

    @Test
    void aLeaderIsAwaitedOnlyIfAMajorityMayHaveTheGroupsType() throws Exception {
        hosts.withShortElectionTimeout()
                .startThree(builder -> builder.group("sum", SUM).group("reviews", REVIEW));
        hosts.close();
        RaftHost first = hosts.start(1, hosts.first(1).group("sum", SUM).group("reviews", REVIEW));
        assertThatThrownBy(() -> first.awaitLeaders(Duration.ofMillis(500)).join())
                .hasMessageContaining("has no leader");

        // The other hosts are rolled back, as they are when a rollout adds the type for the second time.
        hosts.start(2, hosts.first(2).group("sum", SUM));
        hosts.start(3, hosts.first(3).group("sum", SUM));
        first.awaitLeaders(PATIENCE).join();
        assertThat(first.status("reviews").orElseThrow().leader()).isZero();
    }

    @Test
    @Tag("long")
    void filesThatCannotBeOpenedForAWhileStopNoReplica() throws Exception {
        AtomicBoolean exhausted = new AtomicBoolean();
        World real = World.real();
        Disk disk = (Disk) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, values) -> {
                    if (exhausted.get() && method.getName().equals("open") && values[1] == Disk.Mode.READ) {
                        throw new FileSystemException(values[0].toString(), null, "Too many open files");
                    }
                    try {
                        return method.invoke(real.disk(), values);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        GroupType<Long, Long, Hosts.Sum> type = SUM.snapshotEntries(1_000_000);
        World faulty = new World(real.clock(), disk, real.random(), real.threads(), real.networks());
        try (RaftHost first = hosts.first(1).group("sum", type).start(faulty);
                RaftHost second = hosts.first(2).group("sum", type).start(faulty)) {
            // The third host stops and later needs the log, whereas a new host would receive a snapshot.
            try (RaftHost third = hosts.first(3).group("sum", type).start()) {
                third.awaitLeaders(PATIENCE).join();
                third.replica("sum", type).orElseThrow().propose(0L).join();
            }
            for (int round = 0; round < 100; round++) {
                Stream.generate(() -> first.client("sum", type).propose(1L))
                        .limit(500)
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            exhausted.set(true);
            RaftHost third = hosts.start(3, hosts.first(3).group("sum", type));
            until(
                    "the leader warns",
                    () -> Stream.of(first, second)
                            .flatMap(host -> host.status("sum").orElseThrow().warnings().stream())
                            .anyMatch(warning -> warning.contains("Too many open files")));
            exhausted.set(false);
            long commit = first.status("sum").orElseThrow().commit();
            until(
                    "the third host catches up",
                    () -> third.status("sum").orElseThrow().applied() >= commit);
            assertThat(third.client("sum", type).query(0L, PATIENCE).join()).isEqualTo(50_000);
        }
    }
}
