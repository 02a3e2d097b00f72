package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.GroupRestore;
import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An application that emits one more event, under the same version, meets a log of the previous one. */
@Tag("slow")
class ChangedApplicationTest {
    private static final Topic<Long> PAID = Topic.of("paid", Codec.int64());
    private static final Path DATA = Path.of("/data");
    private static final String ADVICE = "start the previous application";
    private static final long TIMER_COMMAND = -1;
    private static final int PREVIOUS = 1;
    private static final int CHANGED = 2;
    private static final int DAMAGED = -1;

    /** Has the effects of {@link #PREVIOUS}, but makes its calls for timers in another order. */
    private static final int REORDERED = -2;

    private final ScriptedMachines machines = new ScriptedMachines(4);
    private final ByteArrayOutputStream backup = new ByteArrayOutputStream();
    private final List<Long> published = new ArrayList<>();
    private boolean onDisk;

    /** Whether snapshots fail, so that a joiner replays the log. */
    private boolean failsSnapshots;

    private int applicationVersion;

    private static class Payer implements ActiveStateMachine<Long, Long> {
        final int events;

        Payer(int events) {
            this.events = events;
        }

        @Override
        public Long apply(Long cents, Effects<Long> effects) {
            if (cents == TIMER_COMMAND) {
                List<Integer> days = events == REORDERED ? List.of(2, 1) : List.of(1, 2);
                days.forEach(day -> effects.cancel("old " + day));
                days.forEach(day -> effects.cancel("timer " + day));
                days.forEach(
                        day -> effects.schedule("timer " + day, effects.now().plus(Duration.ofDays(day)), 0L));
                return cents;
            }
            int count = events == REORDERED ? PREVIOUS : events;
            IntStream.range(0, cents == 0 ? 0 : count).forEach(event -> effects.emit(PAID, cents));
            return cents;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private static final class DiskPayer extends Payer implements DiskStateMachine<Long, Long> {
        private final Disk disk;

        DiskPayer(int events, Disk disk) {
            super(events);
            this.disk = disk;
        }

        @Override
        public void open(Path directory) throws IOException {
            if (events == DAMAGED) {
                throw new IOException("the test has damaged this replica");
            }
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            disk.createDurably(target);
            disk.open(target.resolve("state"), Disk.Mode.CREATE_NEW).close();
        }

        @Override
        public void close() {}
    }

    @AfterEach
    void close() {
        machines.close();
    }

    private Payer payer(int events, World world) {
        if (failsSnapshots) {
            return new Payer(events) {
                private boolean tried;

                @Override
                public PinnedState snapshot() {
                    if (tried) {
                        throw new IllegalStateException("the test allows no snapshot");
                    }
                    tried = true;
                    return super.snapshot();
                }
            };
        }
        return onDisk ? new DiskPayer(events, world.disk()) : new Payer(events);
    }

    private GroupType<Long, Long, Payer> type(int events, World world) {
        return GroupType.of("payer", group -> payer(events, world), Codec.int64(), Codec.int64());
    }

    private Raft<Long, Long, Payer> member(int events) {
        return member(0, events);
    }

    /** All but the first join. */
    private Raft<Long, Long, Payer> member(int machine, int events) {
        return machines.boot(machine, world -> {
            var builder = Raft.builder(payer(events, world), Codec.int64(), Codec.int64())
                    .raftAddress(machines.address(machine))
                    .dataDirectory(DATA)
                    .segmentBytes(1 << 18);
            return FrameworkAccess.get().start((machine == 0 ? builder : builder.join(machines.address(0))), world);
        });
    }

    private RaftHost host(int machine, int events, Member... founders) {
        return host(machine, events, builder -> founders.length == 0 ? builder : builder.members(List.of(founders)));
    }

    private RaftHost host(int machine, int events, UnaryOperator<RaftHostBuilder> mode) {
        return machines.boot(
                machine,
                world -> FrameworkAccess.get()
                        .start(
                                mode.apply(RaftHost.builder()
                                        .raftAddress(machines.address(machine))
                                        .dataDirectory(DATA)
                                        .segmentBytes(1 << 18)
                                        .applicationVersion(applicationVersion)
                                        .publisher(
                                                PAID,
                                                Publisher.blocking(
                                                        batch -> batch.forEach(event -> published.add(event.value()))))
                                        .group("buyer", type(events, world).replicas(3))),
                                world));
    }

    private RaftHost founder(int machine, int events) {
        return host(
                machine,
                events,
                IntStream.range(0, 3)
                        .mapToObj(each -> Member.voter(each + 1, machines.address(each)))
                        .toArray(Member[]::new));
    }

    private List<RaftHost> found() {
        List<RaftHost> hosts = IntStream.range(0, 3)
                .mapToObj(machine -> founder(machine, PREVIOUS))
                .toList();
        machines.ask(client -> client.require(10, 0));
        machines.ask(HostClient::pauseMoves);
        return hosts;
    }

    private void payAt(int leader) {
        machines.ask(client -> client.transferLeadership("buyer", leader + 1)
                .thenCompose(done ->
                        client.client("buyer", type(PREVIOUS, World.real())).propose(5L)));
    }

    private void pay(String group) {
        machines.ask(
                client -> client.client(group, type(PREVIOUS, World.real())).propose(5L));
    }

    private InputStream backup() {
        return new ByteArrayInputStream(backup.toByteArray());
    }

    private void backUpHosts(int count) {
        List<StoppedHost> hosts = new ArrayList<>();
        IntStream.range(0, count).forEach(machines::kill);
        IntStream.range(0, count)
                .forEach(machine -> hosts.add(
                        machines.boot(machine, world -> FrameworkAccess.get().openHost(DATA, world))));
        machines.run(0, world -> StoppedHost.backup(hosts, group -> true, backup));
    }

    private void restoreHost() {
        machines.wipe(0);
        machines.run(
                0,
                world -> FrameworkAccess.get()
                        .restoreHost(DATA, StoreRevisions.LARGE, world, StoppedHost.Source.host(backup())));
        machines.crash(0);
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false"})
    void aChangedMemberIsRefused(boolean restores, boolean isOnDisk) {
        onDisk = isOnDisk;
        machines.await(member(PREVIOUS).propose(5L));
        StoppedMember stopped = machines.boot(0, world -> FrameworkAccess.get().openMember(DATA, null, world));
        if (restores) {
            machines.run(0, world -> stopped.backup(backup));
            machines.wipe(0);
            machines.run(
                    0, world -> FrameworkAccess.get().restoreMember(backup(), DATA, StoreRevisions.LARGE, null, world));
            machines.crash(0);
        } else {
            machines.run(0, world -> stopped.beginNewCluster());
        }

        assertThatThrownBy(() -> machines.await(member(CHANGED).propose(5L))).hasMessageContaining(ADVICE);
        assertThat(machines.await(member(PREVIOUS).propose(5L))).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"restore, buyer, false", "restore, buyer, true", "live, buyer, false", "live, copy, true"})
    void aChangedReplicaIsRefused(String way, String group, boolean isOnDisk) {
        onDisk = isOnDisk;
        host(0, PREVIOUS);
        pay("buyer");
        backUpHosts(1);
        if (way.equals("restore")) {
            restoreHost();
        } else {
            machines.wipe(0);
        }
        RaftHost changed = host(0, CHANGED);
        if (way.equals("live")) {
            assertThatThrownBy(() -> machines.withClient(client -> client.restore(GroupRestore.ofHosts(backup())
                            .only("buyer")
                            .as(group)
                            .replacing())))
                    .hasMessageContaining(ADVICE);
        }
        assertThat(changed.status(group).orElseThrow().problem().orElse("")).contains(ADVICE);

        RaftHost previous = host(0, PREVIOUS);
        pay(group);
        assertThat(previous.status(group).orElseThrow().warnings().toString()).doesNotContain("other effects");
    }

    @Test
    void anotherOrderOfTimerCallsIsNoChange() {
        found();
        for (int commands = 0; commands < 2; commands++) {
            machines.ask(client ->
                    client.client("buyer", type(PREVIOUS, World.real())).propose(TIMER_COMMAND));
        }
        IntStream.range(0, 3).forEach(machines::kill);

        IntStream.range(0, 3)
                .mapToObj(machine -> founder(machine, REORDERED))
                .toList()
                .forEach(this::assertAgrees);
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    void aChangedMajorityKeepsVotingAndHandsLeadershipBack(int version, boolean isReady) {
        RaftHost unchanged = found().get(0);
        applicationVersion = version;
        List<RaftHost> changed = List.of(founder(1, CHANGED), founder(2, CHANGED));

        payAt(0);
        payAt(1);

        changed.forEach(host -> assertWithholds(host, isReady));
        assertThat(unchanged.status("buyer").orElseThrow().leader()).isEqualTo(1);
        assertThat(published).hasSize(4);
        assertThatThrownBy(() -> machines.ask(client -> client.snapshot("buyer", 2)));
        applicationVersion = 0;
        List.of(1, 2).forEach(machine -> assertAgrees(founder(machine, PREVIOUS)));
        assertThat(published).hasSize(6);
    }

    @Test
    void theAdviceLetsAnyApplicationOpenABackup() {
        host(0, CHANGED);
        pay("buyer");
        backUpHosts(1);
        restoreHost();
        String problem =
                host(0, PREVIOUS).status("buyer").flatMap(GroupStatus::problem).orElseThrow();
        machines.run(0, world -> world.disk().delete(Path.of(problem.replaceAll(".* delete (\\S+).*", "$1"))));

        assertAccepted(host(0, PREVIOUS));
    }

    /** The file is a backup of level 8 with one payment, whose digests carry a flag in their context. Never write it again. */
    @Test
    void aBackupOfLevel8StillRefusesAChangedApplication() throws IOException {
        try (InputStream fixture = getClass().getResourceAsStream("/agreed-1/backup")) {
            fixture.transferTo(backup);
        }
        restoreHost();

        assertRefused(host(0, CHANGED));
        assertAgrees(host(0, PREVIOUS));
    }

    @ParameterizedTest
    @CsvSource({"behind, false", "behind, true", "volume, false", "repair, true", "move, false"})
    void aChangedReplicaWithholdsAtEntriesThatAreNewToIt(String way, boolean isOnDisk) {
        onDisk = isOnDisk;
        found();
        if (way.equals("behind")) {
            machines.kill(2);
        }
        payAt(0);
        IntFunction<RaftHost> start = switch (way) {
            case "volume" -> {
                machines.wipe(2);
                yield events -> host(
                        2, events, builder -> builder.join(machines.address(0)).replaces(3));
            }
            case "move" -> events -> host(3, events, builder -> builder.join(machines.address(0)));
            default -> events -> founder(2, events);
        };

        RaftHost changed = start.apply(CHANGED);
        if (way.equals("repair")) {
            machines.ask(client -> client.repair("buyer", 3));
        } else if (way.equals("move")) {
            machines.ask(client -> client.move("buyer", 3, changed.id()));
        }
        pay("buyer");

        assertWithholds(changed, false);
        assertAgrees(start.apply(PREVIOUS));
        assertThat(published).hasSize(4);
    }

    @Test
    void aChangedHostStaysUnreadyWhenItsMoveIsUndone() {
        failsSnapshots = true;
        found();
        payAt(0);
        RaftHost changed = host(3, CHANGED, builder -> builder.join(machines.address(0)));
        machines.ask(client -> client.move("buyer", 3, changed.id()));
        pay("buyer");

        machines.ask(client -> client.cancelMove("buyer"));

        assertThat(changed.status("buyer")).isEmpty();
        assertThat(machines.await(changed.memberStatus()).activity().unreadyReason())
                .contains("contradicts the log");
    }

    @Test
    void aSnapshotAndRepairsEndTheWithholdingAfterAChangedLeader() {
        List<RaftHost> unchanged = found().subList(1, 3);
        founder(0, CHANGED);
        payAt(0);
        machines.ask(client -> client.snapshot("buyer", 1));
        founder(0, PREVIOUS);
        unchanged.forEach(host -> assertWithholds(host, true));

        for (RaftHost host : unchanged) {
            machines.ask(client -> client.repair("buyer", host.id()));
            pay("buyer");
            assertAgrees(host);
        }
    }

    @Test
    void aChangedJoinerOfASingleMemberGetsNoVote() {
        failsSnapshots = true;
        var first = member(PREVIOUS);
        machines.await(first.propose(5L));

        var joiner = member(1, CHANGED);
        machines.await(first.propose(5L));

        assertThat(joiner.status().activity().unreadyReason()).contains("its effects differ");
        assertThat(first.members()).extracting(Member::role).containsExactly(Member.Role.LEADER, Member.Role.LEARNER);
        assertThat(machines.await(member(1, PREVIOUS).propose(5L))).isEqualTo(5);
    }

    @Test
    void aChangedJoinerThatReceivesASnapshotIsFoundAtTheNextEffect() {
        var first = member(PREVIOUS);
        machines.await(first.propose(5L));

        var joiner = member(1, CHANGED);
        machines.await(first.propose(5L));

        assertThat(joiner.status().warnings().toString()).contains("withholds its effects");
    }

    @Test
    void anOnlyVoterWithholdsAtADigestThatItsFileHasLost() {
        var first = member(PREVIOUS);
        machines.await(first.propose(0L));
        ByteBuffer synced = ByteBuffer.allocate(64);
        useAgreementFile(file -> file.read(synced, 0));
        machines.await(first.propose(5L));
        machines.kill(0);
        useAgreementFile(file -> file.write(synced.flip(), 0));

        var changed = member(CHANGED);
        machines.await(changed.propose(0L));

        assertThat(changed.status().warnings().toString()).contains("withholds its effects", ADVICE);
        assertThat(member(PREVIOUS).status().warnings().toString()).doesNotContain("other effects");
    }

    private void useAgreementFile(ThrowingConsumer<DiskFile> step) {
        machines.run(0, world -> {
            try (DiskFile file = world.disk().open(DATA.resolve("effects-agreed"), Disk.Mode.WRITE)) {
                step.accept(file);
            }
        });
    }

    @Test
    void whileAVoterIsDownAChangedOneCarriesNothingOutAndKeepsTheMajority() {
        found();
        machines.kill(2);
        payAt(0);
        machines.kill(1);

        RaftHost changed = founder(2, CHANGED);
        payAt(2);
        pay("buyer");

        assertThat(changed.status("buyer").orElseThrow().unreadyReason()).contains("its effects differ");
        assertThat(machines.await(changed.memberStatus()).isReady()).isFalse();
        assertThat(published).hasSize(3);
        founder(1, PREVIOUS);
        assertWithholds(changed, false);
        assertAgrees(founder(2, PREVIOUS));
    }

    @Test
    void aChangedLeaderLeavesTheOthersReadyAndItsRollbackIsAccepted() {
        List<RaftHost> unchanged = found().subList(1, 3);
        applicationVersion = 1;
        founder(0, CHANGED);

        payAt(0);

        unchanged.forEach(host -> assertWithholds(host, true));
        applicationVersion = 0;
        assertAccepted(founder(0, PREVIOUS));
        unchanged.forEach(this::assertAccepted);
        published.clear();
        pay("buyer");
        assertThat(published).hasSize(1);
    }

    @Test
    void aMemberThatRanBeforeAChangedMajorityRunsOnButCarriesNothingOut() {
        RaftHost unchanged = found().get(2);
        founder(0, CHANGED);
        founder(1, CHANGED);

        payAt(0);
        payAt(2);

        assertThat(unchanged.status("buyer").orElseThrow().unreadyReason()).contains("its effects differ");
        assertThat(unchanged.status("buyer").orElseThrow().warnings()).isNotEmpty();
        assertThat(published).hasSize(2 * CHANGED);
        assertAgrees(founder(2, CHANGED));
    }

    @Test
    void aChangedLeaderDoesNotStopAnUnchangedReplicaThatWasBehind() {
        found();
        founder(0, CHANGED);
        machines.kill(2);
        payAt(0);

        assertWithholds(founder(2, PREVIOUS), true);
    }

    @Test
    void aChangedSurvivorOfARecoveryIsRefused() {
        onDisk = true;
        found();
        payAt(0);
        RaftHost changed = founder(0, CHANGED);
        List.of(1, 2).forEach(machine -> founder(machine, DAMAGED));

        machines.ask(client -> client.recover("buyer"));

        assertRefused(changed);
        List.of(1, 2).forEach(machine -> founder(machine, PREVIOUS));
        assertAgrees(founder(0, PREVIOUS));
        machines.ask(client -> client.effects("buyer").releasePublishers());
        assertThat(published).hasSize(2);
    }

    private void assertRefused(RaftHost host) {
        GroupStatus status = host.status("buyer").orElseThrow();
        assertThat(status.problem().orElse("")).as("%s", status).contains(ADVICE);
        assertThat(machines.await(host.memberStatus()).activity().unreadyReason())
                .contains("contradicts the log");
    }

    private void assertAgrees(RaftHost host) {
        assertThat(payAndGetWarnings(host)).doesNotContain("other effects");
    }

    private String payAndGetWarnings(RaftHost host) {
        pay("buyer");
        GroupStatus status = host.status("buyer").orElseThrow();
        assertThat(status.state()).as("%s", status).isEqualTo(GroupStatus.State.RUNNING);
        assertThat(status.unreadyReason()).isEmpty();
        return status.warnings().toString();
    }

    private void assertAccepted(RaftHost host) {
        assertThat(payAndGetWarnings(host)).contains("has accepted the difference");
    }

    private void assertWithholds(RaftHost host, boolean isReady) {
        pay("buyer");
        GroupStatus status = host.status("buyer").orElseThrow();
        assertThat(status.state()).as("%s", status).isEqualTo(GroupStatus.State.RUNNING);
        assertThat(status.warnings().toString()).contains("withholds its effects", ADVICE);
        assertThat(status.unreadyReason().isEmpty()).as("%s", status).isEqualTo(isReady);
    }
}
