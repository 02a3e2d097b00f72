package dev.coracle.scenarios.run;

import static dev.coracle.scenarios.run.LowCapacityCluster.AMPLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.HostClient;
import dev.coracle.PlacementDetails;
import dev.coracle.PlacementStatus;
import dev.coracle.scenarios.run.LowCapacityCluster.Load;
import dev.coracle.scenarios.run.LowCapacityCluster.Room;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves that do not fit, stall or are cancelled, in simulated time. */
@Tag("slow")
class LowCapacityClusterTest {
    private final SimulationEnvironment processes = new SimulationEnvironment(1);
    private LowCapacityCluster hosts;

    @AfterEach
    void close() {
        hosts.close();
    }

    private void start(int size, int factor) {
        hosts = new LowCapacityCluster(processes, List.of(new Load("orders", size, factor)), new SplittableRandom(1));
        hosts.fill();
    }

    private long id(int host) {
        return hosts.cluster().id(host);
    }

    private <T> T ask(Function<HostClient, CompletableFuture<T>> request) {
        return hosts.await(hosts.call("request", request));
    }

    private PlacementStatus status() {
        return ask(HostClient::placement);
    }

    private void awaitObstacle(String text) {
        hosts.until(text, () -> status().obstacles().toString().contains(text));
    }

    private void awaitCopyOn(int host) {
        hosts.until(
                "no copy",
                () -> status().isSettled() && status().groups().get(0).hosts().contains(id(host)));
    }

    @Test
    void aSmallStateWithALongLogIsCopiedToAHostWithLittleHeap() {
        start(1, 1);
        int tight = hosts.join(new Room(6, AMPLE));
        var session = ask(client ->
                client.client("orders", LowCapacityCluster.type("orders")).openSession());
        for (int i = 0; i < 200; i++) {
            hosts.await(session.propose(0L));
        }
        assertThat(status().details().sizes().get("orders").heapBytes()).isGreaterThan(6 << 10);
        hosts.lose(2);
        awaitCopyOn(tight);
    }

    @Test
    void aSmallStateWithALongLogCanBeDrained() {
        start(1, 1);
        int tight = hosts.join(new Room(6, AMPLE));
        var session = ask(client ->
                client.client("orders", LowCapacityCluster.type("orders")).openSession());
        for (int i = 0; i < 200; i++) {
            hosts.await(session.propose(0L));
        }
        ask(client -> client.drain(id(0)));
        awaitCopyOn(tight);
    }

    @Test
    void garbageInTheHeapDoesNotBlockADrain() {
        start(32, 1);
        int target = hosts.join(new Room(64, AMPLE));
        assertThat(status().details().rooms().values()).allMatch(room -> room.usedHeapBytes() == room.heapBytes());
        assertThat(status().hosts()).allMatch(host -> host.problem().isEmpty());
        ask(client -> client.drain(id(0)));
        awaitCopyOn(target);
    }

    @Test
    void anOrdinaryDrainCausesNoWarning() {
        hosts = new LowCapacityCluster(
                processes,
                IntStream.range(0, 6).mapToObj(n -> new Load("group" + n, 8, 1)).toList(),
                new SplittableRandom(1));
        hosts.fill();
        hosts.join(new Room(AMPLE, AMPLE));
        hosts.until("no rest", () -> status().isSettled());
        hosts.recover();
        CompletableFuture<?> drain = hosts.call("drain", client -> client.drain(id(0)));
        Set<String> warnings = new TreeSet<>();
        while (!processes.runUntilDone(drain, Duration.ofMillis(2))) {
            for (int host = 0; host < processes.hosts(); host++) {
                warnings.addAll(hosts.cluster().host(host).memberStatus().join().warnings());
            }
        }
        assertThat(drain).isCompleted();
        assertThat(warnings).isEmpty();
    }

    @Test
    void aDrainThatCannotFitIsRefusedWithTheFigures() {
        start(256, 1);
        hosts.join(new Room(64, AMPLE));
        hosts.join(new Room(AMPLE, 64));
        assertThat(status().details().sizes().get("orders").bytes()).isBetween(256L << 10, 257L << 10);
        assertThatThrownBy(() -> ask(client -> client.drain(id(0))))
                .hasMessageContainingAll(
                        "\"orders\" fits on no other host",
                        "KiB in its heap: its replicas take 0 KiB of 80 KiB",
                        "KiB on its disk");
        assertThat(hosts.steps().operator().voters()).hasSize(5);
    }

    @Test
    void aLostReplicaIsReplacedOnceThereIsCapacityEvenIfMovesArePaused() {
        start(256, 1);
        hosts.join(new Room(AMPLE, 64));
        ask(HostClient::pauseMoves);
        hosts.lose(2);
        awaitObstacle("has 2 of its 3 replicas on hosts that can keep them: host 4 has no capacity for");
        awaitCopyOn(hosts.join(new Room(AMPLE, AMPLE)));
    }

    @Test
    void aReplicaThatOutgrowsItsSnapshotIsAbandonedAndPlacedElsewhere() {
        start(32, 8);
        int tight = hosts.join(new Room(64, AMPLE));
        hosts.lose(2);
        awaitObstacle("abandoned, because it took its host's heap of 80 KiB above 80 %");
        assertThat(hosts.used(tight)).isZero();
        awaitCopyOn(hosts.join(new Room(AMPLE, AMPLE)));
    }

    @Test
    void anAbandonedReplicaIsNotLoadedAtTheNextStart() {
        start(32, 8);
        int tight = hosts.join(new Room(64, AMPLE));
        ask(client -> client.move("orders", id(0), id(tight)));
        HostedGroupTracker<?, ?> group = hosts.cluster().group("orders");
        assertThat(processes.runUntil(() -> group.member(tight) != null, Duration.ofSeconds(5)))
                .isTrue();
        assertThat(processes.runUntil(() -> group.member(tight) == null, Duration.ofSeconds(5)))
                .isTrue();
        processes.kill(tight);
        processes.isolate(tight);
        hosts.steps().operator().start(tight);
        hosts.until("no start", () -> hosts.cluster().host(tight) != null);
        assertThat(group.node(tight)).isNull();
        processes.mend();
        hosts.recover();
    }

    /** Loses a host, and returns the target of the missing copy, whose state machine hangs. */
    private int stallMove() {
        start(32, 1);
        int target = hosts.join(new Room(AMPLE, AMPLE));
        hosts.join(new Room(AMPLE, AMPLE));
        processes.host(target).stallGroup("orders");
        hosts.lose(2);
        hosts.until("no move", () -> status().details().progress().containsKey("orders"));
        processes.run(Duration.ofMillis(500));
        assertThat(status().moving().get(0).to()).isEqualTo(id(target));
        return target;
    }

    @Test
    void aStalledMoveShowsItsProgressAndIsTriedElsewhere() {
        int target = stallMove();
        PlacementDetails.Progress progress = status().details().progress().get("orders");
        assertThat(progress.age()).isPositive();
        assertThat(progress.bytes()).isGreaterThanOrEqualTo(32 << 10);
        awaitCopyOn(target + 1);
    }

    @Test
    void aCancelledMoveIsTriedElsewhere() {
        int target = stallMove();
        ask(client -> client.cancelMove("orders"));
        assertThat(status().moving()).noneMatch(move -> move.to() == id(target));
        awaitCopyOn(target + 1);
        assertThatThrownBy(() -> ask(client -> client.cancelMove("orders"))).hasMessageContaining("no move to cancel");
    }
}
