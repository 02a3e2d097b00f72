package dev.coracle.internal.requests.effects;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClockSkewMeasurementTest {
    @Test
    void anOutvotedMemberHasSuccessorsThatAreNotOutvoted() {
        for (int seed = 0; seed < 2_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int voters = random.nextInt(1, 8);
            long[] clocks = random.longs(random.nextInt(voters / 2, voters) + 1, 0, 30_000)
                    .toArray();
            int confirmed = random.nextBoolean() ? 0 : random.nextInt();
            ClockSkewMeasurement vote = voteOf(0, clocks, confirmed, voters);

            assertThat(vote.successors().isEmpty()).as("seed %d", seed).isNotEqualTo(vote.isOutvoted());
            assertThat(vote.successors())
                    .as("seed %d", seed)
                    .noneMatch(next ->
                            voteOf(next.intValue(), clocks, confirmed, voters).isOutvoted());
        }
    }

    @Test
    void aSecondWrongClockIsNotFollowed() {
        assertThat(voteOf(0, new long[] {60_000, 30_000, 0, 0}, 0b100, 5))
                .isEqualTo(new ClockSkewMeasurement(false, -60_000, List.of(2L, 3L)));
        assertThat(voteOf(0, new long[] {-60_000, -60_000, 0, 0, 0}, 0b11, 5))
                .isEqualTo(new ClockSkewMeasurement(false, 60_000, List.of(2L, 3L, 4L)));
    }

    private static ClockSkewMeasurement voteOf(int member, long[] clocks, int confirmedBits, int voters) {
        return ClockSkewMeasurement.of(
                IntStream.range(0, clocks.length)
                        .mapToObj(id -> new ClockSkewMeasurement.Answer(
                                id, clocks[id] - clocks[member], (confirmedBits >> id & 1) == 1))
                        .toList(),
                voters);
    }
}
