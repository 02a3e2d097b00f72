package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Elections and handovers prefer a member that is healthy, running and caught up. Host 0 leads first. */
@Tag("slow")
class LeaderChoiceTest {
    private static final long FOREVER = Duration.ofHours(1).toNanos();

    private SlowCluster cluster;

    @AfterEach
    void close() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private void start(int size, boolean onHosts) {
        cluster = new SlowCluster(1, size, onHosts, host -> 0);
    }

    private void startWithReplay(int replaying, boolean onHosts) {
        start(3, onHosts);
        cluster.commit(50);
        cluster.replay(replaying);
    }

    @ParameterizedTest
    @CsvSource({
        "kill,1,false",
        "kill,2,false",
        "kill,1,true",
        "kill,2,true",
        "crash,1,false",
        "crash,2,false",
        "close,1,false",
        "close,2,false",
        "close,1,true",
        "close,2,true",
        "stop,1,false",
        "stop,2,false",
        "hang,1,false",
        "hang,2,false",
        "hang,1,true",
        "disk,1,false",
        "disk,2,false"
    })
    void theCaughtUpMemberWinsTheNextElection(String event, int replaying, boolean onHosts) {
        startWithReplay(replaying, onHosts);
        int elections = cluster.group.elections();
        switch (event) {
            case "kill" -> cluster.processes.kill(0);
            case "crash" -> cluster.processes.crash(0);
            case "close" -> cluster.deployment.close(0);
            case "stop" -> cluster.member(0).setApplicationRunning(false).join();
            default -> {
                if (event.equals("hang")) {
                    cluster.processes.host(0).hangMachine(FOREVER);
                } else {
                    cluster.processes.host(0).hangDisk(FOREVER);
                }
                var unused = cluster.write(0);
            }
        }
        assertThat(cluster.within(5, () -> cluster.leader() > 0)).isTrue();
        assertThat(cluster.leader()).isEqualTo(3 - replaying);
        assertThat(cluster.group.elections()).isEqualTo(elections + 1);
    }

    @Test
    void aShortBurstDoesNotCountAsBeingBehind() {
        cluster = new SlowCluster(1, 3, false, host -> host == 2 ? 1 : 0);
        cluster.run(20);
        int elections = cluster.group.elections();
        cluster.processes.host(2).setCommandTime(SimulationTimeouts.ELECTION_NANOS / 100);
        IntStream.range(0, 80).mapToObj(i -> cluster.write(0)).toList().forEach(CompletableFuture::join);
        cluster.processes.run(SimulatedCluster.TICK);
        cluster.processes.kill(0);
        cluster.run(5);
        assertThat(cluster.leader()).isEqualTo(2);
        assertThat(cluster.group.elections()).isEqualTo(elections + 1);
    }

