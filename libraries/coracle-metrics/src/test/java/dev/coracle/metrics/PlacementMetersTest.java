package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.PlacementStatus;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails;
import dev.coracle.node.text.Reason;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PlacementMetersTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private CompletableFuture<PlacementStatus> answer;
    private long nanos;
    private int questions;
    private final ReplicaPlacementCache placement = new ReplicaPlacementCache(
            () -> {
                questions++;
                return answer;
            },
            new LoadAndEventHistory(),
            () -> nanos);

    @Test
    void aMoveStallsWithoutProgressAndItsTargetIsNoCopyYet() {
        new PlacementMeters(() -> true, placement, () -> nanos).bindTo(registry, Tags.empty(), new RegisteredMeters());
        assertThat(stalledAMinuteLater(10, "")).isZero();
        assertThat(stalledAMinuteLater(20, "")).isZero();
        assertThat(stalledAMinuteLater(20, "")).isOne();
        assertThat(stalledAMinuteLater(30, "")).isZero();
        assertThat(stalledAMinuteLater(5, "the disk is full")).isOne();
        assertThat(registry.get("coracle.placement.missing.replicas").gauge().value())
                .isEqualTo(2);
    }

    @Test
    void aLateAnswerIsAskedForOnceAndServesForAWhile() {
        answer = new CompletableFuture<>();
        assertThat(placement.refresh(1).join()).isFalse();
        assertThat(placement.refresh(1).join()).isFalse();
        assertThat(questions).isOne();
        answer.complete(status(0, ""));
        assertThat(placement.get()).isNotNull();
        nanos += TimeUnit.MINUTES.toNanos(3);
        assertThat(placement.get()).isNull();
    }

    private double stalledAMinuteLater(long bytes, String failure) {
        nanos += TimeUnit.MINUTES.toNanos(1);
        answer = CompletableFuture.completedFuture(status(bytes, failure));
        return registry.get("coracle.placement.stalled").gauge().value();
    }

    private static PlacementStatus status(long bytes, String failure) {
        return new PlacementStatus(
                false,
                List.of(
                        new PlacementStatus.Host(1, "", 1, 1, ""),
                        new PlacementStatus.Host(2, "", 1, 0, Reason.HOST_SILENT.words()),
                        new PlacementStatus.Host(3, "", 1, 0, "")),
                List.of(new PlacementStatus.Group("g", 3, List.of(1L, 2L, 3L), 1)),
                List.of(new PlacementStatus.Move("g", List.of(), 3)),
                List.of(),
                List.of(),
                new SerializablePlacementDetails(
                        Map.of(),
                        Map.of(),
                        Map.of("g", new SerializablePlacementDetails.MoveProgress(bytes, Duration.ZERO, failure)),
                        Map.of(),
                        List.of()));
    }
}
