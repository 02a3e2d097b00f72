package dev.coracle.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.coracle.lab.torture.FaultSchedule.Move;
import dev.coracle.lab.torture.FaultSchedule.Step;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FaultScheduleTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    /** The faults that apply to a cluster of the {@code memstore} example. */
    private static final Set<FaultType> ALL = EnumSet.range(FaultType.KILL, FaultType.SLOW_LINK);

    @Test
    void theSeedDeterminesTheSchedule() {
        assertThat(FaultSchedule.of(7, 3, ALL, MINUTE)).isEqualTo(FaultSchedule.of(7, 3, ALL, MINUTE));
        assertThat(FaultSchedule.of(7, 3, ALL, MINUTE)).isNotEqualTo(FaultSchedule.of(8, 3, ALL, MINUTE));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5})
    void stepsAreInOrderAndWithinTheirBounds(int members) {
        for (long seed = 0; seed < 50; seed++) {
            List<Step> steps = FaultSchedule.of(seed, members, ALL, MINUTE);
            int before = 0;
            for (Step step : steps) {
                assertThat(step.atMillis()).as("seed %d, %s", seed, step).isBetween(before, 59_999);
                assertThat(step.holdMillis()).isBetween(step.fault().minHoldMillis, step.fault().maxHoldMillis);
                assertThat(step.member()).isBetween(0, members - 1);
                assertThat(step.others()).isBetween(1, members - 1);
                before = step.atMillis();
            }
        }
    }

    @Test
    void aMinuteHasNearlyAllFaultsAndNoneTwiceAsOftenAsAnother() {
        for (long seed = 0; seed < 50; seed++) {
            Map<FaultType, Integer> times = new EnumMap<>(FaultType.class);
            FaultSchedule.of(seed, 3, ALL, MINUTE).forEach(step -> times.merge(step.fault(), 1, Integer::sum));
            assertThat(times.size()).as("seed %d", seed).isGreaterThanOrEqualTo(ALL.size() - 1);
            assertThat(times.values()).as("seed %d", seed).allMatch(count -> count <= 3);
        }
    }

    @Test
    void aFullDiskIsNeverInjectedDuringAStart() {
        assertThat(FaultSchedule.of(1, 3, EnumSet.of(FaultType.FULL_DISK), MINUTE.multipliedBy(10)))
                .isNotEmpty()
                .noneMatch(Step::isEarly);
    }

    @Test
    void onlyRequestedFaultsAreScheduled() {
        assertThat(FaultSchedule.of(1, 3, EnumSet.of(FaultType.CUT, FaultType.PAUSE), MINUTE))
                .extracting(Step::fault)
                .isNotEmpty()
                .containsOnly(FaultType.CUT, FaultType.PAUSE);
        assertThat(FaultSchedule.of(1, 3, Set.of(), MINUTE)).isEmpty();
        // It takes no time itself; the plan must still end.
        assertThat(FaultSchedule.of(1, 3, EnumSet.of(FaultType.RESET), MINUTE)).hasSizeBetween(20, 2_000);
    }

    @Test
    void aPauseOutlastsAnElection() {
        // Ten ticks of 100 ms without a leader, twenty at most, are an election timeout.
        assertThat(FaultType.PAUSE.minHoldMillis).isGreaterThan(2_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5})
    void anUpgradeEndsOnTheNewVersionAndRollsBackOnlyInAMixedCluster(int members) {
        for (long seed = 0; seed < 200; seed++) {
            Set<Integer> older =
                    new TreeSet<>(IntStream.range(0, members).boxed().toList());
            int back = 0;
            int joined = 0;
            for (Move move : FaultSchedule.upgrade(seed, members)) {
                Set<Integer> others = new TreeSet<>(older);
                others.remove(move.member());
                if (move.isJoiner()) {
                    joined++;
                    assertThat(older).as("seed %d, %s", seed, move).isNotEmpty().hasSizeLessThan(members);
                } else if (!move.isNewer() && !move.fallsBehind()) {
                    back++;
                    assertThat(older).doesNotContain(move.member());
                    assertThat(others).as("seed %d, %s", seed, move).isNotEmpty();
                }
                if (move.fallsBehind()) {
                    // So that its snapshot comes from the other version, whoever leads.
                    int all = members + joined;
                    assertThat(others).as("seed %d, %s", seed, move).hasSize(move.isNewer() ? all - 1 : 0);
                }
                if (move.isNewer()) {
                    older.remove(move.member());
                } else {
                    older.add(move.member());
                }
            }
            assertThat(older).as("seed %d", seed).isEmpty();
            assertThat(List.of(back, joined)).as("seed %d", seed).containsExactly(1, 1);
        }
    }

    @Test
    void everyUpgradeReplacesTheLeaderOnceAndLetsEachVersionFallBehind() {
        for (long seed = 0; seed < 200; seed++) {
            List<Move> moves = FaultSchedule.upgrade(seed, 3);
            assertThat(moves).as("seed %d", seed).isEqualTo(FaultSchedule.upgrade(seed, 3));
            assertThat(moves.stream().filter(Move::isLeader))
                    .as("seed %d", seed)
                    .hasSize(1);
            assertThat(moves.stream().filter(Move::fallsBehind).map(Move::isNewer))
                    .as("seed %d", seed)
                    .containsExactly(true, false);
        }
    }

    @Test
    void clusterWidePowerCutsAreSpacedApart() {
        assertThat(FaultSchedule.powerCuts(Duration.ofSeconds(15)))
                .extracting(Step::fault, Step::atMillis)
                .containsExactly(tuple(FaultType.POWER_ALL, 6_000), tuple(FaultType.POWER_ALL, 12_000));
    }
}