    @Test
    void beingCaughtUpOutranksAPriority() {
        cluster = new SlowCluster(1, 3, false, host -> host == 1 ? 1_000 : 0);
        cluster.slowDown(1);
        cluster.commit(50);
        cluster.processes.kill(0);
        assertThat(cluster.within(5, () -> cluster.leader() > 0)).isTrue();
        assertThat(cluster.leader()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLaggingMemberThatWinsWithItsLongerLogHandsOverAndAllWritesComplete(boolean onHosts) {
        startWithReplay(1, onHosts);
        int elections = cluster.group.elections();
        cluster.cut(0, 2);
        cluster.write(0).join();
        cluster.processes.kill(0);
        assertThat(cluster.within(5, () -> cluster.leader() == 1)).isTrue();

        assertThat(cluster.writesWithin(2, 2)).isTrue();
        cluster.run(10);
        assertThat(cluster.leader()).isEqualTo(2);
        assertThat(cluster.group.elections()).isEqualTo(elections + 2);
    }

    @Test
    void aClusterInWhichAllReplayElectsAsUsualAndWritesRightAfterTheReplay() {
        start(3, false);
        cluster.commit(8);
        int elections = cluster.group.elections();
        cluster.hosts.forEach(cluster.processes::kill);
        cluster.hosts.forEach(cluster::slowDown);
        cluster.hosts.forEach(cluster::start);

        assertThat(cluster.within(2, () -> cluster.leader() >= 0)).isTrue();
        assertThat(cluster.writesWithin(9, 0)).isTrue();
        assertThat(cluster.group.elections()).isEqualTo(elections + 1);
    }

    @Test
    void theTargetOfAnExplicitTransferStaysWhileItIsBehind() {
        startWithReplay(1, false);
        cluster.member(0).transferLeadership(cluster.member(1).id()).join();
        cluster.run(20);
        assertThat(cluster.leader()).isEqualTo(1);
    }

    @Test
    void anElectedLeaderThatFallsBehindLaterStays() {
        start(3, false);
        cluster.processes.kill(0);
        assertThat(cluster.within(5, () -> cluster.leader() > 0)).isTrue();
        int leader = cluster.leader();
        cluster.slowDown(leader);
        cluster.commit(50);
        cluster.run(20);
        assertThat(cluster.leader()).isEqualTo(leader);
    }

    @Test
    void aLeavingLeaderWaitsForASuitableVoter() {
        start(5, false);
        cluster.commit(50);
        cluster.replay(1);
        List.of(2, 3, 4)
                .forEach(host ->
                        cluster.member(host).setApplicationRunning(false).join());
        var unused = cluster.member(0).leave();
        assertThat(cluster.within(4, () -> cluster.leader() != 0)).isFalse();

        cluster.member(3).setApplicationRunning(true).join();
        assertThat(cluster.within(4, () -> cluster.leader() > 0)).isTrue();
        assertThat(cluster.leader()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClosingLeaderHandsOverToALaggingVoterIfNoneIsCaughtUp(boolean onHosts) {
        startWithReplay(1, onHosts);
        cluster.replay(2);
        cluster.deployment.close(0);
        assertThat(cluster.within(1, () -> cluster.leader() > 0)).isTrue();

        int successor = cluster.leader();
        cluster.processes.host(3 - successor).setCommandTime(0);
        assertThat(cluster.within(4, () -> cluster.leader() == 3 - successor)).isTrue();
        assertThat(cluster.writesWithin(1, 3 - successor)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aFrozenVoterDoesNotDelayAClose(int frozen) {
        start(3, false);
        cluster.processes.crash(frozen);
        cluster.deployment.close(0);
        cluster.processes.run(SimulatedCluster.TICK.multipliedBy(2));
        assertThat(cluster.group.node(3 - frozen).view().leader())
                .isEqualTo(cluster.member(3 - frozen).id());
    }

    @Test
    void theOnlyVoterWritesRightAfterItsReplay() {
        start(1, false);
        cluster.commit(7);
        cluster.replay(0);
        assertThat(cluster.writesWithin(6, 0)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void unansweredProbesDoNotProlongAClose(boolean onHosts) {
        start(3, onHosts);
        List.of(1, 2).forEach(cluster.processes::crash);
        cluster.deployment.close(0);
        cluster.processes.run(SimulatedCluster.TICK.multipliedBy(12));
        assertThat(cluster.processes.isUp(0)).isFalse();
    }

    @Test
    void balancingSkipsAReplicaThatIsBehind() {
        start(3, true);
        MultiGroupCluster hosts = (MultiGroupCluster) cluster.deployment;
        hosts.host(0).balanceLeaders().join();
        int preferred = cluster.leader();
        int other = (preferred + 1) % 3;
        cluster.member(other).transferLeadership(cluster.member(other).id()).join();
        cluster.commit(30);
        cluster.replay(preferred);

        hosts.host(other).balanceLeaders().join();
        assertThat(cluster.within(15, () -> cluster.leader() == preferred)).isFalse();
        assertThat(cluster.within(60, () -> cluster.leader() == preferred)).isTrue();
    }

    @Test
    void aPriorityCannotBlockAnElection() {
        cluster = new SlowCluster(1, 5, false, host -> host == 3 ? 1 : 0);
        cluster.processes.kill(0);
        cluster.processes.kill(1);
        cluster.cut(3, 4);
        assertThat(cluster.within(8, () -> cluster.leader() == 2)).isTrue();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {1, 2, 3, 4})
    void aPriorityDecidesEveryOrdinaryElection(int seed) {
        cluster = new SlowCluster(seed, 3, false, host -> host == 2 ? 1 : 0);
        for (int round = 0; round < 2; round++) {
            cluster.processes.crash(0);
            assertThat(cluster.within(5, () -> cluster.leader() > 0)).isTrue();
            assertThat(cluster.leader()).isEqualTo(2);
            cluster.start(0);
            cluster.run(5);
            cluster.member(0).transferLeadership(cluster.member(0).id()).join();
            cluster.run(1);
        }
    }

    /** Starts a cluster that is led by host 0, without an operator's transfer. Host 2 is preferred, but not running. */
    private void startWithPreferredMemberNotRunning(int size) {
        cluster = new SlowCluster(1, size, false, host -> host == 2 ? 2 : host == 0 ? 1 : 0);
        cluster.member(2).setApplicationRunning(false).join();
        cluster.member(0).stepDown(cluster.term(0)).join();
        cluster.run(15);
        assertThat(cluster.leader()).isEqualTo(0);
    }

    @Test
    void rollingRestartsKeepTheLeadershipAtTheHighestPriority() {
        cluster = new SlowCluster(1, 3, false, host -> host == 1 ? 0 : 10);
        for (int round = 0, leader = 0; round < 10; round++, leader = 2 - leader) {
            int stopping = leader;
            int elections = cluster.group.elections();
            cluster.deployment.close(stopping);
            assertThat(cluster.within(2, () -> !cluster.processes.isUp(stopping)))
                    .isTrue();
            cluster.start(stopping);
            cluster.run(3);
            assertThat(cluster.leader()).isEqualTo(2 - stopping);
            assertThat(cluster.group.elections()).isEqualTo(elections + 1);
        }
    }

    @Test
    void aPreferredMemberTakesOverOnlyAfterItsReplay() {
        startWithPreferredMemberNotRunning(3);
        cluster.commit(30);
        cluster.replay(2);
        assertThat(cluster.within(25, () -> cluster.leader() != 0)).isFalse();
        assertThat(cluster.within(15, () -> cluster.leader() == 2)).isTrue();
        assertThat(cluster.writesWithin(2, 2)).isTrue();
    }

    @Test
    void aPreferredMemberThatIsSuitableOnlyBrieflyAttractsNothing() {
        startWithPreferredMemberNotRunning(3);
        int elections = cluster.group.elections();
        for (int round = 0; round < 10; round++) {
            cluster.member(2).setApplicationRunning(true).join();
            cluster.run(3);
            cluster.member(2).setApplicationRunning(false).join();
            cluster.run(2);
        }
        assertThat(cluster.group.elections()).isEqualTo(elections);
    }

    @Test
    void aPreferredMemberWithoutAMajorityIsTriedEverMoreRarely() {
        startWithPreferredMemberNotRunning(5);
        List.of(1, 3, 4).forEach(host -> cluster.cut(2, host));
        long term = cluster.term(0);
        cluster.member(2).setApplicationRunning(true).join();
        cluster.run(300);
        // Each of three offers costs a failed and a successful election.
        assertThat(cluster.term(0) - term).isBetween(2L, 8L);
        assertThat(cluster.writesWithin(1, 0)).isTrue();
    }

    @Test
    void aMemberThatHasLedForLongReturnsQuicklyAgain() {
        startWithPreferredMemberNotRunning(3);
        for (int round = 0; round < 2; round++) {
            cluster.member(2).setApplicationRunning(true).join();
            assertThat(cluster.within(8, () -> cluster.leader() == 2)).isTrue();
            cluster.run(601);
            cluster.member(2).setApplicationRunning(false).join();
            cluster.run(1);
            assertThat(cluster.leader()).isEqualTo(0);
        }
    }

    @Test
    void aTransferHoldsUntilTheNextElectionButAHandoverAfterAFaultDoesNot() {
        cluster = new SlowCluster(1, 3, false, host -> host == 2 ? 1 : 0);
        assertThat(cluster.within(30, () -> cluster.leader() != 0)).isFalse();

        cluster.member(2).setApplicationRunning(false).join();
        cluster.processes.host(0).hangMachine(10 * SimulationTimeouts.ELECTION_NANOS);
        var unused = cluster.write(0);
        assertThat(cluster.within(8, () -> cluster.leader() == 1)).isTrue();
        cluster.member(2).setApplicationRunning(true).join();
        assertThat(cluster.within(8, () -> cluster.leader() == 2)).isTrue();
    }

    @Test
    void aTransferToAMemberThatIsBehindHolds() {
        cluster = new SlowCluster(1, 3, false, host -> host == 0 ? 1 : 0);
        cluster.commit(20);
        cluster.replay(1);
        cluster.member(0).transferLeadership(cluster.member(1).id()).join();
        assertThat(cluster.within(40, () -> cluster.leader() != 1)).isFalse();
    }

    @Test
    void aWrongClockOutweighsAPriority() {
        int[] starting = {0};
        try (var timers = new SimulatedCluster<String, Long>(
                1, Reminders::new, Codec.utf8(), Codec.int64(), b -> b.priority(starting[0]))) {
            IntStream.range(0, 3).forEach(host -> timers.addHost());
            for (; starting[0] < 3; starting[0]++) {
                timers.startFirst(starting[0], 3);
            }
            timers.run(Duration.ofNanos(20 * SimulationTimeouts.ELECTION_NANOS));
            assertThat(timers.leader()).isEqualTo(2);
            int elections = timers.elections();

            TestkitAccess.internals(timers)
                    .processes()
                    .host(2)
                    .setCalendar(Duration.ofDays(365).toMillis());
            timers.member(2).propose("now").join();
            timers.run(Duration.ofNanos(150 * SimulationTimeouts.ELECTION_NANOS));
            assertThat(timers.leader()).isEqualTo(1);
            assertThat(timers.elections() - elections).isBetween(1, 2);
        }
    }

    @Test
    void aHandoverThatLeavesNoLeaderIsNotRepeatedQuickly() {
        start(5, false);
        for (int one = 1; one < 5; one++) {
            for (int other = 1; other < one; other++) {
                cluster.cut(one, other);
            }
        }
        long term = cluster.term(0);
        var unused = cluster.member(0).setApplicationRunning(false);
        cluster.run(100);
        assertThat(cluster.term(0) - term).isBetween(2L, 6L);
    }

    @Test
    void leadershipDoesNotFlapBetweenAWrongClockAndAStartingApplication() {
        try (var timers = new SimulatedCluster<String, Long>(1, Reminders::new, Codec.utf8(), Codec.int64(), b -> b)) {
            IntStream.range(0, 3).forEach(host -> timers.addHost());
            IntStream.range(0, 3).forEach(host -> timers.startFirst(host, 3));
            timers.run(Duration.ofSeconds(1));
            timers.member(0).transferLeadership(timers.member(0).id()).join();
            List.of(1, 2)
                    .forEach(host ->
                            timers.member(host).setApplicationRunning(false).join());
            int elections = timers.elections();

            TestkitAccess.internals(timers)
                    .processes()
                    .host(0)
                    .setCalendar(Duration.ofDays(365).toMillis());
            timers.member(0).propose("now").join();
            timers.run(Duration.ofNanos(50 * SimulationTimeouts.ELECTION_NANOS));
            assertThat(timers.elections()).isEqualTo(elections);

            timers.member(2).setApplicationRunning(true).join();
            timers.run(Duration.ofNanos(150 * SimulationTimeouts.ELECTION_NANOS));
            assertThat(timers.leader()).isEqualTo(2);
            assertThat(timers.elections()).isEqualTo(elections + 1);
        }
    }
}
