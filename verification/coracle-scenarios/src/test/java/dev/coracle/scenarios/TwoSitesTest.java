package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The recipe of docs/guide/two-sites.md, for members and for hosts: two in each site, and a tiebreaker. */
@Tag("slow")
class TwoSitesTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration SETTLE = Duration.ofSeconds(10);

    /** The tiebreaker has the lowest ID, which would otherwise favor it in elections. */
    private static final int TIEBREAKER = 0;

    private static final List<Integer> EAST = List.of(1, 2);
    private static final List<Integer> WEST = List.of(3, 4);

    private final SimulationEnvironment processes = new SimulationEnvironment(1);
    private SimulatedDeployment<?, ?> deployment;
    private RaftGroupTracker<String, String> group;
    private int starting;

    /** The site that has the first leader, and the other one. */
    private List<Integer> leading;

    private List<Integer> following;

    private void start(boolean onHosts) {
        if (onHosts) {
            var cluster = new MultiGroupCluster(
                    processes,
                    (host, builder) -> builder.segmentBytes(65_536)
                            .zone(starting == TIEBREAKER ? "tiebreaker" : EAST.contains(starting) ? "east" : "west")
                            .applicationRunning(starting != TIEBREAKER));
            var type = GroupType.of("registers", name -> new RegisterStateMachine(), Codec.utf8(), Codec.utf8());
            group = cluster.newGroup("carts", Codec.utf8(), Codec.utf8());
            cluster.declare("carts", 0, host -> type);
            deployment = cluster;
        } else {
            var cluster = new SingleGroupCluster<String, String>(
                    processes,
                    Codec.utf8(),
                    Codec.utf8(),
                    host -> new RegisterStateMachine(),
                    builder -> builder.segmentBytes(65_536).priority(starting == TIEBREAKER ? -1 : 0));
            group = cluster;
            deployment = cluster;
        }
        IntStream.range(0, 5).forEach(host -> processes.addHost());
        IntStream.range(0, 5).forEach(this::startProcess);
        await(() -> group.leader() >= 0 && IntStream.range(0, 5).allMatch(host -> group.member(host) != null));
        processes.run(SETTLE);
        assertThat(group.leader()).isGreaterThan(TIEBREAKER);
        leading = EAST.contains(group.leader()) ? EAST : WEST;
        following = leading == EAST ? WEST : EAST;
    }

    private void startProcess(int host) {
        starting = host;
        deployment.startFirst(host, 5);
    }

    @AfterEach
    void close() {
        deployment.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eitherSiteTakesOverFromTheOther(boolean onHosts) {
        start(onHosts);
        assertThat(add(TIEBREAKER)).isCompletedWithValue("1");
        int elections = group.elections();

        leading.forEach(processes::crash);
        processes.run(SETTLE);
        assertThat(group.leader()).isIn(following);
        assertThat(group.elections()).isEqualTo(elections + 1);
        assertThat(add(following.get(0))).isCompletedWithValue("2");

        leading.forEach(this::startProcess);
        processes.run(SETTLE);
        following.forEach(processes::crash);
        processes.run(SETTLE);
        assertThat(group.leader()).isIn(leading);
        assertThat(add(leading.get(0))).isCompletedWithValue("3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTiebreakerPassesOnWritesThatOnlyItHasAndThenHandsOver(boolean onHosts) {
        start(onHosts);
        int leader = group.leader();
        leading.forEach(one -> following.forEach(other -> cut(one, other)));
        processes.run(SETTLE);
        assertThat(group.leader()).isEqualTo(leader);
        assertThat(add(following.get(0))).isCompletedExceptionally();
        assertThat(add(leader)).isCompletedWithValue("1");

        leading.forEach(processes::crash);
        await(() -> group.leader() == TIEBREAKER);
        processes.run(SETTLE);
        assertThat(group.leader()).isIn(following);
        assertThat(add(following.get(0))).isCompletedWithValue("2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTiebreakerServesWhileNoOtherMemberCanLead(boolean onHosts) {
        start(onHosts);
        leading.forEach(processes::crash);
        cut(following.get(0), following.get(1));
        await(() -> group.leader() == TIEBREAKER);
        processes.run(LIMIT);
        await(() -> group.leader() == TIEBREAKER);
        assertThat(add(following.get(0))).isCompletedWithValue("1");

        processes.mend();
        await(() -> following.contains(group.leader()));
    }

    private CompletableFuture<String> add(int host) {
        CompletableFuture<String> result = group.member(host).propose("add items 1");
        await(result::isDone);
        return result;
    }

    private void cut(int one, int other) {
        processes.cut(one, other);
        processes.cut(other, one);
    }

    private void await(BooleanSupplier condition) {
        assertThat(processes.runUntil(condition, LIMIT)).as("%s", deployment).isTrue();
    }
}
