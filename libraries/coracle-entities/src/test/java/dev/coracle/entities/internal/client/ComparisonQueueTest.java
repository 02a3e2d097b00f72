package dev.coracle.entities.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The admission of scans at a caller, in simulated time. */
class ComparisonQueueTest {
    private final SimulationEnvironment simulation = new SimulationEnvironment(1);
    private final List<ComparisonQueue.Scan> scans = new ArrayList<>();
    private ComparisonQueue queue;

    @BeforeEach
    void connect() {
        simulation.addHost();
        HostClient client = FrameworkAccess.get()
                .open(
                        HostClient.builder().addresses(simulation.addresses()),
                        simulation.bootClient().world());
        queue = new ComparisonQueue(
                FrameworkAccess.get().environment(client.client("orders/0", ShardGroupTypeFactory.ofClient("orders"))));
    }

    @AfterEach
    void close() {
        scans.forEach(scan -> scan.end(null));
        simulation.close();
    }

    /** Starts scans that each have one step, and that stay in the queue afterwards. */
    private List<CompletableFuture<Boolean>> start(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> {
                    ComparisonQueue.Scan scan = queue.new Scan(() -> "the advice");
                    scans.add(scan);
                    scan.enter();
                    return scan.runStep(() -> false);
                })
                .toList();
    }

    private static long refusals(List<CompletableFuture<Boolean>> steps) {
        return steps.stream()
                .filter(CompletableFuture::isCompletedExceptionally)
                .count();
    }

    private long countActive() {
        return scans.stream().filter(ComparisonQueue.Scan::enter).count();
    }

    @Test
    void aBurstIsAdmittedEvenIfItsFirstScansAreSlow() {
        var steps = start(100);
        simulation.run(Duration.ofSeconds(4));
        scans.subList(0, 92).forEach(scan -> scan.end(null));
        simulation.run(Duration.ofSeconds(1));

        assertThat(steps.subList(92, 100)).allSatisfy(step -> assertThat(step).isCompletedWithValue(true));
    }

    @Test
    void eightLongScansStayAndANinthIsRefused() {
        start(8);
        simulation.run(Duration.ofMinutes(1));

        assertThatThrownBy(start(1).get(0)::join).hasMessageContaining("queue of scans is full; the advice");
        assertThat(countActive()).isEqualTo(8);
    }

    @Test
    void theRefusalsOfOneBurstAreNoOverload() {
        var steps = start(100);
        simulation.run(Duration.ofMinutes(1));
        start(1);

        assertThat(refusals(steps)).isEqualTo(92);
        assertThat(countActive()).isEqualTo(8);
    }

    @Test
    void anOverloadLeavesOneLongScanAndEndsAfterACalmPeriod() {
        start(8);
        simulation.run(Duration.ofMinutes(1));
        assertThat(refusals(start(9))).isEqualTo(9);
        assertThat(countActive()).isOne();

        scans.forEach(scan -> scan.end(null));
        simulation.run(Duration.ofSeconds(3));
        assertThat(refusals(start(256))).isZero();
    }

    @Test
    void refusalsByShardsCountAsAnOverload() {
        start(8);
        simulation.run(Duration.ofMinutes(1));
        for (int i = 0; i < 8; i++) {
            queue.new Scan(() -> "")
                    .end(new RaftException(
                            RaftException.Kind.OVERLOADED, RaftException.Certainty.RETRY, null, "full", null));
        }
        assertThat(refusals(start(1))).isOne();
        assertThat(countActive()).isOne();
    }
}
