package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JitWarmUpTest {
    private final JitWarmUp warmUp =
            new JitWarmUp(Plans.of("--callers leader,client").cellsOf(SystemUnderTest.CORACLE));
    private final List<ClientLocation> slices = new ArrayList<>();

    @Test
    void thePlacesOfCallersShareTheTime() throws Exception {
        warmUp.run(answering(1_000), 0, 3);

        assertThat(slices).containsExactly(ClientLocation.LEADER, ClientLocation.CLIENT, ClientLocation.LEADER);
    }

    @Test
    void aSlowContestantGetsAllRequestsThoughTheTimeIsUp() throws Exception {
        warmUp.run(answering(1_000), 5_000, 2);

        assertThat(slices).hasSize(5);
    }

    @Test
    void aLaterPointCountsAllLoadSinceTheStart() throws Exception {
        warmUp.run(answering(1_000), 0, 12);
        warmUp.add(Duration.ofSeconds(3));
        warmUp.run(answering(1_000), 0, 50);

        assertThat(slices).hasSize(47);
    }

    @Test
    void aContestantThatHardlyAnswersIsGivenUp() {
        assertThatThrownBy(() -> warmUp.run(answering(1), 1_000, 0))
                .hasMessageStartingWith(
                        "coracle had answered 6 requests after 6 s and was ended: try fewer with --warm");
    }

    private JitWarmUp.Calls answering(int perSecond) {
        return (callers, request, load, time) -> {
            slices.add(callers);
            return new BenchmarkSample(perSecond, perSecond, 1, 2, 3, 4, 0, 0);
        };
    }
}
