package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClientSession;
import dev.coracle.Codec;
import dev.coracle.MemberReport;
import dev.coracle.Proposer;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests upgrades and rollbacks of an application. Each of its commands is simply the number of the version that it
 * needs.
 */
@Tag("slow")
class UpgradeTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    private record Echo(int version) implements StateMachine<Long, Long> {
        @Override
        public Long apply(Long command) {
            assertThat(command).isLessThanOrEqualTo(version);
            return command;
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

    /** The version of the next member that starts. */
    private int installed;

    private SimulatedCluster<Long, Long> cluster;

    @AfterEach
    void end() {
        cluster.close();
    }

    /** Starts one member with each of these versions, and makes the first member the leader. */
    private void begin(long seed, int... versions) {
        cluster = new SimulatedCluster<>(seed, () -> new Echo(installed), Codec.int64(), Codec.int64(), builder -> {
            int version = installed;
            // An older member can decode a newer command, but does not know which version that command needs.
            return FrameworkAccess.get()
                    .commandLevel(builder.segmentBytes(16_384).applicationVersion(version), command -> 2)
                    .commandVersion(command -> command > version ? 0 : command.intValue());
        });
        IntStream.of(versions).forEach(version -> cluster.addHost());
        for (int host = 0; host < versions.length; host++) {
            installed = versions[host];
            cluster.startFirst(host, versions.length);
        }
        cluster.run(Duration.ofMillis(600));
        member(0).transferLeadership(1).join();
    }

    private Raft<Long, Long, ?> member(int host) {
        return Objects.requireNonNull(cluster.member(host), cluster::toString);
    }

    private void until(BooleanSupplier condition) {
        assertThat(cluster.runUntil(condition, LONG)).as("in time: %s", cluster).isTrue();
    }

    private void deploy(int host, int version) {
        installed = version;
        cluster.crash(host);
        cluster.startJoining(host, List.of(0, 1));
    }

    private void restart(int host, int version) {
        deploy(host, version);
        until(() -> !cluster.isStarting(host));
        cluster.run(Duration.ofMillis(500));
    }

    private static void assertRefused(CompletableFuture<?> command, String reason) {
        assertThatThrownBy(command::join)
                .cause()
                .hasMessageContaining(reason)
                .isInstanceOfSatisfying(RaftException.class, e -> {
                    assertThat(e.kind()).isEqualTo(RaftException.Kind.REFUSED);
                    assertThat(e.certainty()).isEqualTo(RaftException.Certainty.RETRY);
                });
    }

    private void assertStartRefused(int host) {
        restart(host, 1);
        assertThat(cluster.startFailure(host))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("the cluster requires application version 2");
    }

    @Test
    void theLeaderRefusesANewCommandUntilAllHaveItsVersion() {
        begin(1, 2, 1, 0);
        RaftClient<Long, Long> client = cluster.openClient();
        ClientSession<Long, Long> session = client.openSession().join();
        for (Proposer<Long, Long> way : List.<Proposer<Long, Long>>of(member(0), member(1), client, session)) {
            assertRefused(
                    way.propose(2L),
                    "version 2 need the support of every member, but member 2 has application version 1, member 3 has application version 0.");
            assertThat(way.propose(0L).join()).isZero();
        }
        assertRefused(member(1).proposeWithIndex(2L), "member 2 has");
        assertThat(member(0).reports().join())
                .extracting(MemberReport::applicationVersion)
                .containsExactly(2, 1, 0);

        restart(2, 2);
        assertThat(member(2).lowestApplicationVersion()).isEqualTo(1);
        restart(1, 2);
        assertThat(member(2).lowestApplicationVersion()).isEqualTo(2);
        assertThat(member(0).requiredApplicationVersion()).isZero();
        assertThat(session.propose(2L).join()).isEqualTo(2);
        assertThat(member(0).requiredApplicationVersion()).isEqualTo(2);
    }

    @Test
    void aNewCommandDoesNotReachAnOldLeader() {
        begin(1, 1, 2, 2);
        RaftClient<Long, Long> client = FrameworkAccess.get()
                .open(
                        RaftClient.builder(Codec.int64(), Codec.int64())
                                .addresses(cluster.internals().processes().addresses())
                                .commandVersion(Long::intValue),
                        cluster.internals().processes().bootClient().world());
        for (Proposer<Long, Long> way : List.<Proposer<Long, Long>>of(
                member(1), client, member(1).openSession().join())) {
            assertRefused(way.propose(2L), "member 1 has application version 1");
            assertThat(way.propose(1L).join()).isEqualTo(1);
            assertThatThrownBy(() -> way.propose(-1L).join())
                    .hasMessageStartingWith("commandVersion: -1 must not be negative");
        }
    }

    @Test
    void concurrentCommandsRaiseTheRequirementAsFarAsAllMembersAllow() {
        begin(1, 3, 3, 2);
        CompletableFuture<Long> third = member(0).propose(3L);
        CompletableFuture<Long> second = member(1).propose(2L);
        assertThat(member(2).propose(1L).join()).isEqualTo(1);
        assertThat(second.join()).isEqualTo(2);
        assertRefused(third, "member 3 has application version 2");
        assertThat(member(0).requiredApplicationVersion()).isEqualTo(2);
    }

    @Test
    void commandsThatWaitForOneRaiseKeepTheirOrder() {
        begin(1, 2, 2, 2);
        var commands = IntStream.range(0, 4)
                .mapToObj(i -> member(0).proposeWithIndex(2L))
                .toList();
        assertThat(commands).map(command -> command.join().index()).isSorted();
    }

    @Test
    void aHangingMemberIsNamedToEveryCaller() {
        begin(1, 2, 2, 2);
        RaftClient<Long, Long> client = cluster.openClient();
        ClientSession<Long, Long> session = client.openSession().join();
        cluster.pause(2, LONG);
        for (Proposer<Long, Long> way : List.<Proposer<Long, Long>>of(member(0), member(1), client, session)) {
            assertRefused(way.propose(2L), "member 3 does not answer");
        }
    }

    @Test
    void aRefusedCommandLeavesTheWayBackOpen() {
        begin(1, 2, 2, 2);
        cluster.crash(2);
        assertRefused(member(0).propose(2L), "member 3 does not answer");
        restart(1, 1);
        restart(2, 1);
        assertThat(member(1).propose(1L).join()).isEqualTo(1);
        assertThat(member(0).lowestApplicationVersion()).isEqualTo(1);
    }

    @Test
    void aMemberThatCannotCloseItsWayBackHoldsTheVersionBack() {
        begin(1, 2, 2, 2);
        SimDisk disk = cluster.internals().processes().host(2).disk();
        disk.setCapacity(disk.usedBytes());
        assertRefused(member(0).propose(2L), "member 3 cannot write to its disk");
        cluster.internals().processes().host(2).recover();
        assertThat(member(2).propose(2L).join()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 2})
    void aMemberThatIsDownBlocksNoCommandThatWorkedBefore(long command) {
        begin(1, 2, 2, 2);
        member(0).propose(command).join();
        member(0).snapshot().join();
        member(1).snapshot().join();
        cluster.pause(2, LONG);
        restart(0, 3);
        restart(1, 2);
        assertThat(member(0).propose(command).join()).isEqualTo(command);
        assertThat(member(1).propose(command).join()).isEqualTo(command);
    }

    @Test
    void anOlderMemberCanNeitherStartNorJoin() {
        begin(1, 2, 2, 2);
        member(1).propose(2L).join();
        assertStartRefused(2);
        restart(2, 2);
        int joiner = cluster.addHost();
        assertStartRefused(joiner);
        assertThat(member(0).members()).hasSize(3);
        restart(joiner, 2);
        assertThat(member(joiner).propose(2L).join()).isEqualTo(2);
        assertStartRefused(joiner);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restoredAndRecoveredClustersKeepTheRequirement(boolean inSnapshot) throws Exception {
        begin(1, 2);
        member(0).propose(2L).join();
        if (inSnapshot) {
            member(0).snapshot().join();
        }
        cluster.crash(0);
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        cluster.internals().maintain(0, world -> {
            try (StoppedMember stopped = FrameworkAccess.get().openMember(MemberFilePaths.DIRECTORY, null, world)) {
                stopped.backup(backup);
                stopped.beginNewCluster();
            }
        });
        cluster.internals()
                .maintain(
                        cluster.addHost(),
                        world -> FrameworkAccess.get()
                                .restoreMember(
                                        new ByteArrayInputStream(backup.toByteArray()),
                                        MemberFilePaths.DIRECTORY,
                                        StoreRevisions.LARGE,
                                        null,
                                        world));
        assertStartRefused(0);
        assertStartRefused(1);
    }

    /**
     * The simulated cluster fails this test if a member stops, which it does at an entry that needs a newer version.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOlderMemberThatRacesWithTheRaiseEitherPreventsItOrIsRefused(boolean joins) {
        Set<Boolean> outcomes = new HashSet<>();
        for (int step = 0; step < 16; step++) {
            begin(step, 2, 2, 2);
            member(0).propose(1L).join();
            int older = joins ? cluster.addHost() : 2;
            Runnable deployment = () -> deploy(older, 1);
            Runnable command = () -> {
                var unused = member(0).propose(2L);
            };
            (joins ? deployment : command).run();
            cluster.run(Duration.ofNanos(60_000L * step * step));
            (joins ? command : deployment).run();
            if (step % 4 == 1) {
                var unused = member(0).transferLeadership(2);
            }
            cluster.run(Duration.ofMillis(500));
            boolean raised = member(0).requiredApplicationVersion() == 2;
            assertThat(raised && cluster.member(older) != null)
                    .as("step %d", step)
                    .isFalse();
            outcomes.add(raised);
            cluster.close();
        }
        assertThat(outcomes).hasSize(2);
    }
}
