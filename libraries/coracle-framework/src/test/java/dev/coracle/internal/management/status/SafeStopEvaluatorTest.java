package dev.coracle.internal.management.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupCounts;
import dev.coracle.GroupStatus;
import dev.coracle.Heap;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.StopCheck;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import dev.coracle.internal.hosts.status.HostStopEvaluator;
import dev.coracle.node.Vitals;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three voting hosts, which are healthy as members, report on one group. */
class SafeStopEvaluatorTest {
    private static final List<Long> ALL = List.of(1L, 2L, 3L);
    private static final String HANGS = "its state machine hangs: it has been applying entry 9 for 4 election timeouts";

    private final Map<Long, ReplicaReport> replicas = new TreeMap<>();

    private static MemberReport member(long id, Member.Role role, String... warnings) {
        return new MemberReport(
                new Member(id, "h:" + id, role),
                "",
                "",
                5,
                1,
                Duration.ZERO,
                9,
                9,
                9,
                0,
                -1,
                List.of(warnings),
                "",
                Vitals.UNKNOWN,
                false,
                0,
                List.of(),
                0,
                Heap.UNKNOWN,
                0,
                List.of(),
                GroupCounts.UNKNOWN,
                List.of(),
                11,
                Duration.ZERO,
                11);
    }

    private void runs(long host, long leader, List<Long> voters, String unreadyReason, String... warnings) {
        GroupStatus status = new GroupStatus(
                "carts",
                "sum",
                77,
                GroupStatus.State.RUNNING,
                leader,
                5,
                9,
                9,
                voters,
                -1,
                Optional.empty(),
                List.of(warnings),
                unreadyReason,
                0,
                0);
        replicas.put(
                host, new ReplicaReport(status, voters, List.of(), voters.isEmpty() ? 0 : 9, voters.isEmpty() ? 0 : 9));
    }

    private void stopped(long host, long commit) {
        GroupStatus status = new GroupStatus(
                "carts",
                "sum",
                77,
                GroupStatus.State.STOPPED,
                0,
                0,
                0,
                0,
                List.of(),
                -1,
                Optional.of("a bug"),
                List.of(),
                "",
                0,
                0);
        replicas.put(host, new ReplicaReport(status, List.of(), List.of(), commit, commit));
    }

    private StopCheck check(long id) {
        List<MemberReport> hosts =
                ALL.stream().map(host -> member(host, Member.Role.VOTER)).toList();
        return HostStopEvaluator.ofHost(
                        id,
                        hosts,
                        host -> replicas.containsKey(host.id())
                                ? CompletableFuture.completedFuture(new HostStatusRpc.Content(
                                        host.id(), List.of(), List.of(replicas.get(host.id())), List.of()))
                                : CompletableFuture.failedFuture(new IOException("silent")))
                .join();
    }

    @BeforeEach
    void allRun() {
        ALL.forEach(host -> runs(host, 1, ALL, ""));
    }

    @Test
    void anyHostOfAHealthyGroupMayGoButNoStranger() {
        ALL.forEach(host -> assertThat(check(host)).isEqualTo(new StopCheck(List.of(), List.of(), List.of())));
        assertThat(check(9).restartRefusals())
                .containsExactly("member 9 is not in the cluster; the members are [1, 2, 3]");
    }

    @Test
    void whileOneReplicaIsBehindStoppedOrSilentOnlyItsHostMayGo() {
        List<Runnable> troubles = List.of(
                () -> runs(3, 1, ALL, "it is 5000 entries behind"),
                () -> stopped(3, 9),
                () -> replicas.remove(3L),
                () -> runs(3, 1, ALL, "", "its disk is nearly full"));
        for (Runnable trouble : troubles) {
            trouble.run();
            assertThat(check(2).restartRefusals())
                    .singleElement()
                    .asString()
                    .startsWith("the group \"carts\" needs 2 of its 3 voters, including member 2: member 3 ");
            assertThat(check(2).allowsNewVolume()).isFalse();
            assertThat(check(3).allowsNewVolume()).isTrue();
        }
    }

