package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.RaftStatus;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.hosts.RunningHost;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import dev.coracle.wal.WalOptions;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulated hosts lose volumes, zones and their room, each at a chosen moment. */
@Tag("slow")
class HostReplacementTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration STEP = Duration.ofMillis(20);

    /** Longer than a start waits for a group without progress. */
    private static final Duration BEYOND_PATIENCE = SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(7);

    private static final GroupType<String, String, RegisterStateMachine> TYPE =
            GroupType.of("registers", name -> new RegisterStateMachine(), Codec.utf8(), Codec.utf8());

    private final SimulationEnvironment processes = new SimulationEnvironment(1);
    private final MultiGroupCluster cluster = new MultiGroupCluster(
            processes,
            (host, builder) -> this.settings
                    .apply(builder)
                    .segmentBytes(16_384)
                    .heartbeatTicks(3)
                    .type(type())
                    .zone("zone-" + processes.numberOf(host) % 3));

    /** The number of replicas of each group, or 0 for one on every host. */
    private int replicas = 3;

    private UnaryOperator<RaftHostBuilder> settings = builder -> builder;
    private HostClient client;

    @AfterEach
    void close() {
        cluster.close();
    }

    private GroupType<String, String, RegisterStateMachine> type() {
        return replicas == 0 ? TYPE : TYPE.replicas(replicas);
    }

    private void found(int hosts, int shards) {
        MultiGroupCluster.groupNames("carts", shards)
                .forEach(name -> cluster.newGroup(name, Codec.utf8(), Codec.utf8()));
        cluster.declare("carts", shards, host -> type());
        IntStream.range(0, hosts).forEach(host -> processes.addHost());
        all().forEach(host -> cluster.startFirst(host, hosts));
        until(() -> all().allMatch(this::isReady));
        client = FrameworkAccess.get()
                .open(
                        HostClient.builder().addresses(processes.addresses()),
                        processes.bootClient().world());
        until(() -> client.placement().join().isSettled());
        assertAllServe();
    }

    private IntStream all() {
        return IntStream.range(0, processes.hosts());
    }

    private void until(BooleanSupplier condition) {
        Duration end = processes.time().plus(LIMIT);
        while (!condition.getAsBoolean()) {
            assertThat(processes.time()).as(cluster::toString).isLessThan(end);
            processes.run(STEP);
        }
    }

    private RaftStatus status(int host) {
        return cluster.host(host).memberStatus().join();
    }

    private boolean isReady(int host) {
        return cluster.host(host) != null && status(host).isReady();
    }

    private void join(int host) {
        cluster.startJoining(host, all().filter(other -> other != host).boxed().toList(), 0);
    }

    private void loseVolume(int host) {
        processes.crash(host);
        processes.host(host).replaceDisk();
    }

    private void fillDisk(int host) {
        SimDisk disk = processes.host(host).disk();
        disk.setCapacity(disk.usedBytes() + WalOptions.DEFAULTS.lowSpaceBytes() / 2);
    }

    private void assertAllServe() {
        for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
            until(() -> {
                CompletableFuture<String> write =
                        client.client(group.name(), TYPE).propose("add items 1");
                return processes.runUntilDone(write, LIMIT) && !write.isCompletedExceptionally();
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"3, false", "5, false", "3, true", "5, true"})
    void eachVolumeMayBeReplacedAsSoonAsAllHostsAreReady(int hosts, boolean paused) {
        found(hosts, 4);
        if (paused) {
            client.pauseMoves().join();
        }

        for (int host = 0; host < 3; host++) {
            loseVolume(host);
            join(host);
            until(() -> all().allMatch(this::isReady));
            List<Long> ids = all().mapToObj(cluster::id).toList();
            all().forEach(each -> assertThat(cluster.host(each).status().groups())
                    .filteredOn(group -> group.leader() == cluster.id(each))
                    .allSatisfy(group -> assertThat(group.voters()).hasSize(3).isSubsetOf(ids)));
        }

        assertAllServe();
    }

    @Test
    void aNewGroupStartsOnceTheDisksHaveRoomForItsMarker() {
        found(3, 1);
        Set<Integer> failed = new HashSet<>();
        all().forEach(host -> processes.host(host).disk().setFault((operation, path) -> {
            if (operation == SimDisk.Operation.WRITE && path.endsWith("initial-snapshot")) {
                failed.add(host);
                throw new IOException("No space left on device");
            }
        }));
        cluster.newGroup("late", Codec.utf8(), Codec.utf8());
        var unused = client.create("late", TYPE);
        until(() -> failed.size() == 3);
        all().forEach(host -> processes.host(host).disk().clearFault());
        assertAllServe();
    }

    @Test
    void theWarningOfAReplicaThatAwaitsItsVoteCarriesItsCode() {
        replicas = 0;
        found(3, 1);
        int joiner = processes.addHost();
        all().forEach(host ->
                processes.network().slowDown(processes.address(joiner), processes.address(host), STEP.toNanos()));
        join(joiner);

        Set<Reason> reasons = new HashSet<>();
        until(() -> {
            // Ask over the network, because the host's start returns only when its replicas vote.
            CompletableFuture<HostStatus> status = client.status(Member.voter(4, processes.address(joiner)));
            if (processes.runUntilDone(status, LIMIT) && !status.isCompletedExceptionally()) {
                status.join().groups().stream()
                        .flatMap(group -> Warnings.from(group.warnings()).entries().stream())
                        .filter(warning -> warning.text().contains("does not vote yet"))
                        .forEach(warning -> reasons.add(warning.reason()));
            }
            return !reasons.isEmpty();
        });

        assertThat(reasons).containsExactly(Reason.AWAITS_VOTE);
    }

    @Test
    void onlyAReplacementWithAFullDiskIsUnreadyEvenAfterRestarts() {
        found(3, 1);
        loseVolume(2);
        fillDisk(2);
        join(2);
        until(() -> cluster.host(2) != null);

        all().forEach(processes::crash);
        all().forEach(this::join);
        processes.run(BEYOND_PATIENCE);

        assertThat(all().filter(this::isReady)).containsExactly(0, 1);
        assertThat(status(2).activity().unreadyReason()).contains("carts/0", "must first replace a lost one", "disk");
        processes.host(2).disk().setCapacity(Long.MAX_VALUE);
        until(() -> isReady(2));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJoinerWaitsIfAGroupNeedsTheFormerHost(boolean volumeReturns) {
        replicas = 2;
        found(3, 1);
        int host = cluster.group("carts/0").leader();
        long id = cluster.id(host);
        SimDisk volume = processes.host(host).disk();
        loseVolume(host);
        join(host);

        processes.run(Duration.ofSeconds(3));

        assertThat(cluster.isStarting(host)).isTrue();
        assertThat(client.members().join()).extracting(Member::id).containsExactly(1L, 2L, 3L);
        assertThat(status(cluster.leader()).warnings())
                .anyMatch(text -> text.contains("carts/0") && text.contains("remove --lost " + id));
        if (volumeReturns) {
            processes.crash(host);
            processes.host(host).replaceDisk(volume);
            join(host);
            assertAllServe();
        } else {
            client.removeLost(id).join();
        }
        until(() -> isReady(host));
    }

    @Test
    void theLeaderRemovesAReplacedHostWithoutTheJoiner() {
        found(3, 1);
        processes.crash(2);
        int joiner = processes.addHost();
        fillDisk(joiner);
        cluster.startJoining(joiner, List.of(0, 1), 3);
        until(() -> cluster.host(joiner) != null);

        processes.kill(joiner);
        processes.host(joiner).disk().setCapacity(Long.MAX_VALUE);
        join(joiner);

        until(() -> cluster.members(0).size() == 3);
    }

    @Test
    void automaticRemovalDoesNotWaitForAReplicaThatOnlyALostHostCouldTake() {
        settings = builder -> builder.removeLostAfter(Duration.ofSeconds(2), 3);
        replicas = 4;
        found(5, 1);
        HostedGroupTracker<?, ?> group = cluster.group("carts/0");
        int spare = all().filter(host -> group.node(host) == null).findFirst().orElseThrow();
        processes.crash(all().filter(host -> host != spare && host != cluster.leader())
                .findFirst()
                .orElseThrow());
        processes.run(Duration.ofSeconds(1));
        processes.crash(spare);
        int joiner = processes.addHost();
        join(joiner);

        until(() -> isReady(joiner));
        assertThat(cluster.members(joiner)).hasSize(4);
        assertAllServe();
    }

    @Test
    void automaticRemovalContinuesIfOnlyTheReplacementHasCapacity() {
        settings = builder -> builder.removeLostAfter(Duration.ofSeconds(2), 3);
        found(5, 1);
        HostedGroupTracker<?, ?> group = cluster.group("carts/0");
        int[] spares = all().filter(host -> group.node(host) == null).toArray();
        fillDisk(spares[0]);
        processes.crash(all().filter(host -> group.node(host) != null && host != cluster.leader())
                .findFirst()
                .orElseThrow());
        processes.run(Duration.ofSeconds(1));
        processes.crash(spares[1]);
        int joiner = processes.addHost();
        join(joiner);

        until(() -> isReady(joiner) && group.unremovedVoters().contains(group.id(joiner)));
        assertThat(cluster.members(joiner)).hasSize(4);
        assertAllServe();
    }

    @Test
    void automaticRemovalSurvivesTheLossOfEachDataCenterInTurn() {
        settings = builder -> builder.removeLostAfter(Duration.ofSeconds(1), 3);
        found(5, 2);

        for (List<Integer> zone : List.of(List.of(0, 3), List.of(1, 4))) {
            zone.forEach(processes::crash);
            until(() -> cluster.members(2).size() == 3);
            assertAllServe();
            until(() -> {
                zone.stream().filter(host -> !processes.isUp(host)).forEach(this::join);
                return cluster.members(2).size() == 5;
            });
            until(() ->
                    all().allMatch(this::isReady) && client.placement().join().isSettled());
        }

        assertAllServe();
    }

    @Test
    void automaticRemovalKeepsANeededHostWhoseAddressWasTakenOver() {
        settings = builder -> builder.removeLostAfter(Duration.ofSeconds(1), 3);
        replicas = 2;
        found(4, 1);
        int host = cluster.group("carts/0").leader();
        SimDisk volume = processes.host(host).disk();
        loseVolume(host);
        join(host);
        processes.run(Duration.ofSeconds(4));
        assertThat(status(cluster.leader()).warnings())
                .anyMatch(text -> text.contains("is blocked: the group \"carts/0\" has no live majority"));

        processes.crash(host);
        processes.host(host).replaceDisk(volume);
        join(host);
        assertAllServe();
    }

    @Test
    void hostsWhoseGroupsServeAreReadyWithoutAMajorityOfTheHosts() {
        found(4, 2);
        processes.crash(0);
        processes.crash(3);
        processes.crash(1);
        until(() -> !isReady(2));

        join(1);

        until(() -> isReady(1) && isReady(2));
        assertThat(status(2).leader()).isZero();
        assertThat(status(2).warnings()).anyMatch(text -> text.contains("until a majority of the hosts is running"));
        assertAllServe();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aZoneMayFailWhileTheTargetOfAMoveIsPromoted(boolean sourceLeads) {
        found(6, 1);
        HostedGroupTracker<?, ?> group = cluster.group("carts/0");
        int source = all().filter(host -> group.member(host) != null && (host == group.leader()) == sourceLeads)
                .findFirst()
                .orElseThrow();
        int target = (source + 3) % 6;
        var unused = client.move(group.name(), cluster.id(source), cluster.id(target));
        assertThat(processes.runUntil(() -> group.unremovedVoters().contains(group.id(target)), LIMIT))
                .isTrue();
        assertThat(group.leader()).isNotEqualTo(source);

        processes.crash(source);
        processes.crash(target);

        assertAllServe();
    }

    @Test
    void groupsAreDeletedAndHostsJoinWhileTheDisksRefuseCommands() {
        found(3, 2);
        cluster.setAtCreatedGroup((host, replica, machine) -> {});
        cluster.host(0).create("old", TYPE.replicas(replicas)).join();
        all().forEach(this::fillDisk);
        processes.run(Duration.ofSeconds(2));
        assertThatThrownBy(() ->
                        client.client("carts/0", TYPE).propose("add items 1").join())
                .hasMessageContaining("no space");

        client.delete("old").join();
        for (int i = 0; i < 3; i++) {
            join(processes.addHost());
        }

        until(() -> all().allMatch(this::isReady));
        assertAllServe();
        assertThat(cluster.host(0).groups()).doesNotContainKey("old");
    }

    @Test
    void aGroupThatLosesItsEarlierVotersInTheMiddleOfAMoveMayBeRecovered() {
        found(5, 1);
        client.pauseMoves().join();
        HostedGroupTracker<?, ?> group = cluster.group("carts/0");
        int leader = all().filter(host -> group.node(host) != null
                        && group.node(host).view().leader() == group.node(host).id())
                .findFirst()
                .orElseThrow();
        List<Integer> followers = all().filter(host -> host != leader && group.node(host) != null)
                .boxed()
                .toList();
        List<Long> lost = followers.stream().map(cluster::id).toList();
        int target = all().filter(host -> group.node(host) == null).findFirst().orElseThrow();
        var unused = client.move("carts/0", lost.get(0), cluster.id(target));
        assertThat(processes.runUntil(
                        () -> group.node(leader).view().configuration().isJoint(), LIMIT))
                .isTrue();

        followers.forEach(this::loseVolume);
        processes.run(LIMIT);
        lost.forEach(id -> client.removeLost(id).join());
        assertThat(group.node(leader).view().configuration().isJoint()).isTrue();

        assertThat(client.planRecovery("carts/0").join().survivor()).isIn(cluster.id(leader), cluster.id(target));
    }

    @Test
    void aStatusOmitsReplicasThatWereRemovedAfterTheRequestBegan() throws Exception {
        found(6, 12);
        // No public method can pause a status request after it has listed the replicas.
        Field field = RaftHost.class.getDeclaredField("host");
        field.setAccessible(true);
        RunningHost host = (RunningHost) field.get(cluster.host(0));
        var listed = host.replicas().own();
        assertThat(host.status(listed, groups -> groups).join()).isNotEmpty();

        client.drain(cluster.id(0)).join();
        until(() -> host.replicas().own().isEmpty());

        assertThat(host.status(listed, groups -> groups).join()).isEmpty();
    }
}
