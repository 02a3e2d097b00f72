package dev.coracle.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ConcurrentCallerSimulatorTest {
    @Test
    void unansweredProposalsHoldUpOnlyTheirOwnCallers() throws InterruptedException {
        List<CompletableFuture<?>> made = new ArrayList<>();
        List<Throwable> failures = new ArrayList<>();
        IOException lost = new IOException("lost");
        ConcurrentCallerSimulator callers = new ConcurrentCallerSimulator(
                4,
                () -> {
                    CompletableFuture<?> future = new CompletableFuture<>();
                    made.add(future);
                    if (made.size() == 4) {
                        future.completeExceptionally(lost);
                    } else if (made.size() > 4) {
                        future.complete(null);
                    }
                    return future;
                },
                failures::add);

        assertThat(callers.run(1).failed()).isEqualTo(1);
        ClosedLoopLoadGenerator.Result result = callers.run(1_000_000);

        assertThat(failures).containsExactly(lost);
        assertThat(result.failed()).isZero();
        assertThat(result.latencies().getTotalCount())
                .isEqualTo(made.size() - 4)
                .isPositive();
        made.forEach(future -> future.completeExceptionally(lost));
        assertThat(callers.drain()).isEqualTo(3);
    }
}
