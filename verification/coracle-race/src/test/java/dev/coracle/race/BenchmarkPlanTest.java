package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class BenchmarkPlanTest {
    @Test
    void callersAreAtTheLeaderAndForAeronInAClientToo() {
        assertThat(Plans.of("--only coracle,jraft").callers()).containsExactly(ClientLocation.LEADER);
        assertThat(Plans.of("").callers()).containsExactly(ClientLocation.LEADER, ClientLocation.CLIENT);
        assertThat(Plans.of("--failover").callers()).containsExactly(ClientLocation.CLIENT);
    }

    @Test
    void aRateTakesThePlaceOfTheNumbersInFlightUnlessTheyAreGiven() {
        assertThat(Plans.of("--rate 500").loads()).containsExactly(LoadProfile.random(500));
        assertThat(Plans.of("--rate 500 --in-flight 500").loads())
                .containsExactly(LoadProfile.inFlight(500), LoadProfile.random(500));
    }

    @Test
    void contestantsLiveSideBySideOnlyWithTurns() {
        assertThat(Plans.of("--only jraft,coracle").heats())
                .containsExactly(List.of(SystemUnderTest.JRAFT), List.of(SystemUnderTest.CORACLE));
        assertThat(Plans.of("--only jraft,coracle --turns 1").heats())
                .containsExactly(List.of(SystemUnderTest.JRAFT, SystemUnderTest.CORACLE));
    }

    @Test
    void aContestantWithoutACellIsNotStarted() {
        assertThat(Plans.of("--requests read").heats()).containsExactly(List.of(SystemUnderTest.CORACLE));
        assertThat(Plans.of("--only disk,aeron --rate 10").heats()).containsExactly(List.of(SystemUnderTest.AERON));
    }

    @Test
    void everySecondTurnGoesBackwardsThroughTheCellsThatExist() {
        BenchmarkPlan plan = Plans.of("--only coracle,aeron --in-flight 64 --turns 5 --warm-seconds 50,12");

        assertThat(plan.warmSeconds()).containsExactly(12, 50);
        assertThat(names(plan.order(12, 0))).containsExactly("CORACLE LEADER", "CORACLE CLIENT", "AERON CLIENT");
        assertThat(names(plan.order(12, 1))).containsExactly("AERON CLIENT", "CORACLE CLIENT", "CORACLE LEADER");
    }

    private static List<String> names(List<BenchmarkConfiguration> cells) {
        return cells.stream()
                .map(cell -> cell.contestant() + " " + cell.callers())
                .toList();
    }
}