    @Test
    void twoVotersAmongThreeHostsAreNotByDesign() {
        runs(1, 1, List.of(1L, 2L), "");
        runs(2, 1, List.of(1L, 2L), "");
        runs(3, 1, List.of(), "it is 9 entries behind");
        assertThat(check(2).restartRefusals()).singleElement().asString().endsWith("a new member does not vote yet");
        assertThat(check(3).allowsRestart()).isTrue();
    }

    @Test
    void anElectionIsWaitedFor() {
        ALL.forEach(host -> runs(host, 0, ALL, "it knows no leader"));
        assertThat(check(2).allowsRestart()).isFalse();
    }

    @Test
    void replicasThatHangMayRestartButNotTheOneThatServes() {
        runs(2, 1, ALL, HANGS, HANGS);
        runs(3, 1, ALL, HANGS, HANGS);
        assertThat(check(1).allowsRestart()).isFalse();
        assertThat(check(2).allowsRestart()).isTrue();

        runs(1, 1, ALL, HANGS, HANGS);
        assertThat(check(1).allowsRestart()).isTrue();
        assertThat(check(1).remarks()).singleElement().asString().contains("cannot commit anyway");
    }

    @Test
    void aStoppedGroupRefusesNoRestartButKeepsItsMajorityAndItsLastCopy() {
        ALL.forEach(host -> stopped(host, 9));
        assertThat(check(3).allowsNewVolume()).isTrue();
        assertThat(check(3).remarks())
                .singleElement()
                .asString()
                .startsWith("the group \"carts\" cannot commit anyway");

        stopped(3, 0);
        assertThat(check(2).allowsRestart()).isTrue();
        assertThat(check(2).newVolumeRefusals())
                .singleElement()
                .asString()
                .contains("would lose its majority permanently");

        stopped(2, 0);
        assertThat(check(1).newVolumeRefusals()).singleElement().asString().contains("its last copy on member 1");
        assertThat(check(2).allowsNewVolume()).isTrue();
    }

    @Test
    void aDamagedReplicaIsNoCopyButMayBeReplaced() {
        ALL.forEach(host -> stopped(host, 9));
        replicas.put(3L, new ReplicaReport(replicas.get(3L).status(), List.of(), List.of(), 9, ReplicaReport.UNKNOWN));
        assertThat(check(1).newVolumeRefusals())
                .singleElement()
                .asString()
                .contains("would lose its majority permanently");
        assertThat(check(3).allowsNewVolume()).isTrue();
    }

    @Test
    void saysWhyNoMemberHasReported() {
        List<MemberReport> reports = ALL.stream()
                .map(id -> MemberStatusRpc.silent(
                        new Member(id, "h:" + id, Member.Role.VOTER), id == 1 ? "it is down" : "access denied"))
                .toList();

        assertThat(SafeStopEvaluator.ofMember(1, reports).restartRefusals())
                .containsExactly("no member has reported its status: it is down; access denied");
    }

    @Test
    void oneOrTwoVotersByDesignMayRestartButNotLoseAVolume() {
        MemberReport first = member(1, Member.Role.LEADER);
        MemberReport second = member(2, Member.Role.VOTER);
        for (List<MemberReport> members : List.of(
                List.of(first), List.of(first, second), List.of(first, second, member(3, Member.Role.LEARNER)))) {
            StopCheck check = SafeStopEvaluator.ofMember(1, members);
            assertThat(check.allowsRestart()).isTrue();
            assertThat(check.allowsNewVolume()).isFalse();
            assertThat(check.remarks()).singleElement().asString().startsWith("the cluster has only");
        }
        MemberReport joiner =
                member(3, Member.Role.LEARNER, "member 3 does not vote yet: it is catching up with the leader");
        assertThat(SafeStopEvaluator.ofMember(1, List.of(first, second, joiner)).allowsRestart())
                .isFalse();
    }
}
